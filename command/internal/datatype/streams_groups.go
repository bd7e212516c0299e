package datatype

import "github.com/rldb/rldb/collection"

func streamGroupRow() Row {
	const options = " [ENTRIESREAD=entries-read:integer]"
	sub := func(name string, arity int, f Flag, access string, run Handler) Row {
		return Row{Name: name, Arity: arity, Flags: Write | Typed | f, First: 2, Access: access, Run: run,
			Since: "5.0.0", Complexity: "O(1)"}
	}
	create := sub("create", -5, DenyOOM, "RW insert", cmdXGroupCreate)
	create.Syntax, create.Summary = "key group id [MKSTREAM]"+options, "Creates a consumer group that reads the entries after an ID."
	setID := sub("setid", -5, 0, "RW update", cmdXGroupSetID)
	setID.Syntax, setID.Summary = "key group id"+options, "Sets the ID after which a consumer group goes on."
	destroy := sub("destroy", 4, 0, "RW delete", cmdXGroupDestroy)
	destroy.Syntax, destroy.Summary = "key group", "Deletes a consumer group."
	createConsumer := sub("createconsumer", 5, DenyOOM, "RW insert", cmdXGroupCreateConsumer)
	createConsumer.Since, createConsumer.Syntax = "6.2.0", "key group consumer"
	createConsumer.Summary = "Creates a consumer. XREADGROUP does that too."
	delConsumer := sub("delconsumer", 5, 0, "RW delete", cmdXGroupDelConsumer)
	delConsumer.Syntax = "key group consumer"
	delConsumer.Summary = "Deletes a consumer with its pending entries, and returns their number."
	return Row{Name: "xgroup", Arity: -2, Since: "5.0.0", Complexity: "Depends on the subcommand.",
		Summary: "Manages the consumer groups of a stream.",
		Sub:     []Row{create, setID, destroy, createConsumer, delConsumer, helpOf("5.0.0")}}
}

// groupOptions parses the options of XGROUP CREATE and SETID. It returns the number of entries that the
// group has read, and whether to create the stream.
func (c *Call) groupOptions() (read int64, create bool) {
	read = collection.UnknownRead
	known := []any{"ENTRIESREAD", func(i int) {
		read = c.IntArg(i)
		if read < 0 && read != collection.UnknownRead {
			c.Fail("ERR value for ENTRIESREAD must be positive or -1")
		}
	}}
	if c.Row.Name == "create" {
		known = append(known, "MKSTREAM", &create)
	}
	for i := 5; i < len(c.Args) && !c.Failed; {
		n := c.Option(i, known)
		if n == 0 {
			c.SubcommandError()
		}
		i += n
	}
	return read, create
}

// groupStream returns the stream for a subcommand of XGROUP. If there is none, the handler ends.
func (c *Call) groupStream() *collection.Stream {
	s := c.stream(0)
	if !c.Exists(0) {
		c.stop("ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the " +
			"MKSTREAM option to create an empty stream automatically.")
	}
	return s
}

// existingGroup returns the group that argument 3 names. If there is none, the handler ends.
func (c *Call) existingGroup(s *collection.Stream) *collection.Group {
	g := s.Group(c.Args[3])
	if g == nil {
		c.stop("NOGROUP No such consumer group '" + Clean(c.Args[3]) + "' for key name '" + Clean(c.Args[2]) + "'")
	}
	return g
}

// groupStart returns the ID after which a group starts: argument 4, or the last one for "$". SETID
// accepts "-" and "+", too.
func (c *Call) groupStart(s *collection.Stream) collection.StreamID {
	set := c.Row.Name == "setid"
	switch id := string(c.Args[4]); {
	case id == "$":
		return s.Last
	case set && id == "-":
		return collection.StreamID{}
	case set && id == "+":
		return collection.MaxStreamID
	}
	return c.streamIDArg(4)
}

func cmdXGroupCreate(c *Call) {
	read, create := c.groupOptions()
	if c.Failed {
		return
	}
	s := c.stream(0)
	if !create {
		s = c.groupStream()
	}
	if len(c.Args) > 8 {
		c.SubcommandError()
	}
	last := c.groupStart(s)
	if !c.Failed && !s.AddGroup(c.Args[3], last, read) {
		c.Fail("BUSYGROUP Consumer Group name already exists")
	}
	if !c.Failed {
		c.Notify('t', "xgroup-create", 0)
		c.W.OK()
	}
}

func cmdXGroupSetID(c *Call) {
	read, _ := c.groupOptions()
	if c.Failed {
		return
	}
	s := c.groupStream()
	g := c.existingGroup(s)
	if len(c.Args) > 7 {
		c.SubcommandError()
	}
	if last := c.groupStart(s); !c.Failed {
		g.Move(last, read)
		c.Notify('t', "xgroup-setid", 0)
		c.W.OK()
	}
}

func cmdXGroupDestroy(c *Call) {
	deleted := c.groupStream().DeleteGroup(c.Args[3])
	if deleted {
		c.Notify('t', "xgroup-destroy", 0)
		c.added(0) // clients that wait for the group get an error
	}
	c.W.Int(int64(bit(deleted)))
}

func cmdXGroupCreateConsumer(c *Call) {
	g := c.existingGroup(c.groupStream())
	if g.Consumer(c.Args[4]) != nil {
		c.W.Int(0)
		return
	}
	c.consumer(g, c.Args[4], 0)
	c.W.Int(1)
}

func cmdXGroupDelConsumer(c *Call) {
	g := c.existingGroup(c.groupStream())
	consumer := g.Consumer(c.Args[4])
	if consumer == nil {
		c.W.Int(0)
		return
	}
	c.Notify('t', "xgroup-delconsumer", 0)
	c.W.Int(g.DeleteConsumer(consumer))
}
