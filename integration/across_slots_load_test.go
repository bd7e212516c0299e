package integration

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const (
	inSlotZero = "{06S}" // a hash tag
	acrossPace = 10 * time.Millisecond
)

// acrossLoad is clients of a cluster with forward all whose commands use several slots. They append to lists, transfer
// money between accounts, and move jobs from a queue to lists of their own.
type acrossLoad struct {
	anyNodeLoad
	appends   appendWork
	bank      bankWork
	jobs      jobWork
	mayRefuse atomic.Bool // commands may get -CROSSSLOT, because a member runs version 0.2.0

	mu       sync.Mutex     // guards outcomes
	outcomes map[string]int // the number of commands with each
}

func startAcrossLoad(t *testing.T, nodes []*clusterNode, mayRefuse bool) *acrossLoad {
	l := &acrossLoad{outcomes: map[string]int{}}
	l.mayRefuse.Store(mayRefuse)
	l.begin(t, nodes)
	for i, work := range []func(*acrossClient){
		l.appends.send, l.appends.send, l.appends.send, l.bank.transfer, l.bank.transfer, l.bank.audit, l.bank.audit,
		l.jobs.push, l.jobs.take, l.jobs.take,
	} {
		l.clients.Go(func() { (&acrossClient{l: l, number: i}).run(work) })
	}
	return l
}

// waitAcked waits until each kind of work has had a thirtieth of so many more successes.
func (l *acrossLoad) waitAcked(t *testing.T, more int64) {
	t.Helper()
	counters := []*atomic.Int64{&l.appends.done, &l.bank.transfers, &l.bank.audits, &l.jobs.moved}
	var wanted []int64
	for _, counter := range counters {
		wanted = append(wanted, counter.Load()+more/30)
	}
	for i, what := range []string{"appends", "transfers", "audits", "moves"} {
		waitCount(t, what+" succeed", counters[i], wanted[i])
	}
}

// count returns the number of commands with an outcome: "ok", "no reply" or the code of an error.
func (l *acrossLoad) count(outcome string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.outcomes[outcome]
}

// check checks what the clients have seen against what a node has after the end of the load.
func (l *acrossLoad) check(t *testing.T, n *clusterNode) {
	l.wrong.report(t)
	c := n.connectTo(0)
	l.appends.check(t, c)
	l.bank.check(t, c)
	l.jobs.check(t, c)
	t.Logf("on several slots: %d appending transactions, %d transfers, %d audits, %d moves; outcomes: %v",
		l.appends.done.Load(), l.bank.transfers.Load(), l.bank.audits.Load(), l.jobs.moved.Load(), l.outcomes)
}

// acrossClient is a client of an acrossLoad. It goes to another node after a failure, and now and then without one.
type acrossClient struct {
	l             *acrossLoad
	number, count int
	conn          *conn
	failed        bool
}

func (c *acrossClient) run(work func(*acrossClient)) {
	tick := time.NewTicker(acrossPace)
	defer tick.Stop()
	for {
		c.conn, c.failed = c.l.connect(0), false
		if c.conn == nil {
			return
		}
		for i := 0; i < 20 && !c.failed && !c.l.over.Load(); i++ {
			work(c)
			<-tick.C
		}
		c.conn.Close()
	}
}

// unique returns a word that no client has used yet.
func (c *acrossClient) unique() string {
	c.count++
	return fmt.Sprint(c.number, "-", c.count)
}

// request is a command, or the commands from MULTI to EXEC, and its outcome.
type request struct {
	commands       [][]string
	reply          frame // to the last command
	fate           fate
	sent, received time.Duration
}

func single(args ...string) *request { return &request{commands: [][]string{args}} }

func transaction(commands ...[]string) *request {
	return &request{commands: slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})}
}

