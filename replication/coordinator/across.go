package coordinator

// startAcross starts a call that the sequencer must run.
func (c *Coordinator) startAcross(x *Call) {
	switch {
	case !x.AnySlots:
		x.Txn.Finish(errSlots, 0, 0)
	case x.Txn.Len() > maxKeys:
		x.Txn.Finish(errManyKeys, 0, 0)
	default:
		c.startLogged(x)
	}
}
