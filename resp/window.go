package resp

import "github.com/tidwall/redcon"

// maxAhead is the number of commands of a pipeline that are parsed before the first of them is
// executed.
const maxAhead = 64

// keepArgs is the largest argument slice that a window keeps.
const keepArgs = 1024

// window has the next commands of a session's input, parsed before their execution. So the worker
// can prefetch the memory that they will need while it executes the commands before them. All
// sessions of a loop share one window, because it is filled and emptied within one turn.
type window struct {
	cmds [maxAhead][][]byte // the arguments; cmds[:n] are valid
	ends [maxAhead]int      // the offset in the input where each command ends
	n    int
	used int // parsed bytes of input, including empty commands after the last one

	spare []*Later // used Laters that can be reused
	round *Round   // see Session.Round
}

// keepLaters is the number of Laters that a window keeps for reuse, each with a buffer of at most
// keepReply bytes. Larger buffers return to the server's pool.
const (
	keepLaters = 1024
	keepReply  = 4 << 10
)

// later returns a Later, reused if possible.
func (w *window) later() *Later {
	if n := len(w.spare); n > 0 {
		l := w.spare[n-1]
		w.spare = w.spare[:n-1]
		return l
	}
	l := new(Later)
	l.w.buf = l.first[:0]
	return l
}

// kept takes back a Later whose reply has been moved to the output. Nothing may refer to it any
// more.
func (w *window) kept(l *Later) {
	buf := l.w.buf
	keep := len(w.spare) < keepLaters
	if !keep || buf == nil || cap(buf) > keepReply {
		l.s.srv.buffers.put(buf)
		buf = l.first[:]
	}
	if keep {
		*l = Later{}
		l.w.buf = buf[:0]
		w.spare = append(w.spare, l)
	}
}

// fill parses the front of b: at least one command if it is complete. It returns an error only if
// the first command is invalid. If a later one is, the window ends before it.
func (w *window) fill(s *Session, b []byte, lim *Limits) error {
	w.n, w.used = 0, 0
	most := maxAhead
	if !s.trusted {
		most = 1 // each command may change the client's limits
	}
	for w.n < most && w.used < len(b) {
		n, args, err := s.scan.next(b[w.used:], lim, s.trusted, w.cmds[w.n][:0])
		if n > 0 && (s.scan.resumed || b[w.used] != '*') {
			args, err = parse(b[w.used:w.used+n], args[:0])
		}
		w.cmds[w.n] = args
		if n == 0 || err != nil {
			w.forget(w.n)
			if err == nil {
				return nil
			}
			s.scan.reset()
			if w.n > 0 {
				err = nil
			}
			return err
		}
		s.scan.reset()
		w.used += n
		if len(args) > 0 {
			if scribble {
				w.cmds[w.n] = lend(args)
			}
			w.ends[w.n] = w.used
			w.n++
		}
	}
	return nil
}

// forget clears the arguments of a command, because they would keep an input buffer alive. It
// releases a very large slice.
func (w *window) forget(i int) {
	clear(w.cmds[i])
	if cap(w.cmds[i]) > keepArgs {
		w.cmds[i] = nil
	}
}

// drop forgets all commands.
func (w *window) drop() {
	for i := range w.n {
		w.forget(i)
	}
	w.n = 0
}

// parse splits a complete command, which the scanner has checked, into its arguments.
func parse(raw []byte, argv [][]byte) ([][]byte, error) {
	if raw[0] == '*' {
		_, args, _, _, err := redcon.ReadNextCommand(raw, argv)
		if err != nil { // the scanner and redcon disagree: a bug, but a harmless one
			return nil, protocolError(err.Error())
		}
		return args, nil
	}
	args, ok := splitInline(raw, argv)
	if !ok {
		return nil, errUnbalanced
	}
	return args, nil
}

// lend copies the arguments if scribble is on: see race_on.go.
func lend(args [][]byte) [][]byte {
	lent := make([][]byte, len(args))
	for i, a := range args {
		lent[i] = append(make([]byte, 0, len(a)), a...)
	}
	return lent
}
