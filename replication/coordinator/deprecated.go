package coordinator

// Series is the former name of ExactBatch.
//
// Deprecated: Use [ExactBatch].
type Series = ExactBatch