// do sends requests once, as a pipeline, and reports whether all are done.
func (c *acrossClient) do(requests ...*request) bool {
	var b []byte
	for _, r := range requests {
		r.sent = time.Since(c.l.began)
		for _, args := range r.commands {
			b = appendCommand(b, args...)
		}
	}
	mayRefuse := c.l.mayRefuse.Load()
	err := c.conn.send(b)
	for _, r := range requests {
		cause := "" // of -EXECABORT
		for i := 0; err == nil && i < len(r.commands); i++ {
			r.reply, err = c.conn.read()
			cause = cmp.Or(cause, r.reply.errorCode())
		}
		r.received = time.Since(c.l.began)
		if err != nil {
			cause = "no reply"
		}
		r.fate = c.judge(r, cmp.Or(cause, "ok"), mayRefuse)
		c.failed = c.failed || r.fate != fateDone
	}
	return !c.failed
}

// judge counts the outcome of a request, and returns its fate by the table in promises.md.
func (c *acrossClient) judge(r *request, outcome string, mayRefuse bool) fate {
	c.l.mu.Lock()
	defer c.l.mu.Unlock()
	c.l.outcomes[outcome]++
	switch {
	case outcome == "ok" && !slices.ContainsFunc(r.reply.elems, frame.isError):
		return fateDone
	case outcome == clusterDown, outcome == "TRYAGAIN", outcome == "CROSSSLOT" && mayRefuse:
		return fateRefused
	case outcome != noQuorum && outcome != "no reply":
		c.l.wrong.add("%q: %s, %q", r.commands, outcome, r.reply.raw)
	}
	return fateUnknown
}

// texts returns the elements of an array.
func texts(f frame) (all []string) {
	for _, e := range f.elems {
		all = append(all, e.str())
	}
	return all
}

// appendWork is pipelines of commands, transactions and scripts that append to lists and read them. They must be strictly
// serializable.
type appendWork struct {
	done atomic.Int64 // transactions

	mu      sync.Mutex // guards history
	history []*listTxn
}

// key returns one of six lists. Every 30 transactions a new one replaces the oldest, which keeps the lists short. They
// are in three to five slots, and often slot 0 is among these.
func (w *appendWork) key() string {
	n := int(w.done.Load())/30 + rand.IntN(6)
	return fmt.Sprint([]string{inSlotZero, "{a}", "{a}", "", "{b}", "{c}", "{c}", ""}[n%8], "list:", n)
}

// appendScript gets a key and an element, or "", for each step. It does not depend on the keys that it declares.
const appendScript = `local replies = {}
for i = 1, #ARGV, 2 do
	table.insert(replies, ARGV[i+1] == '' and redis.call('LRANGE', ARGV[i], 0, -1) or redis.call('RPUSH', ARGV[i], ARGV[i+1]))
end
return replies`

// next returns a random transaction, and the request for it.
func (w *appendWork) next(c *acrossClient) (*listTxn, *request) {
	x := &listTxn{}
	var commands [][]string
	var keys, args []string
	for range max(1, rand.IntN(7)-2) {
		s := listStep{key: w.key()}
		command := []string{"LRANGE", s.key, "0", "-1"}
		if rand.IntN(3) > 0 {
			s.element = c.unique()
			command = []string{"RPUSH", s.key, s.element}
		}
		x.steps, commands = append(x.steps, s), append(commands, command)
		keys, args = append(keys, s.key), append(args, s.key, s.element)
	}
	switch {
	case len(commands) == 1:
		return x, single(commands[0]...)
	case rand.IntN(2) == 0:
		return x, transaction(commands...)
	}
	if !c.l.mayRefuse.Load() { // a leader of version 0.2.0 would stop in the middle of the script
		keys = keys[:rand.IntN(len(keys)+1)]
	}
	return x, single(slices.Concat([]string{"EVAL", appendScript, strconv.Itoa(len(keys))}, keys, args)...)
}

// nextAppend returns a single append to a random list, and the request for it.
func (w *appendWork) nextAppend(c *acrossClient) (*listTxn, *request) {
	s := listStep{key: w.key(), element: c.unique()}
	return &listTxn{steps: []listStep{s}}, single("RPUSH", s.key, s.element)
}

