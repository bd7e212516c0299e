package membership

import (
	"errors"
	"testing"
)

// TestOtherSecrets checks that a node joins and gossips only if each side accepts the other's secret.
func TestOtherSecrets(t *testing.T) {
	for name, test := range map[string]struct {
		member, joiner []string // its own secret, and the others
		want           error
	}{
		"one is prepared":                 {[]string{"old"}, []string{"old", "new"}, nil},
		"one has changed":                 {[]string{"old", "new"}, []string{"new", "old"}, nil},
		"one has finished":                {[]string{"new"}, []string{"new", "old"}, nil},
		"one is prepared for a first one": {[]string{""}, []string{"", "new"}, nil},
		"one has its first one":           {[]string{"", "new"}, []string{"new", ""}, nil},
		"one requires its first one":      {[]string{"new"}, []string{"new", ""}, nil},
		"the joiner rejects the old one":  {[]string{"old", "new"}, []string{"new"}, ErrOtherSecret},
		// These joiners accept the greeting, so it is gossip that rejects them.
		"the member rejects the old one": {[]string{"new"}, []string{"old", "new"}, ErrUnreachable},
		"the member rejects none":        {[]string{"new", "old"}, []string{"", "new"}, ErrUnreachable},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			open := func(addr string, secrets []string) *Node {
				o := w.options(addr)
				o.Secret, o.OtherSecrets = secrets[0], secrets[1:]
				return w.open(o)
			}
			member, joiner := open("member", test.member), open("joiner", test.joiner)
			if err := joiner.Join(t.Context(), "member", false); !errors.Is(err, test.want) {
				t.Fatalf("got %v, want %v", err, test.want)
			}
			if test.want == nil {
				agree(t, 2, member, joiner)
			} else {
				agree(t, 1, member)
			}
		})
	}
}
