package conf

import (
	"errors"
	"testing"
)

// TestCheck: a check refuses changes that name its key, as a whole, and no others.
func TestCheck(t *testing.T) {
	l := live(t, "")
	l.Check("maxclients", func(c *Config) error {
		if c.MaxClients > 100 {
			return errors.New("too many")
		}
		return nil
	})
	const refused = "CONFIG SET failed (possibly related to argument 'maxclients') - too many"
	for _, tt := range []struct {
		pairs [][2]string
		want  string
	}{
		{[][2]string{{"timeout", "5"}}, ""}, // though maxclients is 10000 now
		{[][2]string{{"timeout", "6"}, {"MaxClients", "101"}}, refused},
		{[][2]string{{"maxclients", "100"}}, ""},
	} {
		trySet := func(p [][2]string) error {
			_, err := l.TrySet(p)
			return err
		}
		for _, set := range []func([][2]string) error{l.Set, trySet} {
			before := l.Config()
			err := set(tt.pairs)
			switch {
			case tt.want == "" && err != nil:
				t.Errorf("%q: %v", tt.pairs, err)
			case tt.want != "" && (err == nil || err.Error() != tt.want || l.Config() != before):
				t.Errorf("%q: %v, want %s and no change", tt.pairs, err, tt.want)
			}
		}
	}
}
