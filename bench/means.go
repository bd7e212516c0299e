package main

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// mean condenses the ratios of some rows: the first subject's figure divided by that of a peer.
type mean struct {
	Pair       string  `json:"pair"`
	Peer       string  `json:"peer"`
	Figure     string  `json:"figure"`
	Group      string  `json:"group,omitempty"` // empty for all rows of the pair
	Rows       int     `json:"rows"`            // rows that have a ratio
	Missing    int     `json:"missing"`         // rows that failed, or were disturbed in every round
	Geometric  float64 `json:"geometric_mean"`
	Worst      float64 `json:"worst"`
	WorstRow   string  `json:"worst_row"`
	logarithms float64 // the sum of those of the ratios
}

// add adds a row. A row in which either subject has a figure of 0 has no ratio.
func (m *mean) add(r *row, figure func(point) float64) {
	first := r.Results[0].Subject
	if _, measured := r.ratio(first, m.Peer, func(point) float64 { return 1 }); !measured {
		m.Missing++
		return
	}
	ratio, _ := r.ratio(first, m.Peer, figure)
	if ratio <= 0 {
		return
	}
	m.Rows++
	m.logarithms += math.Log(ratio)
	m.Geometric = math.Exp(m.logarithms / float64(m.Rows))
	if ratio > m.Worst {
		m.Worst, m.WorstRow = ratio, strings.TrimPrefix(r.Name, r.Pair+", ")
	}
}

// means returns the means of the rows that belong to a pair. For each pair, peer and figure, the mean of all rows
// precedes those of the groups.
func means(rows []*row) (all []*mean) {
	add := func(r *row, key mean, figure func(point) float64) {
		i := slices.IndexFunc(all, func(m *mean) bool { return m.beside(&key) && m.Group == key.Group })
		if i < 0 {
			i, all = len(all), append(all, &key)
		}
		all[i].add(r, figure)
	}
	for _, r := range rows {
		if r.Pair == "" {
			continue
		}
		for _, peer := range r.Results[1:] {
			for _, group := range []string{"", r.Group} {
				add(r, mean{Pair: r.Pair, Peer: peer.Subject, Figure: "bytes written", Group: group}, written)
				add(r, mean{Pair: r.Pair, Peer: peer.Subject, Figure: "processor time", Group: group}, serverCPU)
			}
		}
	}
	return all
}

// beside reports whether two means compare the same figure of the same subjects.
func (m *mean) beside(o *mean) bool {
	return m.Pair == o.Pair && m.Peer == o.Peer && m.Figure == o.Figure
}

// meansText formats means as paragraphs. It leaves out those without a row.
func meansText(all []*mean) string {
	var out strings.Builder
	for _, m := range all {
		if m.Group != "" || m.Rows == 0 {
			continue
		}
		fmt.Fprintf(&out, "\n**%s, %s beside %s:** geometric mean %.2f of %s", m.Pair, m.Figure, m.Peer, m.Geometric,
			count(m.Rows, "row"))
		if m.Missing > 0 {
			fmt.Fprintf(&out, ", without %d that failed or were disturbed", m.Missing)
		}
		var groups []string
		for _, g := range all {
			if g.beside(m) && g.Group != "" && g.Rows > 0 {
				groups = append(groups, fmt.Sprintf("%s %.2f", g.Group, g.Geometric))
			}
		}
		fmt.Fprintf(&out, ".\nWorst row: %.2f (%s).\nGroups: %s.\n", m.Worst, m.WorstRow, strings.Join(groups, ", "))
	}
	return out.String()
}
