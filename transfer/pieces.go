package transfer

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/rldb/rldb/rdb"
)

// Bounds of a command that adds items, unless it has only one.
const (
	pieceItems = 500
	pieceBytes = 64 << 10
)

// pieces returns the commands that build a large value. The first one deletes its key.
func pieces(k *rdb.Key) [][]any {
	all := [][]any{{"DEL", k.Name}}
	name := map[rdb.Type]string{rdb.List: "RPUSH", rdb.Set: "SADD", rdb.Hash: "HSET", rdb.SortedSet: "ZADD"}[k.Type]
	for i := 0; i < len(k.Items) && k.Type != rdb.String; {
		args := []any{name, k.Name}
		for size := 0; i < len(k.Items) && len(args) < pieceItems && size < pieceBytes; i++ {
			switch k.Type {
			case rdb.SortedSet:
				args = append(args, strconv.FormatFloat(k.Scores[i], 'g', -1, 64))
			case rdb.Hash:
				args, size = append(args, k.Items[i]), size+len(k.Items[i])
				i++
			}
			args, size = append(args, k.Items[i]), size+len(k.Items[i])
		}
		all = append(all, args)
	}
	switch k.Type {
	case rdb.String:
		all = append(all, stringPieces(k.Name, k.Items[0])...)
	case rdb.Stream:
		all = append(all, streamPieces(k.Name, k.Log)...)
	}
	if k.ExpireAt != 0 {
		all = append(all, []any{"PEXPIREAT", k.Name, k.ExpireAt})
	}
	return all
}

// stringPieces returns the commands that build a string. They leave out pieces of zeros, so a sparse string stays small.
func stringPieces(name, value []byte) (all [][]any) {
	for at := 0; at < len(value); at += pieceBytes {
		end := min(at+pieceBytes, len(value))
		if piece := value[at:end]; end == len(value) || bytes.Count(piece, []byte{0}) < len(piece) {
			all = append(all, []any{"SETRANGE", name, at, piece})
		}
	}
	return all
}

func idText(id rdb.ID) string { return fmt.Sprintf("%d-%d", id.Ms, id.Seq) }

// streamPieces returns the commands that build a stream. Only an entry that exists can become pending. So pending ones
// that were deleted are added, and deleted at the end.
func streamPieces(name []byte, l *rdb.Log) (all [][]any) {
	byID := func(a, b rdb.Entry) int { return a.ID.Compare(b.ID) }
	entries := slices.Clone(l.Entries)
	for _, g := range l.Groups {
		for _, p := range g.Pending {
			entries = append(entries, rdb.Entry{ID: p.ID})
		}
	}
	slices.SortStableFunc(entries, byID)
	entries = slices.CompactFunc(entries, func(a, b rdb.Entry) bool { return a.ID == b.ID })
	var last [][]any
	all = [][]any{{"XGROUP", "CREATE", name, "", "0", "MKSTREAM"}, {"XGROUP", "DESTROY", name, ""}}
	for _, e := range entries {
		args := []any{"XADD", name, idText(e.ID)}
		for _, s := range e.Fields {
			args = append(args, s)
		}
		if e.Fields == nil {
			args, last = append(args, "", ""), append(last, []any{"XDEL", name, idText(e.ID)})
		}
		all = append(all, args)
	}
	for _, g := range l.Groups {
		all = append(all, []any{"XGROUP", "CREATE", name, g.Name, idText(g.Last), "ENTRIESREAD", g.Read})
		for _, c := range g.Consumers {
			all = append(all, []any{"XGROUP", "CREATECONSUMER", name, g.Name, c.Name})
		}
		for _, p := range g.Pending {
			all = append(all, []any{"XCLAIM", name, g.Name, g.Consumers[p.Consumer].Name, 0, idText(p.ID),
				"TIME", p.Time, "RETRYCOUNT", p.Count, "FORCE", "JUSTID"})
		}
	}
	// Entries below all that exist were trimmed. XDEL would count them as deleted.
	for len(last) > 0 && (len(l.Entries) == 0 || entries[0].ID != l.Entries[0].ID) {
		last, entries = last[1:], entries[1:]
	}
	trim := []any{"XTRIM", name, "MAXLEN", len(entries)}
	past := []any{"XSETID", name, idText(l.Last), "ENTRIESADDED", l.Added, "MAXDELETEDID", idText(l.MaxDeleted)}
	return append(append(append(all, trim), last...), past)
}
