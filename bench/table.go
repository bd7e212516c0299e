package main

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// row is one line of a table: a figure of each subject.
type row struct {
	Workload string    `json:"workload"`
	Name     string    `json:"name"`
	Unit     string    `json:"unit"`
	Results  []*result `json:"results"`
	Notes    []string  `json:"notes,omitempty"`
	Failed   []string  `json:"failed,omitempty"` // subjects; a note gives the reason
	Pair     string    `json:"pair,omitempty"`
	Group    string    `json:"group,omitempty"`
}

// result holds the figures of a subject, one for each round.
type result struct {
	Subject string  `json:"subject"`
	Points  []point `json:"rounds"`
}

// point is one result of one subject in one round.
type point struct {
	Round     int     `json:"round"`
	Value     float64 `json:"value"`
	ServerCPU float64 `json:"server_cpu_us,omitempty"` // for each command
	ClientCPU float64 `json:"client_cpu_us,omitempty"`
	Written   float64 `json:"written_bytes,omitempty"`
	Disturbed string  `json:"disturbed,omitempty"`
}

// perSecond is the unit of rates. Only they have the CPU time of a command beside them.
const perSecond = "/s"

// result returns the result of a subject, which may be new.
func (r *row) result(subject string) *result {
	for _, its := range r.Results {
		if its.Subject == subject {
			return its
		}
	}
	r.Results = append(r.Results, &result{Subject: subject})
	return r.Results[len(r.Results)-1]
}

// legend explains the tables.
const legend = "Figures are medians of the rounds. µs: processor time of the server, user and system, for each command." +
	" B: bytes that it wrote to files for each." +
	" In parentheses: the first server's figure divided by this one's, the median of the rounds' ratios." +
	" -: other processes disturbed every round, or a note reports a failure."

// markdown formats the rows of a workload as a table, with their notes below it.
func markdown(rows []*row, notes []string) string {
	var subjects []string
	for _, r := range rows {
		for _, its := range r.Results {
			if !slices.Contains(subjects, its.Subject) {
				subjects = append(subjects, its.Subject)
			}
		}
	}
	lines := [][]string{slices.Concat([]string{"", "unit"}, subjects)}
	for _, unit := range []string{" µs", " B"} {
		for _, s := range subjects {
			lines[0] = append(lines[0], s+unit)
		}
	}
	for _, r := range rows {
		line := []string{r.Name, r.Unit}
		for _, s := range subjects {
			line = append(line, r.cell(subjects[0], s, aims[s][r.Name], measured))
		}
		for _, s := range subjects {
			cpu := ""
			if r.Unit == perSecond {
				cpu = r.cell(subjects[0], s, aims[s][r.Name+cpuAim], serverCPU)
			}
			line = append(line, cpu)
		}
		for _, s := range subjects {
			bytes := ""
			if r.writes() {
				bytes = r.cell(subjects[0], s, aim{}, written)
			}
			line = append(line, bytes)
		}
		lines = append(lines, line)
		for _, note := range r.Notes {
			notes = append(notes, r.Name+": "+note)
		}
	}
	if n := disturbed(rows); n > 0 {
		notes = append(notes, fmt.Sprintf("%d figures were disturbed by other processes", n))
	}
	text := align(lines)
	if len(rows) == 0 {
		text = "No results.\n"
	}
	if len(notes) > 0 {
		text += "\n- " + strings.Join(notes, "\n- ") + "\n"
	}
	return text
}

// disturbed counts the points that count although they were disturbed.
func disturbed(rows []*row) (n int) {
	for _, r := range rows {
		for _, its := range r.Results {
			for _, p := range its.Points {
				if p.Disturbed != "" {
					n++
				}
			}
		}
	}
	return n
}

// cell shows a figure of a subject, that of the first subject relative to it, and the aim if it is missed.
func (r *row) cell(first, subject string, aim aim, figure func(point) float64) string {
	its := r.figures(subject, figure)
	if len(its) == 0 {
		return "-"
	}
	of := median(slices.Collect(maps.Values(its)))
	text := number(of)
	if subject == first {
		return text + aim.missed(of)
	}
	if ratio, ok := r.ratio(first, subject, figure); ok {
		text += fmt.Sprintf(" (%.2f%s)", ratio, aim.missed(ratio))
	}
	return text
}

