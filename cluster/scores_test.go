package cluster

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/rldb/rldb/eviction"
)

// FuzzAnswerScores checks that a request is refused, or gets a score for each name.
func FuzzAnswerScores(f *testing.F) {
	for _, request := range []string{"", "\x01", "\x01\x01a\x00\x02bc", "\x02\x05a", "\x01\xff"} {
		f.Add([]byte(request))
	}
	f.Fuzz(func(t *testing.T, request []byte) {
		var want []byte
		answer, err := answerScores(request, func(_ eviction.Order, name []byte) (uint64, bool) {
			if len(name) == 0 {
				want = binary.AppendUvarint(want, noScore)
				return 0, false
			}
			want = binary.AppendUvarint(want, uint64(name[0]))
			return uint64(name[0]), true
		})
		if err == nil && !slices.Equal(answer, want) {
			t.Errorf("got %x, want %x", answer, want)
		}
	})
}
