package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// With forward all, members share every setting that describes the server which programs see, and store the values. Each
// keeps those that describe its machine, its connections to others and its log.

// allSharedNames are the settings that are shared only with forward all. None of them waits for a disk.
var allSharedNames = []string{
	"maxmemory-samples", "lfu-log-factor", "lfu-decay-time", "stream-node-max-entries", "stream-node-max-bytes",
	"hash-max-listpack-entries", "hash-max-listpack-value", "list-max-listpack-size", "list-compress-depth",
	"set-max-intset-entries", "zset-max-listpack-entries", "zset-max-listpack-value", "hll-sparse-max-bytes",
	"timeout", "proto-max-bulk-len", "client-query-buffer-limit", "client-output-buffer-limit", "lua-time-limit",
	"tracking-table-max-keys", "acl-pubsub-default", "acllog-max-len",
	"slowlog-log-slower-than", "slowlog-max-len", "latency-monitor-threshold",
}

// firstNames replaces the second names of shared settings.
var firstNames = strings.NewReplacer("-ziplist-", "-listpack-", "busy-reply-threshold", "lua-time-limit",
	"commandlog-execution-slower-than", "slowlog-log-slower-than", "commandlog-slow-execution-max-len", "slowlog-max-len")

// shares reports whether this node shares a setting.
func (s *Server) shares(name string) bool {
	return s.actsAsOne() && sharedNames[name] != nil || s.sharesAll() && slices.Contains(allSharedNames, name)
}

// sharedText returns the value of a shared setting.
func (s *Server) sharedText(name string) string {
	if text := sharedNames[name]; text != nil {
		return text(s)
	}
	return s.setting(name, "")
}

// KeepSettings loads the settings that the members of a cluster share with forward all, and saves them after each change.
// They replace those with which the node was started. KeepSettings must be called before the first client connects, when
// changes of the configuration take effect.
func (s *Server) KeepSettings(f File) error {
	x := &s.shared
	x.file = f
	saved, err := f.Load()
	if err == nil && len(saved) > 0 {
		err = json.Unmarshal(saved, &x.saved)
	}
	if err != nil {
		return fmt.Errorf("%w. Remove it, and the node gets the values from the other members", err)
	}
	if !s.sharesAll() {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(x.saved)) {
		if v := x.saved[name]; s.shares(name) && v.Text != s.sharedText(name) {
			s.log.Warn("a setting has the value of the cluster's last CONFIG SET, not that of this node's configuration",
				"setting", name, "value", v.Text, "instead_of", s.sharedText(name))
		}
	}
	if _, err := s.mergeValues(x.saved); err != nil {
		s.log.Warn("this node cannot use a setting of the cluster", "err", err)
	}
	return nil
}

// saveSettings saves the shared values, if they have changed. It waits for the disk.
func (s *Server) saveSettings() error {
	x := &s.shared
	x.saving.Lock()
	defer x.saving.Unlock()
	_, _ = s.mergeValues(x.saved) // the node may have started without forward all
	x.mu.Lock()
	values := maps.Clone(x.values)
	x.mu.Unlock()
	for name, v := range x.saved {
		if v.after(values[name]) { // this node cannot use it, but others may need it
			values[name] = v
		}
	}
	if x.file == nil || maps.Equal(values, x.saved) {
		return nil
	}
	text, _ := json.Marshal(values) // numbers and strings cannot fail
	if err := x.file.Save(append(text, '\n')); err != nil {
		return fmt.Errorf("the shared settings cannot be saved: %w", err)
	}
	x.saved = values
	return nil
}

// exchangeSettings gives the shared values to all members that answer, and takes theirs. It waits until they are saved.
func (s *Server) exchangeSettings() error {
	in := newMessage()
	in.putWord(s.SharedSettings())
	answers := s.askAll(s.one.ctx, s.topology.Load(), askSettings, in) // also this node, which saves them so
	for i := range answers {
		if a := &answers[i]; a.err == nil {
			_ = s.takeSettings(s.one.ctx, a.word()) // members repeat their values
		}
	}
	return refusals(answers)
}

// answerSettings answers askSettings.
func (s *Server) answerSettings(ctx context.Context, in, out *message) error {
	theirs := in.word()
	err := in.end()
	if err == nil {
		err = s.takeSettings(ctx, theirs)
	}
	if s.sharesAll() {
		err = cmp.Or(s.saveSettings(), err)
	}
	out.putWord(s.SharedSettings())
	return err
}

// takeSettings is MergeSettings, but waits while a client changes the settings.
func (s *Server) takeSettings(ctx context.Context, shared []byte) error {
	var theirs map[string]sharedValue
	if len(shared) > 0 && json.Unmarshal(shared, &theirs) != nil {
		return errMessage
	}
	for tick := time.Tick(5 * time.Millisecond); ; {
		if done, err := s.mergeValues(theirs); done {
			return err
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return errors.New("another change of its settings has not ended")
		}
	}
}
