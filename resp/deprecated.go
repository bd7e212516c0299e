package resp

// Glimpse is a guess at the first two words of a request.
//
// Deprecated: Use [Peek].
type Glimpse = Peek
