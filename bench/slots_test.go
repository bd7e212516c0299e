package main

import (
	"strings"
	"testing"
)

func TestIntervals(t *testing.T) {
	for _, tt := range []struct {
		name        string
		rounds      int
		now, before []float64 // by round; 0: the round was left out
		want        string
	}{
		{"equal ratios", 1, []float64{90, 180}, []float64{100, 200}, "rate 0.900 (0.900 to 0.900)"},
		{"the rounds of a start count as one value", 2, []float64{50, 200, 100, 100}, []float64{100, 100, 100, 100},
			"rate 1.000 (1.000 to 1.000)"},
		{"starts differ", 1, []float64{99, 100, 101}, []float64{100, 100, 100}, "rate 1.000 (0.975 to 1.025)"},
		{"a round has no partner", 1, []float64{50, 110}, []float64{0, 100}, "rate 1.100 (one start)"},
		{"no round has one", 1, []float64{50, 0}, []float64{0, 100}, "rate unknown"},
	} {
		r := &row{Name: "forward no, " + singleCommands + ", GET"}
		for i, values := range [][]float64{tt.now, tt.before} {
			its := r.result([]string{"rldb", "rldb before"}[i])
			for round, v := range values {
				if v > 0 {
					its.Points = append(its.Points, point{Round: round + 1, Value: v})
				}
			}
		}
		notes := intervals("forward no", []*row{r}, tt.rounds)
		if !strings.Contains(notes[0], tt.want) || !strings.Contains(notes[3], inManySlots+": rate unknown") {
			t.Errorf("%s: the notes are %q, want %q", tt.name, notes, tt.want)
		}
	}
}
