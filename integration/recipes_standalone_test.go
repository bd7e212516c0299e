package integration

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// followNode starts "rldb import" of a node, and waits until it has caught up.
func followNode(t *testing.T, from, to string) *process {
	t.Helper()
	cmd := exec.Command(nodeBinary(t, true), "import", urlOf(from), "--to", urlOf(to))
	cmd.Env = childEnv()
	p := startProcess(t, "rldb import", "", cmd)
	eventually(t, repairTimeout, "the import has caught up", func() error {
		if log := p.log.String(); !p.exited() && !strings.Contains(log, "caught up") {
			return errors.New(log)
		}
		return nil
	})
	return p
}

// endImport presses Control-C at an import, and checks its exit code and its last words.
func endImport(t *testing.T, p *process, wantCode int, want string) {
	t.Helper()
	p.ended = true
	_ = p.cmd.Process.Signal(syscall.SIGINT) // if it has exited, its log says why
	select {
	case <-p.done:
	case <-time.After(repairTimeout):
		p.kill()
	}
	if code := p.cmd.ProcessState.ExitCode(); code != wantCode || !strings.Contains(p.log.String(), want) {
		t.Fatalf("the import ends with %d, want %d and %q:\n%s", code, wantCode, want, p.log)
	}
}

// TestImportOfANode checks that an import follows all kinds of changes of a standalone node, and notices late writes.
func TestImportOfANode(t *testing.T) {
	t.Parallel()
	skipIfRedis(t)
	source, target := startNode(t, nodeOptions{noRace: true}), startNode(t, nodeOptions{noRace: true})
	from, to := mustDial(t, source.addr), mustDial(t, target.addr)
	sendAll(t, from, sampleData(300))
	from.mustDo(t, "SELECT", "5") // content does not read it
	// Some of these expire while the import ends, which is no write.
	var expiring []string
	for i := range 300 {
		expiring = append(expiring, fmt.Sprintf("SET brief%d v PX %d", i, 100*(i+1)))
	}
	sendAll(t, from, append(expiring, "SELECT 0"))
	p := followNode(t, source.addr, target.addr)
	sendAll(t, from, []string{"DEL s2 largel", "INCR s3", "PERSIST s1", "EXPIRE h2 5000", "RENAME t2 renamed", "MOVE z2 3", "RENAME t3 t4",
		"XACK smallx g 5-5", "XREADGROUP GROUP g ann COUNT 1 STREAMS largex >", "HSET largeh 7 changed", "SET new v", "SWAPDB 0 3"})
	from.mustDo(t, "FUNCTION", "LOAD", sampleLibrary)
	from.mustDo(t, "CLIENT", "PAUSE", "600000", "WRITE")
	endImport(t, p, 0, "the target has all writes")
	mustBeEqual(t, content(t, target.addr), content(t, source.addr))
	says(t, to, ":42$", "FCALL", "answer", "0")
	from.mustDo(t, "CLIENT", "UNPAUSE")
	for _, c := range []*conn{from, to} {
		sendAll(t, c, []string{"SELECT 5", "FLUSHDB", "SELECT 0"})
	}
	mustMove(t, 0, "import", urlOf(source.addr), "--compare", "--to", urlOf(target.addr))
	if out := mustMove(t, 2, "import", urlOf(target.addr), "--merge", "--to", urlOf(target.addr)); !strings.Contains(out, "the same node") {
		t.Error(out)
	}

	from.mustDo(t, "FLUSHALL")
	to.mustDo(t, "FLUSHALL")
	p = followNode(t, source.addr, target.addr)
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		for !p.exited() && from.try("INCR", "busy") == nil {
			pause(time.Millisecond)
		}
	})
	eventually(t, agreeTimeout, "the writes arrive", func() error {
		if to.mustDo(t, "GET", "busy").null {
			return errors.New("they do not")
		}
		return nil
	})
	endImport(t, p, 2, "clients still write")
}

// TestImportOfANodeThatRestarts checks that the target keeps its keys if the source returns without them.
func TestImportOfANodeThatRestarts(t *testing.T) {
	skipUnlessSoak(t)
	source, target := newClusterNode(t, "source", clusterOptions{}), startNode(t, nodeOptions{noRace: true})
	source.alone = true
	source.start()
	source.mustDo("SET", "k", "v")
	p := followNode(t, source.addr(), target.addr)
	p.signal(t, syscall.SIGSTOP) // so that it does not see the source away
	source.kill()
	source.start()
	p.signal(t, syscall.SIGCONT)
	endImport(t, p, 2, "rldb import: ")
	says(t, mustDial(t, target.addr), "$1 v$", "GET", "k")
}

// TestStandaloneBecomesMember turns a node with data into a member, while clients use only its address.
func TestStandaloneBecomesMember(t *testing.T) {
	skipUnlessSoak(t)
	o := clusterOptions{engine: "bitcask", longTimeout: true, flags: []string{"--forward", "all"}}
	n := newClusterNode(t, "first", clusterOptions{engine: "bitcask"})
	n.alone = true
	n.start()
	data := dataSet{pairs: 20_000, size: 100}
	data.write(n)
	l := startExactLoad(t, []*clusterNode{n})
	l.waitAcked(t, 300)
	l.phase.Add(1)

	c := startCluster(t, 2, o)
	p := followNode(t, n.addr(), c.nodes[0].addr())
	l.waitAcked(t, 300)
	paused := time.Now()
	n.mustDo("CLIENT", "PAUSE", "600000", "WRITE")
	endImport(t, p, 0, "the target has all writes")
	n.stop()
	must(t, os.Rename(n.dir, n.dir+".old"))
	n.alone, n.flags = false, append(o.args(), "--join", c.addrs())
	n.start()
	n.doUntilOK("INCR", "probe")
	t.Logf("with %d keys, writes have waited for %v", 2*data.pairs, time.Since(paused).Round(time.Millisecond))
	l.waitAcked(t, 300)

	c.nodes = append(c.nodes, n)
	l.phase.Add(1)
	c.waitHealthy(c.nodes...)
	l.waitAcked(t, 300)
	l.end()
	c.nodes[0].await("safe-to-stop")
	c.nodes[0].kill() // so the former standalone node must have its copies
	c.waitAgreed(c.nodes[1:]...)
	data.verify(n)
	l.check(t, n)
}
