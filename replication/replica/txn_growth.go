package replica

// Growth returns by how many bytes the values that Decide has changed so far are longer than the stored ones. Values
// that have become shorter do not count. Of a string in pages, all changed pages count.
func (t *Txn) Growth() (n int) {
	for i := range t.vals {
		if v := &t.vals[i]; v.changed {
			n += max(len(v.data)-len(t.eng.Old[i].Value), 0)
		}
	}
	return n + t.parts.added
}
