package command

func connectionRows() []row {
	const early = noscript | loading | stale | fast | noAuth | allowBusy | anywhere
	return append([]row{
		{name: "ping", arity: -1, flags: fast | anywhere | subscribed, run: cmdPing,
			since: "1.0.0", complexity: "O(1)",
			summary: "Returns PONG, or the message if there is one.", syntax: "[message]"},
		{name: "echo", arity: 2, flags: loading | stale | fast | anywhere, run: cmdEcho,
			since: "1.0.0", complexity: "O(1)",
			summary: "Returns the message.", syntax: "message"},
		{name: "hello", arity: -1, flags: early | unpaused, run: cmdHello,
			since: "6.0.0", complexity: "O(1)",
			syntax: "[arguments{protover:integer [AUTH=username_password{username password}] [SETNAME=clientname]}]",
			summary: "Selects the protocol and returns information about the server. Options authenticate the " +
				"client or set its name."},
		{name: "auth", arity: -2, flags: early | unpaused, run: cmdAuth,
			since: "1.0.0", complexity: "O(1)",
			summary: "Authenticates the client with a password.", syntax: "[username] password"},
		{name: "quit", arity: -1, flags: early | queueless | endsMulti | subscribed, run: cmdQuit,
			since: "1.0.0", complexity: "O(1)",
			summary: "Closes the connection."},
		{name: "reset", arity: 1, flags: early | queueless | endsMulti | subscribed, run: cmdReset,
			since: "6.2.0", complexity: "O(N) with N queued commands, watched keys and subscriptions.",
			summary: "Resets the connection to its initial state."},
		{name: "readonly", arity: 1, flags: loading | stale | fast | anywhere, run: cmdReadOnly,
			group: "cluster", since: "3.0.0", complexity: "O(1)", cats: "connection",
			summary: "Has no effect, because every node answers reads. Clients of a cluster send it."},
		{name: "readwrite", arity: 1, flags: loading | stale | fast | anywhere, run: cmdOK,
			group: "cluster", since: "3.0.0", complexity: "O(1)", cats: "connection",
			summary: "Has no effect. Clients of a cluster send it."},
		{name: "asking", arity: 1, flags: fast | anywhere, run: cmdOK,
			group: "cluster", since: "3.0.0", complexity: "O(1)", cats: "connection",
			summary: "Has no effect, because no node replies ASK. Clients of a cluster send it."},
		{name: "client", arity: -2, since: "2.4.0", complexity: "Depends on the subcommand.",
			summary: "Manages connections.", sub: clientRows()},
	}, monitorRows()...)
}

func clientRows() []row {
	return append(clientSelfRows(), clientOthersRows()...)
}

// clientSelfRows returns the subcommands that concern the calling client.
func clientSelfRows() []row {
	const base = noscript | loading | stale | anywhere
	return []row{
		{name: "id", arity: 2, flags: base, run: func(c *call) { c.W.Int(c.srv.idOf(c.cl)) },
			since: "5.0.0", complexity: "O(1)", summary: "Returns the ID of this connection."},
		{name: "info", arity: 2, flags: base, run: cmdClientInfo, since: "6.2.0", complexity: "O(1)",
			summary: "Describes this connection."},
		{name: "getname", arity: 2, flags: base, run: cmdClientGetName, since: "2.6.9", complexity: "O(1)",
			summary: "Returns the name of this connection."},
		{name: "setname", arity: 3, flags: base, run: cmdClientSetName, since: "2.6.9", complexity: "O(1)",
			summary: "Sets the name of this connection.", syntax: "connection-name"},
		{name: "setinfo", arity: 4, flags: base | extension, run: cmdClientSetInfo,
			since: "7.2.0", complexity: "O(1)", syntax: "attr(LIB-NAME=libname|LIB-VER=libver)",
			summary: "Sets the name or version of the client library."},
		{name: "reply", arity: 3, flags: base, run: cmdClientReply, since: "3.2.0", complexity: "O(1)",
			summary: "Turns replies on or off, or skips the next one.", syntax: "on-off-skip(ON|OFF|SKIP)"},
		{name: "no-touch", arity: 3, flags: base | extension, run: cmdClientNoTouch, since: "7.2.0", complexity: "O(1)",
			summary: "Says whether the commands of this client count as accesses to keys.", syntax: "enabled(ON|OFF)"},
		{name: "getredir", arity: 2, flags: base, run: func(c *call) { c.W.Int(c.cl.redirection()) },
			since: "6.0.0", complexity: "O(1)", summary: "Returns the client that gets this one's invalidations: 0 for itself, -1 for none."},
		{name: "trackinginfo", arity: 2, flags: base, run: cmdClientTrackingInfo, since: "6.2.0", complexity: "O(1)",
			summary: "Shows how this client tracks keys."},
		{name: "tracking", arity: -3, flags: base | usesShared, run: cmdClientTracking, since: "6.0.0", complexity: "O(1)",
			summary: "Makes the server tell the client when keys change that it may have cached.",
			syntax:  "status(ON|OFF) [REDIRECT=client-id:integer] [PREFIX=prefix]... [BCAST] [OPTIN] [OPTOUT] [NOLOOP]"},
		{name: "caching", arity: 3, flags: base, run: cmdClientCaching, since: "6.0.0", complexity: "O(1)",
			summary: "Says whether the keys of the next command are tracked, with OPTIN or OPTOUT.", syntax: "mode(YES|NO)"},
		helpRow("5.0.0", ""),
	}
}

// clientOthersRows returns the subcommands that concern other clients. Those that go through all
// clients may take a while, so they must not run while the keys of a transaction are locked.
func clientOthersRows() []row {
	const base = admin | noscript | loading | stale
	const types = "(NORMAL|MASTER|REPLICA|PUBSUB)"
	return []row{
		{name: "list", arity: -2, flags: base, run: cmdClientList, since: "2.4.0", complexity: "O(N) with N clients.",
			summary: "Describes the connections.",
			syntax:  "[TYPE=client-type" + types + "] [ID=client-id:integer...]"},
		{name: "kill", arity: -3, flags: base, run: cmdClientKill, since: "2.4.0", complexity: "O(N) with N clients.",
			summary: "Closes connections.",
			syntax: "filter(ip-port|new-format(ID=client-id:integer|TYPE=type" + types +
				"|USER=username|ADDR=ip-port|LADDR=ip-port|SKIPME=yes-no|MAXAGE=maxage:integer)...)"},
		{name: "no-evict", arity: 3, flags: base | anywhere, run: cmdClientNoEvict, since: "7.0.0", complexity: "O(1)",
			summary: "Protects this client when maxmemory-clients is exceeded.", syntax: "enabled(ON|OFF)"},
		{name: "unblock", arity: -3, flags: base | anywhere, run: upTo(4, cmdClientUnblock),
			since: "5.0.0", complexity: "O(1)", syntax: "client-id:integer [timeout-error(TIMEOUT|ERROR)]",
			summary: "Unblocks a client."},
		{name: "pause", arity: -3, flags: base | anywhere, run: upTo(4, cmdClientPause),
			since: "2.9.50", complexity: "O(1)", syntax: "timeout:integer [mode(WRITE|ALL)]",
			summary: "Suspends all commands, or only writes, for some time."},
		{name: "unpause", arity: 2, flags: base | anywhere | unpaused, run: cmdClientUnpause, since: "6.2.0",
			complexity: "O(N) with N clients that wait.", summary: "Ends CLIENT PAUSE."},
	}
}
