package transfer

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// keySpecs says where the keys of Redis's commands are, by their names in capital letters.
type keySpecs map[string]keySpec

type keySpec struct {
	first, last, step int
	movable           bool // Redis must be asked
}

func readKeySpecs(ctx context.Context, source *Server) (keySpecs, error) {
	reply, err := source.client(source.options.Addr, 0).Do(ctx, "COMMAND").Slice()
	specs := keySpecs{}
	for _, c := range reply {
		specs[strings.ToUpper(as[string](item(c, 0)))] = keySpec{
			first: int(as[int64](item(c, 3))), last: int(as[int64](item(c, 4))), step: max(int(as[int64](item(c, 5))), 1),
			movable: slices.Contains(as[[]any](item(c, 2)), any("movablekeys")),
		}
	}
	specs["XGROUP"] = keySpec{first: 2, last: 2, step: 1}
	return specs, err
}

func (s keySpecs) has(name string) bool { return s[name].step > 0 }

// keysOf returns the keys of a command in a database.
func (s keySpecs) keysOf(ctx context.Context, source *Server, c *command, database int) (keys []place, err error) {
	spec, other := s[c.name], database
	switch {
	case c.name == "MOVE":
		return []place{{database, string(c.word(1))}, {int(c.number(2)), string(c.word(1))}}, nil
	case c.name == "COPY":
		if at := c.find(3, "DB"); at > 0 {
			other = int(c.number(at + 1))
		}
		return []place{{other, string(c.word(2))}}, nil
	case spec.movable || spec.first == 0:
		o := &op{args: append([]any{"COMMAND", "GETKEYS"}, c.args()...)}
		if err := source.do(ctx, []*op{o}); err != nil {
			return nil, fmt.Errorf("cannot ask Redis for the keys of %s: %w", c.name, err)
		}
		for _, name := range as[[]any](o.reply) {
			keys = append(keys, place{database, as[string](name)})
		}
		return keys, nil
	}
	if spec.last < 0 {
		spec.last += len(c.words)
	}
	for i := spec.first; i <= min(spec.last, len(c.words)-1); i += spec.step {
		keys = append(keys, place{database, string(c.words[i])})
	}
	return keys, nil
}

// as returns a reply as a type, or zero if it has another one.
func as[T any](reply any) T {
	v, _ := reply.(T)
	return v
}

// item returns the i-th item of an array, or nil.
func item(reply any, i int) any {
	if all := as[[]any](reply); i < len(all) {
		return all[i]
	}
	return nil
}

// milliOf returns a reply to TIME in Unix ms.
func milliOf(reply any) int64 {
	seconds, _ := strconv.ParseInt(as[string](item(reply, 0)), 10, 64)
	micro, _ := strconv.ParseInt(as[string](item(reply, 1)), 10, 64)
	return 1000*seconds + micro/1000
}
