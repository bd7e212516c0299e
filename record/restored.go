package record

// This file keeps names of version 0.1.0 working.

// Whole is the complete record of a key.
//
// Deprecated: Use [Versioned].
type Whole = Versioned

// DecodeWhole decodes a record.
//
// Deprecated: Use [DecodeVersioned].
func DecodeWhole(b []byte) (Whole, error) { return DecodeVersioned(b) }
