package resp

import "bytes"

// Peek is a guess at the first two words of a request that has not been parsed.
type Peek struct{ Command, Key []byte }

// maxPeeked is the length up to which an input is likely to be a single command, and not a pipeline.
const maxPeeked = 256

// peek takes the third and the fifth line of a short input.
func peek(input []byte) (p Peek, ok bool) {
	if len(input) > maxPeeked {
		return p, false
	}
	for line := range 5 {
		end := bytes.IndexByte(input, '\n')
		if end < 1 {
			return p, false
		}
		if line == 2 {
			p.Command = input[:end-1]
		}
		p.Key, input = input[:end-1], input[end+1:]
	}
	return p, true
}
