package replica

// DraftEntries returns the number of entries in the transaction's Draft, or 0 if it has none. The number grows while the step waits
// for entries of other nodes.
func (t *Txn) DraftEntries() int {
	if t.draft == nil {
		return 0
	}
	return len(t.draft.entries)
}
