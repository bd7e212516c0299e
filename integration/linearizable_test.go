package integration

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// registerInput is a command on a key that clients set, read and delete.
type registerInput struct {
	op    byte // 'S', 'G' or 'D'
	key   int
	value string // that 'S' writes
}

// registerOutput is the reply.
type registerOutput struct {
	unknown bool   // there was none, or the outcome is unknown
	value   string // that 'G' returned; "": none
	deleted bool   // 'D' deleted a value
}

// registerModel is a key on which every command takes effect at one moment. Its state is the value, "" for none.
func registerModel() porcupine.Model {
	return porcupine.Model{
		Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
			byKey := map[int][]porcupine.Operation{}
			for _, op := range history {
				k := op.Input.(registerInput).key
				byKey[k] = append(byKey[k], op)
			}
			var all [][]porcupine.Operation
			for _, ops := range byKey {
				all = append(all, ops)
			}
			return all
		},
		Init: func() any { return "" },
		Step: func(state, input, output any) (bool, any) {
			value, in, out := state.(string), input.(registerInput), output.(registerOutput)
			switch in.op {
			case 'S':
				return true, in.value
			case 'D':
				return out.unknown || out.deleted == (value != ""), ""
			default:
				return out.unknown || out.value == value, value
			}
		},
		DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v → %+v", input, output) },
	}
}

// neverReturned is the end of an operation with an unknown outcome: later than all others.
const neverReturned = int64(1) << 62

// linearClient sends commands on one key through random nodes, and records them.
type linearClient struct {
	id, key    int
	nodes      []*clusterNode
	conns      map[*clusterNode]*conn
	began      time.Time
	rng        *rand.Rand
	number     int // of the last value
	history    []porcupine.Operation
	refused    int
	unexpected []string // errors that no failure of a node explains
}

func (l *linearClient) run(commands int, interval time.Duration) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for range commands {
		<-tick.C
		l.sendOne()
	}
	for _, c := range l.conns {
		c.Close()
	}
}

// nextCommand returns a random command, and what the model knows of it.
func (l *linearClient) nextCommand() ([]string, registerInput) {
	in := registerInput{op: "SSSGGGGGD"[l.rng.IntN(9)], key: l.key}
	key := fmt.Sprintf("linear:%d", l.key)
	switch in.op {
	case 'S':
		l.number++
		in.value = fmt.Sprintf("%d.%d", l.id, l.number)
		return []string{"SET", key, in.value}, in
	case 'D':
		return []string{"DEL", key}, in
	default:
		return []string{"GET", key}, in
	}
}

func (l *linearClient) sendOne() {
	n := l.nodes[l.rng.IntN(len(l.nodes))]
	c := l.conns[n]
	if c == nil {
		var err error
		c, err = dial(n.addr())
		if err != nil {
			return // nothing was sent
		}
		l.conns[n] = c
	}
	command, in := l.nextCommand()
	out := registerOutput{unknown: true}
	op := porcupine.Operation{ClientId: l.id, Input: in, Call: time.Since(l.began).Nanoseconds(), Return: neverReturned}
	f, err := c.do(command...)
	switch {
	case err != nil:
		c.Close()
		delete(l.conns, n)
	case f.errorCode() == clusterDown || f.movedTo() != "":
		l.refused++
		return
	case f.isError():
		if f.errorCode() != noQuorum {
			l.unexpected = append(l.unexpected, fmt.Sprintf("%s: the reply to %q is %q", n.name, command, f.raw))
		}
	default:
		op.Return = time.Since(l.began).Nanoseconds()
		out = registerOutput{deleted: in.op == 'D' && f.str() == "1"}
		if in.op == 'G' {
			out.value = f.str()
		}
	}
	if out.unknown && in.op == 'G' {
		return
	}
	op.Output = out
	l.history = append(l.history, op)
}

