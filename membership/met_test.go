package membership

import (
	"testing"
	"time"
)

// TestOtherSettingsDoNotHideACluster gives two empty nodes, b and c, a list with a node that they cannot join. That node
// is a member, or has met one.
func TestOtherSettingsDoNotHideACluster(t *testing.T) {
	nodes := map[string]func() *core{
		"a member": func() *core { return newLab("a").cores[id('a')] },
		"a node that has met one": func() *core {
			c := newTestCore('a')
			c.meet(id('x'))
			return c
		},
	}
	settings := map[string]func(*Options){
		"timeout": func(o *Options) { o.LiveTimeout = func() time.Duration { return time.Hour } },
		"quorum":  func(o *Options) { o.N++ },
		"sloppy":  func(o *Options) { o.Sloppy = !o.Sloppy },
		"name":    func(o *Options) { o.Name = "other" },
		"secret":  func(o *Options) { o.Secret = "other" },
	}
	for node, start := range nodes {
		for setting, change := range settings {
			t.Run(node+" with another "+setting, func(t *testing.T) {
				a := start()
				change(&a.o)
				b, c := newTestCore('b', "a", "b", "c"), newTestCore('c', "a", "b", "c")
				l := &formingLab{now: epoch0, cores: map[string]*core{"a": a, "b": b, "c": c}}
				l.run(time.Minute)
				formed := !b.snap.cluster.IsZero() || !c.snap.cluster.IsZero()
				if want := setting == "name" || setting == "secret"; formed != want {
					t.Errorf("a cluster is formed: %v, want %v", formed, want)
				}
			})
		}
	}
}