func measured(p point) float64 { return p.Value }

func serverCPU(p point) float64 { return p.ServerCPU }

func written(p point) float64 { return p.Written }

// writes reports whether any subject wrote to files in any round.
func (r *row) writes() bool {
	return slices.ContainsFunc(r.Results, func(its *result) bool {
		return slices.ContainsFunc(its.Points, func(p point) bool { return p.Written > 0 })
	})
}

// ratio returns a figure of the first subject divided by that of another one: the median of the rounds.
func (r *row) ratio(first, subject string, figure func(point) float64) (_ float64, ok bool) {
	var ratios []float64
	own := r.figures(first, figure)
	for round, v := range r.figures(subject, figure) {
		if beside, ok := own[round]; ok && v > 0 {
			ratios = append(ratios, beside/v)
		}
	}
	if len(ratios) == 0 {
		return 0, false
	}
	return median(ratios), true
}

// figures returns a figure of a subject, by round.
func (r *row) figures(subject string, figure func(point) float64) map[int]float64 {
	all := map[int]float64{}
	for _, its := range r.Results {
		if its.Subject == subject {
			for _, p := range its.Points {
				all[p.Round] = figure(p)
			}
		}
	}
	return all
}

// count says how many there are of something.
func count(n int, what string) string {
	switch {
	case n == 1:
		return "1 " + what
	case n < 1000:
		return strconv.Itoa(n) + " " + what + "s"
	}
	return number(float64(n)) + " " + what + "s"
}

// number formats a number with at least three digits, and with its thousands separated.
func number(v float64) string {
	switch {
	case v == 0:
		return "0"
	case v < 0:
		return "-" + number(-v)
	case v < 9.995:
		return strconv.FormatFloat(v, 'f', 2, 64)
	case v < 999.95:
		return strconv.FormatFloat(v, 'f', 1, 64)
	}
	digits := strconv.FormatFloat(v, 'f', 0, 64)
	var out strings.Builder
	for i, d := range digits {
		if i > 0 && (len(digits)-i)%3 == 0 {
			out.WriteByte(',')
		}
		out.WriteRune(d)
	}
	return out.String()
}

// align formats lines as a Markdown table that can also be read as it is. Numbers are aligned to the right.
// Columns that are empty below the heading are left out.
func align(lines [][]string) string {
	width := make([]int, len(lines[0]))
	used := make([]bool, len(lines[0]))
	for n, line := range lines {
		for i, cell := range line {
			width[i] = max(width[i], utf8.RuneCountInString(cell), 2)
			used[i] = used[i] || n > 0 && cell != ""
		}
	}
	var out strings.Builder
	for n, line := range lines {
		rule := "|"
		for i, cell := range line {
			if !used[i] {
				continue
			}
			space := strings.Repeat(" ", width[i]-utf8.RuneCountInString(cell))
			if i == 0 {
				out.WriteString("| " + cell + space + " ")
				rule += strings.Repeat("-", width[i]+2) + "|"
			} else {
				out.WriteString("| " + space + cell + " ")
				rule += strings.Repeat("-", width[i]+1) + ":|"
			}
		}
		out.WriteString("|\n")
		if n == 0 {
			out.WriteString(rule + "\n")
		}
	}
	return out.String()
}

// median returns the median of some values, of which there is at least one.
func median(values []float64) float64 {
	s := slices.Sorted(slices.Values(values))
	middle := len(s) / 2
	if len(s)%2 == 0 {
		return (s[middle-1] + s[middle]) / 2
	}
	return s[middle]
}

// percentile returns the smallest sample that is not exceeded by at least p percent of all samples.
// sorted must be in ascending order.
func percentile(sorted []int64, p float64) int64 {
	if len(sorted) == 0 {
		return 0
	}
	rank := int(math.Ceil(p / 100 * float64(len(sorted))))
	return sorted[min(max(rank, 1), len(sorted))-1]
}