// TestReplicationLinearizable: with strict quorums and the same members all the time, the history of each key is
// linearizable, also while an owner is killed or paused and comes back.
func TestReplicationLinearizable(t *testing.T) {
	const keys, clients, commands, interval = 6, 5, 120, 20 * time.Millisecond
	rounds, faults := 1, []fault{killFault, pauseFault}
	if soak() {
		nothing := fault{name: "nothing", start: func(*clusterNode) {}, end: func(*clusterNode) {}}
		rounds, faults = 20, append(faults, nothing)
	}
	c := startCluster(t, 3, clusterOptions{engine: "bitcask", strict: true, noNudge: true})
	lastKey := 0
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			for round := range rounds {
				began := time.Now()
				var all []*linearClient
				var running sync.WaitGroup
				for range keys { // which do not exist yet
					lastKey++
					for i := range clients {
						l := &linearClient{
							id: lastKey*clients + i, key: lastKey, nodes: c.nodes, conns: map[*clusterNode]*conn{}, began: began,
							rng: rand.New(rand.NewPCG(uint64(time.Now().UnixNano()), uint64(i))),
						}
						all = append(all, l)
						running.Go(func() { l.run(commands, interval) })
					}
				}
				victim := c.nodes[round%3]
				pause(commands * interval / 4)
				f.start(victim)
				pause(commands * interval / 4)
				f.end(victim)
				running.Wait()
				checkLinearizable(t, all)
				c.waitHealthy(c.nodes...)
			}
		})
	}
}

// checkLinearizable checks the histories of all clients together.
func checkLinearizable(t *testing.T, all []*linearClient) {
	t.Helper()
	var history []porcupine.Operation
	unknown, refused := 0, 0
	for _, l := range all {
		history = append(history, l.history...)
		refused += l.refused
		for _, op := range l.history {
			if op.Output.(registerOutput).unknown {
				unknown++
			}
		}
		for _, text := range l.unexpected {
			t.Errorf("no failure of a node explains this reply: %s", text)
		}
	}
	began := time.Now()
	result := porcupine.CheckOperationsTimeout(registerModel(), history, 2*time.Minute)
	t.Logf("%d commands of %d clients, %d with unknown outcome, %d refused: %s (checked in %v)",
		len(history), len(all), unknown, refused, result, time.Since(began).Round(time.Millisecond))
	switch result {
	case porcupine.Ok:
		return
	case porcupine.Unknown:
		t.Error("the history could not be checked in time")
	default:
		lostWrite(t, "the history is not linearizable")
	}
	for _, ops := range registerModel().Partition(history) {
		if porcupine.CheckOperationsTimeout(registerModel(), ops, time.Minute) != porcupine.Ok {
			begun := shortestViolation(ops)
			for _, op := range begun[max(0, len(begun)-60):] {
				t.Logf("key %d: client %3d from %v to %v: %+v → %+v", op.Input.(registerInput).key, op.ClientId,
					time.Duration(op.Call), time.Duration(op.Return), op.Input, op.Output)
			}
		}
	}
}

// shortestViolation returns the shortest beginning of a history that is not linearizable: the operations that had
// begun at a moment. The outcome of those that had not ended then counts as unknown.
func shortestViolation(history []porcupine.Operation) []porcupine.Operation {
	until := func(at int64) []porcupine.Operation {
		var begun []porcupine.Operation
		for _, op := range history {
			if op.Call > at {
				continue
			}
			if op.Return > at {
				op.Return, op.Output = neverReturned, registerOutput{unknown: true}
			}
			begun = append(begun, op)
		}
		return begun
	}
	var ends []int64
	for _, op := range history {
		ends = append(ends, op.Return)
	}
	slices.Sort(ends)
	n := sort.Search(len(ends)-1, func(i int) bool {
		return porcupine.CheckOperationsTimeout(registerModel(), until(ends[i]), 10*time.Second) == porcupine.Illegal
	})
	begun := until(ends[n])
	slices.SortStableFunc(begun, func(a, b porcupine.Operation) int { return int(a.Call - b.Call) })
	return begun
}
