package command

import "github.com/rldb/rldb/collection"

func streamGroupRow() row {
	const options = " [ENTRIESREAD=entries-read:integer]"
	sub := func(name string, arity int, f flag, access string, run handler) row {
		return row{name: name, arity: arity, flags: write | typed | f, first: 2, access: access, run: run,
			since: "5.0.0", complexity: "O(1)"}
	}
	create := sub("create", -5, denyoom, "RW insert", cmdXGroupCreate)
	create.syntax, create.summary = "key group id [MKSTREAM]"+options, "Creates a consumer group that reads the entries after an ID."
	setID := sub("setid", -5, 0, "RW update", cmdXGroupSetID)
	setID.syntax, setID.summary = "key group id"+options, "Sets the ID after which a consumer group goes on."
	destroy := sub("destroy", 4, 0, "RW delete", cmdXGroupDestroy)
	destroy.syntax, destroy.summary = "key group", "Deletes a consumer group."
	createConsumer := sub("createconsumer", 5, denyoom, "RW insert", cmdXGroupCreateConsumer)
	createConsumer.since, createConsumer.syntax = "6.2.0", "key group consumer"
	createConsumer.summary = "Creates a consumer. XREADGROUP does that too."
	delConsumer := sub("delconsumer", 5, 0, "RW delete", cmdXGroupDelConsumer)
	delConsumer.syntax = "key group consumer"
	delConsumer.summary = "Deletes a consumer with its pending entries, and returns their number."
	return row{name: "xgroup", arity: -2, since: "5.0.0", complexity: "Depends on the subcommand.",
		summary: "Manages the consumer groups of a stream.",
		sub:     []row{create, setID, destroy, createConsumer, delConsumer, helpRow("5.0.0", "")}}
}

// groupOptions parses the options of XGROUP CREATE and SETID. It returns the number of entries that the
// group has read, and whether to create the stream.
func (c *call) groupOptions() (read int64, create bool) {
	read = collection.UnknownRead
	known := []any{"ENTRIESREAD", func(i int) {
		read = c.intArg(i)
		if read < 0 && read != collection.UnknownRead {
			c.fail("ERR value for ENTRIESREAD must be positive or -1")
		}
	}}
	if c.row.name == "create" {
		known = append(known, "MKSTREAM", &create)
	}
	for i := 5; i < len(c.args) && !c.failed; {
		n := c.option(i, known)
		if n == 0 {
			c.subcommandError()
		}
		i += n
	}
	return read, create
}

// groupStream returns the stream for a subcommand of XGROUP. If there is none, the handler ends.
func (c *call) groupStream() *collection.Stream {
	s := c.stream(0)
	if !c.exists(0) {
		c.stop("ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the " +
			"MKSTREAM option to create an empty stream automatically.")
	}
	return s
}

// existingGroup returns the group that argument 3 names. If there is none, the handler ends.
func (c *call) existingGroup(s *collection.Stream) *collection.Group {
	g := s.Group(c.args[3])
	if g == nil {
		c.stop("NOGROUP No such consumer group '" + clean(c.args[3]) + "' for key name '" + clean(c.args[2]) + "'")
	}
	return g
}

// groupStart returns the ID after which a group starts: argument 4, or the last one for "$". SETID
// accepts "-" and "+", too.
func (c *call) groupStart(s *collection.Stream) collection.StreamID {
	set := c.row.name == "setid"
	switch id := string(c.args[4]); {
	case id == "$":
		return s.Last
	case set && id == "-":
		return collection.StreamID{}
	case set && id == "+":
		return collection.MaxStreamID
	}
	return c.streamIDArg(4)
}

func cmdXGroupCreate(c *call) {
	read, create := c.groupOptions()
	if c.failed {
		return
	}
	s := c.stream(0)
	if !create {
		s = c.groupStream()
	}
	if len(c.args) > 8 {
		c.subcommandError()
	}
	last := c.groupStart(s)
	if !c.failed && !s.AddGroup(c.args[3], last, read) {
		c.fail("BUSYGROUP Consumer Group name already exists")
	}
	if !c.failed {
		c.notify('t', "xgroup-create", 0)
		c.w.OK()
	}
}

func cmdXGroupSetID(c *call) {
	read, _ := c.groupOptions()
	if c.failed {
		return
	}
	s := c.groupStream()
	g := c.existingGroup(s)
	if len(c.args) > 7 {
		c.subcommandError()
	}
	if last := c.groupStart(s); !c.failed {
		g.Move(last, read)
		c.notify('t', "xgroup-setid", 0)
		c.w.OK()
	}
}

func cmdXGroupDestroy(c *call) {
	deleted := c.groupStream().DeleteGroup(c.args[3])
	if deleted {
		c.notify('t', "xgroup-destroy", 0)
		c.added(0) // clients that wait for the group get an error
	}
	c.w.Int(int64(bit(deleted)))
}

func cmdXGroupCreateConsumer(c *call) {
	g := c.existingGroup(c.groupStream())
	if g.Consumer(c.args[4]) != nil {
		c.w.Int(0)
		return
	}
	c.consumer(g, c.args[4], 0)
	c.w.Int(1)
}

func cmdXGroupDelConsumer(c *call) {
	g := c.existingGroup(c.groupStream())
	consumer := g.Consumer(c.args[4])
	if consumer == nil {
		c.w.Int(0)
		return
	}
	c.notify('t', "xgroup-delconsumer", 0)
	c.w.Int(g.DeleteConsumer(consumer))
}
