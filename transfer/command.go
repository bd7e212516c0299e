package transfer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// command is a command in a log or in the stream to a replica.
type command struct {
	name  string // in capital letters
	words [][]byte
	size  int // of its encoding
}

var errCommand = errors.New("malformed command")

// readCommand reads a command. It returns io.EOF only before its first byte. Memory grows with the bytes that arrive.
func readCommand(in *bufio.Reader) (c command, err error) {
	length := func(kind byte) int {
		var line []byte
		if err != nil {
			return 0
		}
		line, err = in.ReadSlice('\n')
		c.size += len(line)
		n, bad := strconv.ParseUint(string(bytes.TrimSuffix(line[min(1, len(line)):], []byte("\r\n"))), 10, 31)
		if err == bufio.ErrBufferFull || err == nil && (line[0] != kind || bad != nil) {
			err = fmt.Errorf("%w: %.40q stands where a length must be", errCommand, line)
		}
		return int(n)
	}
	for n := length('*'); n > 0 && err == nil; n-- {
		var word []byte
		for want := length('$') + 2; len(word) < want && err == nil; {
			at, part := len(word), min(want-len(word), max(len(word), readBytes))
			word = slices.Grow(word, part)[:at+part]
			_, err = io.ReadFull(in, word[at:])
		}
		word, ends := bytes.CutSuffix(word, []byte("\r\n"))
		c.words = append(c.words, word)
		c.size += len(word) + 2
		if err == nil && !ends {
			err = fmt.Errorf("%w: a word is longer than it says", errCommand)
		}
	}
	switch {
	case err == io.EOF && c.size > 0:
		err = io.ErrUnexpectedEOF
	case err == nil && len(c.words) == 0:
		err = fmt.Errorf("%w: it has no words", errCommand)
	case err == nil:
		c.name = strings.ToUpper(string(c.words[0]))
		c.dropLimit()
	}
	return c, err
}

// dropLimit removes the LIMIT from "XADD … MAXLEN = n LIMIT m" and the like. Redis makes that of a "~", and ignores it when
// it reads a log or follows a primary. No server accepts it from a client.
func (c *command) dropLimit() {
	for i := 2; (c.name == "XADD" || c.name == "XTRIM") && i+1 < len(c.words); i++ {
		switch strings.ToUpper(string(c.words[i])) {
		case "NOMKSTREAM":
		case "MAXLEN", "MINID":
			i++
			if string(c.words[i]) == "=" {
				i++
			}
		case "LIMIT":
			c.words = slices.Delete(c.words, i, i+2)
			return
		default:
			return
		}
	}
}

func (c *command) args() []any {
	args := make([]any, len(c.words))
	for i, w := range c.words {
		args[i] = w
	}
	return args
}

// word returns the i-th word, or nil.
func (c *command) word(i int) []byte {
	if i < 0 || i >= len(c.words) {
		return nil
	}
	return c.words[i]
}

// number returns the i-th word as a number, or 0.
func (c *command) number(i int) int64 {
	n, _ := strconv.ParseInt(string(c.word(i)), 10, 64)
	return n
}

// find returns the position of the first of some options from a word on, or 0.
func (c *command) find(from int, options ...string) int {
	for i := from; i < len(c.words); i++ {
		if slices.ContainsFunc(options, func(o string) bool { return bytes.EqualFold(c.words[i], []byte(o)) }) {
			return i
		}
	}
	return 0
}

// firstKey returns the word that is most likely the command's first key, for a finding.
func (c *command) firstKey() []byte {
	switch c.name {
	case "MSETEX", "XGROUP", "BITOP", "LMPOP", "ZMPOP", "PFDEBUG":
		return c.word(2)
	case "EVAL", "EVALSHA", "FCALL":
		if c.number(2) == 0 {
			return nil
		}
		return c.word(3)
	}
	return c.word(1)
}
