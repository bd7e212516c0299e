package remote

import (
	"bytes"
	"testing"

	"github.com/rldb/rldb/ring"
)

func TestRestoredStanding(t *testing.T) {
	want := Standing{Current: true, Ring: 7}
	answer := appendPeerStatus(nil, &want)
	if !bytes.HasPrefix(answer, begin(nil, KindStanding)) {
		t.Errorf("the answer %v is not of the kind %d", answer, KindStanding)
	}
	var got Standing
	NewClient(&canned{answer: answer}, nil).Standing(ring.ID{}, func(s Standing, err error) {
		must(t, err)
		got = s
	})
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
