package main

import (
	"errors"
	"fmt"
	"strconv"
)

// longestKept is the length in bytes of the longest value that an outline keeps.
const longestKept = 1024

// outline describes a RESP2 reply of any size and depth.
type outline struct {
	kind   byte      // + : $ *
	number int       // an integer, or the length of a string or an array; -1 for null
	values int       // number of values that are not null, at any depth
	kept   [2][]byte // the first values; empty if they are too long
}

func (o *outline) String() string {
	switch {
	case o.kind == '+':
		return string(o.kept[0])
	case o.kind == ':':
		return strconv.Itoa(o.number)
	case o.number < 0:
		return "null"
	case o.kind == '$':
		return count(o.number, "byte")
	}
	return count(o.values, "value")
}

// skim reads the next reply into o, whose memory it reuses. An error reply, at any depth, is returned as an error.
// The connection cannot be used after an error.
func (c *client) skim(o *outline) error {
	*o = outline{kept: [2][]byte{o.kept[0][:0], o.kept[1][:0]}}
	for left := 1; left > 0; left-- {
		kind, number, text, err := c.skimOne()
		if err != nil {
			return err
		}
		if o.kind == 0 {
			o.kind, o.number = kind, number
		}
		switch {
		case kind == '*':
			left += max(number, 0)
		case kind != '$' || number >= 0:
			if o.values < len(o.kept) {
				o.kept[o.values] = append(o.kept[o.values], text...)
			}
			o.values++
		}
	}
	return nil
}

// skimOne reads a value or the header of an array. text is valid until the next read, and empty for a long string.
func (c *client) skimOne() (kind byte, number int, text []byte, err error) {
	line, err := c.r.ReadSlice('\n')
	if err != nil {
		return 0, 0, nil, c.why(err)
	}
	if len(line) < 3 {
		return 0, 0, nil, fmt.Errorf("%q is not a reply", line)
	}
	kind, text = line[0], line[1:len(line)-2]
	switch kind {
	case '-':
		return 0, 0, nil, errors.New(string(text))
	case '+':
		return kind, 0, text, nil
	}
	number, err = strconv.Atoi(string(text))
	if err != nil || kind != '$' || number < 0 {
		return kind, number, text, err
	}
	text = nil
	if number <= longestKept {
		body, err := c.r.Peek(number + 2)
		if err != nil {
			return 0, 0, nil, c.why(err)
		}
		text = body[:number]
	}
	_, err = c.r.Discard(number + 2)
	return kind, number, text, c.why(err)
}