// send sends a pipeline, and adds it to the history. Some pipelines are long enough to go to the sequencer as a batch.
func (w *appendWork) send(c *acrossClient) {
	length, next := 1+rand.IntN(6), w.next
	if rand.IntN(20) == 0 {
		length, next = 48, w.nextAppend
	}
	txns, requests := make([]*listTxn, length), make([]*request, length)
	for i := range txns {
		txns[i], requests[i] = next(c)
	}
	c.do(requests...)
	var previous *listTxn
	for i, x := range txns {
		r := requests[i]
		x.sent, x.received = r.sent, r.received
		x.fate, x.follows = r.fate, previous
		if r.fate != fateDone {
			continue
		}
		replies := r.reply.elems
		if len(x.steps) == 1 {
			replies = []frame{r.reply}
		}
		for j := range x.steps {
			x.steps[j].length, _ = strconv.Atoi(replies[j].str())
			x.steps[j].read = texts(replies[j])
		}
		previous = x
		w.done.Add(1)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.history = append(w.history, txns...)
}

func (w *appendWork) check(t *testing.T, c *conn) {
	final := map[string][]string{}
	for _, x := range w.history {
		for _, s := range x.steps {
			if _, ok := final[s.key]; !ok {
				final[s.key] = texts(c.mustDo(t, "LRANGE", s.key, "0", "-1"))
			}
		}
	}
	if err := checkAppends(w.history, final); err != nil {
		lostWrite(t, "%v", err)
	}
}

// bankWork transfers money between five accounts, whose sum must stay the same for every reader. Now and then all
// clients go on to new accounts, which begin as plain strings.
type bankWork struct {
	transfers, audits atomic.Int64

	mu    sync.Mutex // guards banks
	banks [][]string // the accounts of each
}

// accounts returns the current accounts, or nil.
func (w *bankWork) accounts() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.banks) == 0 {
		return nil
	}
	return w.banks[len(w.banks)-1]
}

// open makes new accounts with 100 each.
func (w *bankWork) open(c *acrossClient) {
	var accounts []string
	args := []string{"MSET"}
	for _, tag := range []string{inSlotZero, "{a}", "{a}", "", ""} {
		accounts = append(accounts, tag+"account:"+c.unique())
		args = append(args, accounts[len(accounts)-1], "100")
	}
	if c.do(single(args...)) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.banks = append(w.banks, accounts)
	}
}

const transferScript = `local amount = math.min(ARGV[1], redis.call('GET', KEYS[1]))
return {redis.call('DECRBY', KEYS[1], amount), redis.call('INCRBY', KEYS[2], amount)}`

// transfer moves some money with a transaction, with a script, or with WATCH.
func (w *bankWork) transfer(c *acrossClient) {
	accounts := w.accounts()
	if accounts == nil || rand.IntN(30) == 0 {
		w.open(c)
		return
	}
	order, amount := rand.Perm(len(accounts)), 1+rand.IntN(50)
	from, to := accounts[order[0]], accounts[order[1]]
	r := transaction([]string{"DECRBY", from, strconv.Itoa(amount)}, []string{"INCRBY", to, strconv.Itoa(amount)})
	switch rand.IntN(3) {
	case 0:
		r = single("EVAL", transferScript, "2", from, to, strconv.Itoa(amount))
	case 1:
		read := single("MGET", from, to)
		if !c.do(single("WATCH", from, to), read) {
			return
		}
		r = transaction([]string{"SET", from, strconv.Itoa(sumOf(read.reply.elems[:1]) - amount)},
			[]string{"SET", to, strconv.Itoa(sumOf(read.reply.elems[1:]) + amount)})
	}
	if c.do(r) && !r.reply.null {
		w.transfers.Add(1)
	}
}

