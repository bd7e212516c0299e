package change

import (
	"errors"
	"reflect"
	"testing"
)

func TestRestoredCodecs(t *testing.T) {
	d := Decision{Number: 3, Current: members("abc")}
	ballot := Ballot{Round: 1, By: id('a')}
	roundTrip(t, d, Decode)
	roundTrip(t, Message{Kind: Accept, Number: 3, Ballot: ballot, Value: d}, DecodeMessage)
	roundTrip(t, Voter{Number: 3, Promised: ballot, Accepted: ballot, Value: d}, DecodeVoter)
}

func roundTrip[T interface{ Append([]byte) []byte }](t *testing.T, want T, decode func([]byte) (T, error)) {
	t.Helper()
	b := want.Append(nil)
	if got, err := decode(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if _, err := decode(b[:len(b)-1]); !errors.Is(err, ErrMalformed) {
		t.Errorf("a short %T: got %v, want ErrMalformed", want, err)
	}
}

func TestRestoredNext(t *testing.T) {
	d := Decision{Number: 3, Current: members("ab"), Former: members("abc")}
	known := []Fact{{ID: id('a')}, {ID: id('b')}, {ID: id('d'), Peer: "d", Weight: 1, Wish: Join}}
	if _, ok := Next(d, 3, 2, 2, known); ok || !FormerNeeded(d, known, 3, 2, 2) {
		t.Error("the former ring ends before its owners have adopted the decision")
	}
	known[0].Adopted, known[1].Adopted = 3, 3
	if got, ok := Next(d, 3, 2, 2, known); !ok || len(got.Target) != 3 || FormerNeeded(d, known, 3, 2, 2) {
		t.Errorf("got %+v, %v; want a change that adds a member", got, ok)
	}
}
