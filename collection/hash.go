package collection

import "iter"

// Hash is a hash: fields with a value each. The fields of a small one are in the order of their
// insertion.
type Hash struct {
	common
	fields tree
}

// OpenHash opens the hash with a body. nil is the body of an empty one.
func OpenHash(body []byte) (*Hash, error) {
	h := new(Hash)
	return h, h.Reset(body)
}

// Reset makes h the hash with a body, and uses its memory again. So the transaction that h was used
// in must have ended.
func (h *Hash) Reset(body []byte) error {
	if h.trees == nil {
		h.trees = []*tree{&h.fields}
		h.fields.order, h.fields.flags = byHash, hasValues
	}
	h.Limit(512, 64)
	return h.open(body)
}

// Encoding returns what OBJECT ENCODING returns.
func (h *Hash) Encoding() string { return h.encoding("listpack", "hashtable") }

// Expect announces the fields of the next calls, which then are faster. It changes nothing.
func (h *Hash) Expect(fields [][]byte) { h.fields.expect(fields) }

// Get returns the value of a field.
func (h *Hash) Get(field []byte) (value []byte, ok bool) {
	if !h.fields.find(field) {
		return nil, false
	}
	_, value, _ = h.fields.at.leaf.item(h.fields.at.off)
	return value, true
}

// Set sets the value of a field, and reports whether the field is new.
func (h *Hash) Set(field, value []byte) (added bool) {
	if h.fields.find(field) {
		h.fields.replace(field, value)
	} else {
		h.fields.insert(field, value)
		added = true
	}
	h.added(h.Len(), max(len(field), len(value)))
	return added
}

// Delete deletes a field, and reports whether it existed.
func (h *Hash) Delete(field []byte) bool {
	found := h.fields.find(field)
	if found {
		h.fields.remove(1)
	}
	return found
}

// All returns all fields with their values. The hash must not change meanwhile.
func (h *Hash) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(field, value []byte) bool) { h.fields.walk(0, yield) }
}

// Random returns a random field of a hash that is not empty. All are about equally probable.
func (h *Hash) Random() (field, value []byte) {
	h.fields.random()
	field, value, _ = h.fields.at.leaf.item(h.fields.at.off)
	return field, value
}

// Scan calls f for at least count fields from a cursor on, or for all that are left. It returns the
// next cursor, or 0 at the end. A scan from 0 to the end returns each field that exists throughout.
// Cursors are below 2^53.
func (h *Hash) Scan(cursor uint64, count int64, f func(field, value []byte)) (next uint64) {
	return h.fields.scan(cursor, count, f)
}