// audit reads all accounts with MGET, or with a transaction.
func (w *bankWork) audit(c *acrossClient) {
	accounts := w.accounts()
	if accounts == nil {
		return
	}
	r := single(append([]string{"MGET"}, accounts...)...)
	if rand.IntN(2) == 0 {
		var gets [][]string
		for _, account := range accounts {
			gets = append(gets, []string{"GET", account})
		}
		r = transaction(gets...)
	}
	if !c.do(r) {
		return
	}
	w.audits.Add(1)
	if sumOf(r.reply.elems) != 100*len(accounts) {
		c.l.wrong.add("LOST WRITE: after %v, %q returns %q, want the sum %d", r.sent, r.commands, texts(r.reply), 100*len(accounts))
	}
}

func sumOf(numbers []frame) (all int) {
	for _, f := range numbers {
		n, _ := strconv.Atoi(f.str())
		all += n
	}
	return all
}

func (w *bankWork) check(t *testing.T, c *conn) {
	for _, accounts := range w.banks {
		if f := c.mustDo(t, append([]string{"MGET"}, accounts...)...); sumOf(f.elems) != 100*len(accounts) {
			lostWrite(t, "in the end %q have %q, want the sum %d", accounts, texts(f), 100*len(accounts))
		}
	}
}

// jobWork pushes jobs to a queue, from which BLMOVE takes each to the list of a worker in another slot.
type jobWork struct {
	moved atomic.Int64

	mu     sync.Mutex            // guards pushed and takes
	pushed map[string]fate       // by job
	takes  map[string][]*request // by the list of the worker
}

func (w *jobWork) push(c *acrossClient) {
	job := c.unique()
	r := single("RPUSH", "jobs", job)
	c.do(r)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.pushed == nil {
		w.pushed = map[string]fate{}
	}
	w.pushed[job] = r.fate
}

func (w *jobWork) take(c *acrossClient) {
	list := fmt.Sprint("taken:", c.number)
	r := single("BLMOVE", "jobs", list, "LEFT", "RIGHT", []string{"0.01", "1"}[rand.IntN(2)])
	if c.do(r) && !r.reply.null {
		w.moved.Add(1)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.takes == nil {
		w.takes = map[string][]*request{}
	}
	w.takes[list] = append(w.takes[list], r)
}

// check checks that each job is in one list. A worker's list has the jobs of its replies, and at most one more for each
// BLMOVE in doubt.
func (w *jobWork) check(t *testing.T, c *conn) {
	reads := []byte(nil)
	lists := []string{"jobs"}
	for list := range w.takes {
		lists = append(lists, list)
	}
	for _, list := range lists {
		reads = appendCommand(reads, "LRANGE", list, "0", "-1")
	}
	// A BLMOVE whose client has gone may still wait, so all lists are read at one moment.
	replies, err := c.pipeline(slices.Concat(appendCommand(nil, "MULTI"), reads, appendCommand(nil, "EXEC")), len(lists)+2)
	must(t, err)
	places := map[string]string{}
	for i, list := range lists {
		jobs := texts(replies[len(lists)+1].elems[i])
		for _, job := range jobs {
			if fate, ok := w.pushed[job]; !ok || fate == fateRefused || places[job] != "" {
				lostWrite(t, "job %s is in %s, but it was not pushed, or is also in %q", job, list, places[job])
			}
			places[job] = list
		}
		if list != "jobs" {
			checkTakes(t, list, jobs, w.takes[list])
		}
	}
	for job, fate := range w.pushed {
		if fate == fateDone && places[job] == "" {
			lostWrite(t, "job %s is in no list", job)
		}
	}
}

// checkTakes checks the list of a worker against the replies that it has got.
func checkTakes(t *testing.T, list string, jobs []string, takes []*request) {
	untold, doubts := len(jobs), 0
	for _, r := range takes {
		if r.fate == fateUnknown {
			doubts++
		}
		if r.fate != fateDone || r.reply.null {
			continue
		}
		at := slices.Index(jobs, r.reply.str())
		if at < 0 {
			lostWrite(t, "BLMOVE has returned %s, which is not in %s after the earlier jobs", r.reply.str(), list)
		}
		jobs = jobs[at+1:]
		untold--
	}
	if untold > doubts {
		lostWrite(t, "%s has %d jobs that no BLMOVE has returned, but only %d are in doubt", list, untold, doubts)
	}
}
