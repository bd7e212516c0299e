package resp

// Limit returns the number of bytes above which the Writer drops what is written: see TooLong.
func (w *Writer) Limit() int { return w.max }

// SetLimit changes that number. A Writer from NewWriter has no limit.
func (w *Writer) SetLimit(n int) { w.max = n }

// Expect announces that at least n more bytes will be written. If they exceed the limit, the Writer drops them all,
// instead of filling its buffer first.
func (w *Writer) Expect(n int) {
	if w.room(n) {
		w.growFromPool(n)
	}
}

// Restart is Truncate for a caller that replaces a reply which was too long. Nothing before n may have been dropped.
func (w *Writer) Restart(n int) {
	w.buf, w.tooLong = w.buf[:n], false
}
