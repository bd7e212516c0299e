package resp

import "bytes"

// Glimpse is a guess at the first two words of a request that has not been parsed.
type Glimpse struct{ Command, Key []byte }

// mostGlimpsed is the length up to which an input is likely to be a single command, and not a pipeline.
const mostGlimpsed = 256

// glimpse takes the third and the fifth line of a short input.
func glimpse(input []byte) (g Glimpse, ok bool) {
	if len(input) > mostGlimpsed {
		return g, false
	}
	for line := range 5 {
		end := bytes.IndexByte(input, '\n')
		if end < 1 {
			return g, false
		}
		if line == 2 {
			g.Command = input[:end-1]
		}
		g.Key, input = input[:end-1], input[end+1:]
	}
	return g, true
}
