package exact

// Foreseer is the former name of EarlyResult.
//
// Deprecated: Use [EarlyResult].
type Foreseer = EarlyResult

// Level is the former name of CatchUp.
//
// Deprecated: Use [Log.CatchUp].
func (l *Log) Level(slot uint16, done func(int, error)) { l.CatchUp(slot, done) }
