package datatype

import (
	"testing"

	"pgregory.net/rapid"
)

// slowLCS is the textbook's algorithm. It walks back through the table as Redis does.
func slowLCS(a, b []byte) (runs []lcsRun, length int) {
	table := make([][]int, len(a)+1)
	for i := range table {
		table[i] = make([]int, len(b)+1)
		for j := 1; i > 0 && j <= len(b); j++ {
			table[i][j] = max(table[i-1][j], table[i][j-1])
			if a[i-1] == b[j-1] {
				table[i][j] = table[i-1][j-1] + 1
			}
		}
	}
	for i, j := len(a), len(b); i > 0 && j > 0; {
		switch {
		case a[i-1] == b[j-1]:
			i, j = i-1, j-1
			if k := len(runs) - 1; k >= 0 && runs[k].a == i+1 && runs[k].b == j+1 {
				runs[k] = lcsRun{i, j, runs[k].n + 1}
			} else {
				runs = append(runs, lcsRun{i, j, 1})
			}
		case table[i-1][j] > table[i][j-1]:
			i--
		default:
			j--
		}
	}
	return runs, table[len(a)][len(b)]
}

func TestLCSProperty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		letters := rapid.SampledFrom([]byte("abc\x00\xff")[:rapid.IntRange(1, 5).Draw(t, "letters")])
		a := rapid.SliceOfN(letters, 0, 200).Draw(t, "a")
		b := rapid.SliceOfN(letters, 0, 200).Draw(t, "b")
		wantRuns, want := slowLCS(a, b)
		if got := newLCS(a, b, false).length; got != want {
			t.Fatalf("length %d, want %d", got, want)
		}
		l := newLCS(a, b, true)
		runs := l.runs()
		if l.length != want || len(runs) != len(wantRuns) {
			t.Fatalf("length %d, %d runs, want %d, %d", l.length, len(runs), want, len(wantRuns))
		}
		for i := range runs {
			if runs[i] != wantRuns[i] {
				t.Fatalf("run %d is %v, want %v", i, runs[i], wantRuns[i])
			}
		}
	})
}
