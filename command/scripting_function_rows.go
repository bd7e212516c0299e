package command

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/lua"
	"github.com/rldb/rldb/resp"
)

func functionRows() []row {
	change := func(name string, arity int, flags flag, run handler, complexity, syntax, summary string) row {
		return row{name: name, arity: arity, flags: flags | write | noscript, run: run, since: "7.0.0",
			complexity: complexity, syntax: syntax, summary: summary}
	}
	return []row{
		change("load", -3, denyoom, cmdFunctionLoad, "O(N) with N bytes of code.", "[REPLACE] function-code",
			"Adds a library of functions."),
		change("delete", 3, 0, cmdFunctionDelete, "O(N) with N functions.", "library-name", "Removes a library."),
		change("flush", -2, 0, cmdFunctionFlush, "O(N) with N functions.", "[async(ASYNC|SYNC)]", "Removes all libraries."),
		change("restore", -3, denyoom, cmdFunctionRestore, "O(N) with N bytes.", "serialized-value [policy(FLUSH|APPEND|REPLACE)]",
			"Adds the libraries that FUNCTION DUMP has returned."),
		{name: "dump", arity: 2, flags: noscript | anywhere, run: cmdFunctionDump, since: "7.0.0",
			complexity: "O(N) with N bytes of code.", summary: "Returns all libraries for FUNCTION RESTORE."},
		{name: "list", arity: -2, flags: noscript | anywhere, run: cmdFunctionList, since: "7.0.0",
			complexity: "O(N) with N functions.", summary: "Lists the libraries.",
			syntax: "[LIBRARYNAME=library-name-pattern] [WITHCODE]"},
		{name: "stats", arity: 2, flags: noscript | allowBusy | anywhere, run: cmdFunctionStats, since: "7.0.0",
			complexity: "O(1)", summary: "Returns the number of functions, and the one that is running."},
		{name: "kill", arity: 2, flags: noscript | allowBusy | anywhere, run: cmdScriptKill, since: "7.0.0",
			complexity: "O(1)", summary: "Ends the running functions that have not written anything."},
		helpRow("7.0.0", ""),
	}
}

// cmdFcall calls a function. Its library may have to be compiled by this interpreter first.
func cmdFcall(c *call) {
	library := c.library(c.Args[1])
	if library == nil {
		c.Fail("ERR Function not found")
		return
	}
	if _, ok := datatype.ParseInt(c.Args[2]); !ok {
		c.Fail("ERR Bad number of keys provided")
		return
	}
	n := c.keyCount()
	if c.Failed {
		return
	}
	for i := range library.functions {
		if f := &library.functions[i]; strings.EqualFold(f.Name, string(c.Args[1])) {
			s := script{sha: f.Name, code: library.code, function: f.Name, rules: rulesOf(f.Flags), habit: &library.habits[i]}
			c.runScript(&s, n)
			return
		}
	}
}

// library returns the library with a function, or nil. That of the client's own node takes precedence.
func (c *call) library(function []byte) *library {
	for i := 0; c.forwarded != nil && i < len(c.forwarded.libraries); i++ {
		l := c.forwarded.libraries[i]
		if slices.ContainsFunc(l.functions, func(f lua.Function) bool { return strings.EqualFold(f.Name, string(function)) }) {
			return l
		}
	}
	return c.srv.admin.scripts.libraries.find(function)
}

// changeLibraries runs a change of the libraries as a job, because compiling would delay other clients.
func (c *call) changeLibraries(change func(srv *Server) (reply string, err error)) {
	srv := c.srv
	c.runSharing(func(w *resp.Writer, _ bool) error {
		var reply string
		err := srv.editLibraries(func() (err error) {
			reply, err = change(srv)
			return err
		})
		switch {
		case err != nil:
			w.Error("ERR " + datatype.Clean([]byte(err.Error())))
		case reply == "":
			w.OK()
		default:
			w.BulkString(reply)
		}
		return nil
	})
}

func cmdFunctionLoad(c *call) {
	policy := restoreAppend
	for i := 2; i < len(c.Args)-1; i++ {
		if !c.Is(i, "REPLACE") {
			c.Fail("ERR Unknown option given: " + datatype.Excerpt(c.Args[i], 128))
			return
		}
		policy = restoreReplace
	}
	text := string(c.Args[len(c.Args)-1])
	c.changeLibraries(func(srv *Server) (string, error) { return srv.addLibraries(policy, text) })
}

func cmdFunctionDelete(c *call) {
	name := string(c.Args[2])
	c.changeLibraries(func(srv *Server) (string, error) {
		return "", srv.admin.scripts.libraries.replace(func(byName map[string]*library) error {
			if byName[name] == nil {
				return errors.New("Library not found")
			}
			delete(byName, name)
			return nil
		})
	})
}

func cmdFunctionFlush(c *call) {
	switch {
	case len(c.Args) > 3:
		c.SubcommandError()
	case len(c.Args) == 3 && !c.Is(2, "SYNC") && !c.Is(2, "ASYNC"):
		c.Fail("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
	default:
		c.changeLibraries(func(srv *Server) (string, error) {
			_, err := srv.addLibraries(restoreFlush)
			return "", err
		})
	}
}

func cmdFunctionRestore(c *call) {
	policy := restoreAppend
	if len(c.Args) > 4 {
		c.SubcommandError()
		return
	}
	if len(c.Args) == 4 {
		policy = restorePolicy(c.Choice(3, "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.",
			"APPEND", "REPLACE", "FLUSH"))
	}
	if c.Failed {
		return
	}
	data := bytes.Clone(c.Args[2])
	c.changeLibraries(func(srv *Server) (string, error) {
		texts, err := parseLibraries(data)
		if err == nil {
			_, err = srv.addLibraries(policy, texts...)
			if name, ok := err.(existsError); ok {
				err = errors.New("Library " + string(name) + " already exists") // Redis quotes it only for LOAD
			}
		}
		return "", err
	})
}

func cmdFunctionDump(c *call) { c.W.Bulk(c.srv.admin.scripts.libraries.dump()) }

func cmdFunctionList(c *call) {
	var pattern []byte
	withCode := false
	for i := 2; i < len(c.Args); i++ {
		switch {
		case !withCode && c.Is(i, "WITHCODE"):
			withCode = true
		case pattern == nil && c.Is(i, "LIBRARYNAME"):
			if i+1 == len(c.Args) {
				c.Fail("ERR library name argument was not given")
				return
			}
			i++
			pattern = c.Args[i]
		default:
			c.Fail("ERR Unknown argument " + datatype.Excerpt(c.Args[i], 128))
			return
		}
	}
	var all arrayOf
	for _, x := range c.srv.admin.scripts.libraries.matching(pattern) {
		all = append(all, describe(x, withCode))
	}
	c.reply(all)
}

// describe returns a library as FUNCTION LIST shows it.
func describe(x *library, withCode bool) mapOf {
	var functions arrayOf
	for i := range x.functions {
		f := &x.functions[i]
		var description any
		if f.Description != "" {
			description = f.Description
		}
		functions = append(functions, mapOf{"name", f.Name, "description", description, "flags", simples(f.Flags)})
	}
	shown := mapOf{"library_name", x.name, "engine", "LUA", "functions", functions}
	if withCode {
		shown = append(shown, "library_code", x.text)
	}
	return shown
}

func cmdFunctionStats(c *call) {
	all := &c.srv.admin.scripts
	libraries, functions, _ := all.libraries.counts()
	c.reply(mapOf{"running_script", all.running.longest(), "engines",
		mapOf{"LUA", mapOf{"libraries_count", libraries, "functions_count", functions}}})
}
