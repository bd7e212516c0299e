package integration

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"time"
)

// pair is a redis-server and rldb, which get the same commands.
type pair struct {
	redisAddr, rldbAddr string
	members             []*clusterNode // if there are some, each sequence chooses among them
	secondAddr          string         // of rldb's second connection; "": rldbAddr
	node                *process       // of rldb; nil in TestDifferentialSees
	auth                string         // the password of both servers, if they have one
	database            string         // that the connections select, or ""
	how                 comparisons
	timeout             time.Duration // for one reply
	caseFailed          bool          // see caseTimeout
}

// mismatch is a difference between the two servers.
type mismatch struct {
	at        int // index of the step
	step      step
	want, got frame
	why       string
}

// signature is the same for mismatches of the same kind, of which one is reported.
func (m *mismatch) signature() string {
	name := "state"
	if len(m.step.args) > 0 {
		name = m.step.args[0]
	}
	return fmt.Sprintf("%s %.30q %.30q", name, m.want.raw, m.got.raw)
}

// chooseMembers chooses the nodes of a cluster for the two connections of a sequence.
func (p *pair) chooseMembers(f family, sequence uint64) {
	random := rand.New(rand.NewPCG(sequence, uint64(crc32.ChecksumIEEE([]byte(f.name)))))
	order := random.Perm(len(p.members))
	first, second := p.members[order[0]], p.members[order[1]]
	p.rldbAddr, p.secondAddr, p.node = first.addr(), second.addr(), first.process
}

// open makes two connections to a server, and deletes all keys.
func (p *pair) open(first, second string, proto int) (client, error) {
	var cl client
	for i, addr := range []string{first, cmp.Or(second, first)} {
		c, err := dial(addr)
		if err != nil {
			cl.close()
			return cl, err
		}
		cl[i] = c
		c.timeout = p.timeout
		var setup [][]string
		if p.auth != "" {
			setup = append(setup, []string{"AUTH", p.auth})
		}
		if proto == 3 {
			setup = append(setup, []string{"HELLO", "3"})
		}
		if p.database != "" {
			setup = append(setup, []string{"SELECT", p.database})
		}
		if i == 0 {
			setup = append(setup, []string{"FLUSHALL"})
		}
		for _, args := range setup {
			if err := c.try(args...); err != nil {
				cl.close()
				return cl, err
			}
		}
	}
	return cl, nil
}

func (cl client) close() {
	for _, c := range cl {
		if c != nil {
			c.Close()
		}
	}
}

// run sends steps to both servers, which begin without keys, and returns the first mismatch. It sends them in batches
// of 1 to 50, which depend on the seed. An error means that redis-server does not answer.
func (p *pair) run(f family, steps []step, proto int, seed uint64) (*mismatch, error) {
	ref, err := p.open(p.redisAddr, "", proto)
	if err != nil {
		return nil, fmt.Errorf("redis-server: %w", err)
	}
	defer ref.close()
	sub, err := p.open(p.rldbAddr, p.secondAddr, proto)
	if err != nil {
		return &mismatch{why: "connecting to rldb: " + err.Error()}, nil
	}
	defer sub.close()
	sizes := rand.New(rand.NewPCG(seed, 0xba7c4))
	for from := 0; from < len(steps); {
		size := 1 + sizes.IntN(50)
		if sizes.IntN(3) == 0 {
			size = 1
		}
		to := batchEnd(steps, from, size)
		m, err := p.batch(f, ref, sub, steps[from:to])
		if m != nil {
			m.at += from
		}
		if m != nil || err != nil {
			return m, err
		}
		from = to
	}
	if why := compareState(ref, sub, f.exact); why != "" {
		return &mismatch{at: len(steps), why: "after the last step, the keys differ: " + why}, nil
	}
	return nil, nil
}

// batchEnd returns the end of the batch that begins at from: at most size steps on one connection, or one check.
func batchEnd(steps []step, from, size int) int {
	to := from + 1
	for to < len(steps) && to-from < size && steps[from].check == nil &&
		steps[to].check == nil && steps[to].on == steps[from].on {
		to++
	}
	return to
}

// batch sends steps to both servers and compares the replies.
func (p *pair) batch(f family, ref, sub client, steps []step) (*mismatch, error) {
	first := steps[0]
	if first.check != nil {
		if why := first.check(ref, sub); why != "" {
			return &mismatch{step: first, why: why}, nil
		}
		return nil, nil
	}
	var request []byte
	for _, s := range steps {
		request = s.bytes(request)
	}
	type answer struct {
		frames []frame
		err    error
	}
	got := make(chan answer, 1)
	go func() {
		frames, err := sub[first.on].pipeline(request, len(steps))
		got <- answer{frames, err}
	}()
	wants, err := ref[first.on].pipeline(request, len(steps))
	a := <-got
	if err != nil {
		return nil, fmt.Errorf("redis-server, after %v: %w", first, err)
	}
	for i, got := range a.frames {
		if why := p.compare(f, steps[i], wants[i], got); why != "" {
			return &mismatch{at: i, step: steps[i], want: wants[i], got: got, why: why}, nil
		}
	}
	if a.err != nil {
		i := len(a.frames)
		return &mismatch{at: i, step: steps[i], want: wants[i], why: a.err.Error()}, nil
	}
	return nil, nil
}

// compare compares the replies to a step.
func (p *pair) compare(f family, s step, want, got frame) string {
	how := s.how
	if how == nil {
		how = p.how.of(s.args)
		if f.exact && strings.HasSuffix(strings.ToUpper(s.args[0]), "EXPIRETIME") {
			how = sameBytes
		}
	}
	return how(want, got)
}
