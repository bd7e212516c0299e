package overview

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// The bounds of a sample of one member's commands.
const (
	sampleCommands = 20_000
	sampleBytes    = 64 << 20
	sampleLine     = 64 << 10 // the rest of a longer command is skipped
)

// HotKey is a key that commands have used during a sample.
type HotKey struct {
	Database int     `json:"database"`
	Key      string  `json:"key"`
	Rate     float64 `json:"per_second"`
}

// Hot is the result of HotKeys.
type Hot struct {
	Keys     []HotKey `json:"keys"`     // the most used first
	Commands int      `json:"commands"` // the size of the sample
}

type keyName struct {
	database int
	name     string
}

// sample is what one member has executed.
type sample struct {
	uses     map[keyName]int
	commands int
	took     time.Duration
}

// HotKeys watches the commands of all members with MONITOR for a while, and returns the count keys that they use most.
// Unlike OBJECT FREQ, that needs no policy of eviction. With an error, the result is that of the other members.
func (c *Client) HotKeys(ctx context.Context, state *Cluster, during time.Duration, count int) (Hot, error) {
	samples := make([]sample, len(state.Members))
	err := c.each(state.Members, func(i int, addr string) (err error) {
		samples[i], err = c.sample(ctx, addr, during)
		return err
	})
	hot, rates := Hot{Keys: []HotKey{}}, map[keyName]float64{}
	for _, s := range samples {
		hot.Commands += s.commands
		for key, uses := range s.uses {
			rates[key] += float64(uses) / s.took.Seconds()
		}
	}
	keys := slices.SortedFunc(maps.Keys(rates), func(a, b keyName) int {
		return cmp.Or(cmp.Compare(rates[b], rates[a]), cmp.Compare(a.name, b.name), cmp.Compare(a.database, b.database))
	})
	for _, key := range keys[:min(count, len(keys))] {
		hot.Keys = append(hot.Keys, HotKey{key.database, key.name, rates[key]})
	}
	return hot, err
}

// each calls f in parallel for the members that have given their state, waits, and returns all errors.
func (c *Client) each(members []Member, f func(i int, addr string) error) error {
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		if m.Error == "" {
			addr := c.Route(&m)
			wg.Go(func() {
				if err := f(i, addr); err != nil {
					errs[i] = fmt.Errorf("%s: %w", m.Address, err)
				}
			})
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}

// sample reads MONITOR by itself, because the library would keep whole commands, of up to 32 MB.
func (c *Client) sample(ctx context.Context, addr string, during time.Duration) (sample, error) {
	asking, cancel := context.WithTimeout(ctx, 5*c.o.Timeout)
	defer cancel()
	commands, err := c.Do(asking, addr, "COMMAND")
	if err != nil {
		return sample{}, err
	}
	conn, err := c.dial(ctx, addr)
	if err != nil {
		return sample{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	conn.SetDeadline(time.Now().Add(5 * c.o.Timeout))
	in := bufio.NewReaderSize(io.LimitReader(conn, sampleBytes), sampleLine)
	if c.o.Password != "" {
		err = expectOK(conn, in, "AUTH", cmp.Or(c.o.User, "default"), c.o.Password)
	}
	if err == nil {
		err = expectOK(conn, in, "MONITOR")
	}
	if err != nil {
		return sample{}, err
	}
	began := time.Now()
	conn.SetDeadline(began.Add(during))
	s, err := readSample(in, parseKeyPlaces(commands))
	s.took = max(time.Since(began), time.Microsecond)
	if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, io.EOF) && s.commands > 0 {
		err = nil
	}
	return s, err
}

// expectOK sends a command, and returns an error unless the reply is OK.
func expectOK(out io.Writer, in *bufio.Reader, words ...string) error {
	command := fmt.Appendf(nil, "*%d\r\n", len(words))
	for _, word := range words {
		command = fmt.Appendf(command, "$%d\r\n%s\r\n", len(word), word)
	}
	if _, err := out.Write(command); err != nil {
		return err
	}
	line, err := in.ReadSlice('\n')
	if reply := strings.TrimSpace(string(line)); err == nil && reply != "+OK" {
		return errors.New(strings.TrimPrefix(reply, "-"))
	}
	return err
}

// readSample counts the keys in the lines of MONITOR, until it has enough commands or reading fails.
func readSample(in *bufio.Reader, places map[string]keyPlaces) (sample, error) {
	s := sample{uses: map[keyName]int{}}
	for s.commands < sampleCommands {
		line, err := in.ReadSlice('\n')
		if database, words := parseMonitor(line); len(words) > 0 {
			s.commands++
			for _, key := range keysOf(words, places) {
				s.uses[keyName{database, key}]++
			}
		}
		for errors.Is(err, bufio.ErrBufferFull) {
			_, err = in.ReadSlice('\n')
		}
		if err != nil {
			return s, err
		}
	}
	return s, nil
}

// parseMonitor decodes a line such as `+1.5 [0 127.0.0.1:9] "get" "a"`. It leaves out a word that is cut off.
func parseMonitor(line []byte) (database int, words []string) {
	head, tail, _ := bytes.Cut(line, []byte(`] "`))
	_, head, _ = bytes.Cut(head, []byte("["))
	head, _, _ = bytes.Cut(head, []byte(" "))
	database, _ = strconv.Atoi(string(head))
	for rest := `"` + string(tail); ; {
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return database, words
		}
		word, _ := strconv.Unquote(quoted)
		words = append(words, strings.Clone(word)) // so that a key does not keep its line
		rest = strings.TrimPrefix(rest[len(quoted):], " ")
	}
}

// keyPlaces are the positions of a command's keys, as COMMAND shows them. A negative last one counts from the end.
type keyPlaces struct{ first, last, step int }

func parseKeyPlaces(reply any) map[string]keyPlaces {
	places := map[string]keyPlaces{}
	for _, entry := range list(reply) {
		if e := list(entry); len(e) >= 6 && integer(e[3]) > 0 && integer(e[5]) > 0 {
			places[text(e[0])] = keyPlaces{int(integer(e[3])), int(integer(e[4])), int(min(integer(e[5]), sampleLine))}
		}
	}
	return places
}

// countAt is the position of the number of keys, for commands whose keys follow that number. Scripts are missing, because
// MONITOR shows the commands that they call.
var countAt = map[string]int{
	"lmpop": 1, "zmpop": 1, "sintercard": 1, "zintercard": 1, "zunion": 1, "zinter": 1, "zdiff": 1,
	"blmpop": 2, "bzmpop": 2, "zunionstore": 2, "zinterstore": 2, "zdiffstore": 2,
}

// keysOf returns the keys among the words of a command.
func keysOf(words []string, places map[string]keyPlaces) (keys []string) {
	name := strings.ToLower(words[0])
	if p, ok := places[name]; ok {
		if p.last < 0 {
			p.last += len(words)
		}
		for i := p.first; i <= min(p.last, len(words)-1); i += p.step {
			keys = append(keys, words[i])
		}
	}
	if at, ok := countAt[name]; ok && at < len(words) {
		count, _ := strconv.Atoi(words[at])
		rest := words[at+1:]
		keys = append(keys, rest[:min(max(count, 0), len(rest))]...)
	}
	if name == "xread" || name == "xreadgroup" {
		rest := words[1+slices.IndexFunc(words, func(w string) bool { return strings.EqualFold(w, "streams") }):]
		keys = append(keys, rest[:len(rest)/2]...)
	}
	return keys
}
