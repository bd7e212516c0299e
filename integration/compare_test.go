package integration

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A compare compares the replies of redis-server (want) and rldb (got). It returns the difference, or "".
type compare func(want, got frame) string

// sameBytes wants the same bytes. It compares all replies that differences_test.go does not list.
func sameBytes(want, got frame) string {
	if bytes.Equal(want.raw, got.raw) {
		return ""
	}
	return "the bytes differ"
}

// errorsExact compares replies with how, and with sameBytes if one of them is an error.
func errorsExact(how compare) compare {
	return func(want, got frame) string {
		if want.isError() || got.isError() {
			return sameBytes(want, got)
		}
		return how(want, got)
	}
}

// sameKind wants the same RESP type, or null from both.
func sameKind(want, got frame) string {
	if want.kind != got.kind || want.null != got.null {
		return fmt.Sprintf("the types of the replies are %c and %c", want.kind, got.kind)
	}
	return ""
}

// sameLength wants the same RESP type with the same number of elements.
func sameLength(want, got frame) string {
	if diff := sameKind(want, got); diff != "" {
		return diff
	}
	if len(want.elems) != len(got.elems) {
		return fmt.Sprintf("the replies have %d and %d elements", len(want.elems), len(got.elems))
	}
	return ""
}

// within wants integers that differ by at most tolerance. Zero and negative ones have a meaning of their own, and
// must be equal.
func within(tolerance int64) compare {
	return func(want, got frame) string {
		a, errA := strconv.ParseInt(want.str(), 10, 64)
		b, errB := strconv.ParseInt(got.str(), 10, 64)
		if errA != nil || errB != nil || want.kind != got.kind || a <= 0 || b <= 0 {
			return sameBytes(want, got)
		}
		if a-b > tolerance || b-a > tolerance {
			return fmt.Sprintf("they differ by more than %d", tolerance)
		}
		return ""
	}
}

// sameSet wants the same elements, in any order.
func sameSet(want, got frame) string {
	if diff := sameKind(want, got); diff != "" {
		return diff
	}
	return diffSets(raws(want.elems), raws(got.elems))
}

// samePairs wants the same names and values, in any order.
func samePairs(want, got frame) string {
	if diff := sameKind(want, got); diff != "" {
		return diff
	}
	if len(got.elems)%2 != 0 {
		return "rldb returns an odd number of elements"
	}
	return diffSets(pairs(want.elems), pairs(got.elems))
}

func raws(frames []frame) []string {
	out := make([]string, len(frames))
	for i, f := range frames {
		out[i] = string(f.raw)
	}
	return out
}

func pairs(frames []frame) []string {
	var out []string
	for i := 0; i+1 < len(frames); i += 2 {
		out = append(out, string(frames[i].raw)+string(frames[i+1].raw))
	}
	return out
}

// diffSets returns the difference between two lists, in any order, or "".
func diffSets(want, got []string) string {
	slices.Sort(want)
	slices.Sort(got)
	if slices.Equal(want, got) {
		return ""
	}
	return fmt.Sprintf("rldb lacks %.300q, and has %.300q instead", minus(want, got), minus(got, want))
}

// minus returns the elements of a that are not in b.
func minus(a, b []string) []string {
	count := map[string]int{}
	for _, s := range b {
		count[s]++
	}
	var out []string
	for _, s := range a {
		count[s]--
		if count[s] < 0 {
			out = append(out, s)
		}
	}
	return out
}

// sameFields wants maps with equal values for these names.
func sameFields(names ...string) compare {
	return func(want, got frame) string {
		if diff := sameKind(want, got); diff != "" {
			return diff
		}
		a, b := fields(want), fields(got)
		for _, name := range names {
			if a[name] != b[name] {
				return fmt.Sprintf("the values of %s are %.200q and %.200q", name, a[name], b[name])
			}
		}
		return ""
	}
}

// fields returns the raw values of a map by name.
func fields(f frame) map[string]string {
	out := map[string]string{}
	for i := 0; i+1 < len(f.elems); i += 2 {
		out[f.elems[i].str()] = string(f.elems[i+1].raw)
	}
	return out
}

// sameHelp wants simple strings. Only the first line must be the same, and HELP itself must be described.
func sameHelp(want, got frame) string {
	if diff := sameKind(want, got); diff != "" {
		return diff
	}
	if len(got.elems) < 3 {
		return "rldb returns less than three lines"
	}
	for i, f := range got.elems {
		if f.kind != '+' {
			return fmt.Sprintf("line %d of rldb is no simple string", i+1)
		}
	}
	if diff := sameBytes(want.elems[0], got.elems[0]); diff != "" {
		return "in the first line, " + diff
	}
	if !slices.ContainsFunc(got.elems, func(f frame) bool { return strings.TrimSpace(f.str()) == "HELP" }) {
		return "rldb does not describe HELP"
	}
	return ""
}
