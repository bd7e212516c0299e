package command

import (
	"errors"
	"strings"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

func configRows() []row {
	const ask = admin | noscript | loading | stale
	subs := []row{
		{name: "get", arity: -3, flags: ask | usesShared, run: cmdConfigGet, since: "2.0.0", complexity: "O(N) with N settings.",
			summary: "Returns the settings whose names match a pattern.", syntax: "parameter..."},
		{name: "set", arity: -4, flags: ask | usesShared, run: cmdConfigSet,
			since: "2.0.0", complexity: "O(N) with N settings.", syntax: "data{parameter value}...",
			summary: "Changes settings while the server runs. It changes all named settings or none."},
		{name: "resetstat", arity: 2, flags: ask, run: cmdConfigResetStat,
			since: "2.0.0", complexity: "O(N) with N commands.", summary: "Resets the statistics of INFO."},
		{name: "rewrite", arity: 2, flags: ask, run: cmdConfigRewrite,
			since: "2.8.0", complexity: "O(N) with N settings.",
			summary: "Writes the changes by CONFIG SET to the config file."},
		helpRow("5.0.0", ""),
	}
	return []row{{name: "config", arity: -2, sub: subs, since: "2.0.0",
		complexity: "Depends on the subcommand.", summary: "Shows and changes the configuration."}}
}

func cmdConfigGet(c *call) {
	patterns := make([]string, len(c.Args)-2)
	for i, p := range c.Args[2:] {
		patterns[i] = string(p)
	}
	c.reply(c.srv.config.Get(patterns...))
}

func cmdConfigSet(c *call) {
	if len(c.Args)%2 != 0 {
		c.Fail(datatype.ErrSyntax)
		return
	}
	var pairs [][2]string
	for i := 2; i < len(c.Args); i += 2 {
		pairs = append(pairs, [2]string{string(c.Args[i]), string(c.Args[i+1])})
	}
	srv, config := c.srv, c.srv.config
	shared, own := srv.sharedAmong(pairs)
	set := func(w *resp.Writer, wait bool) error {
		done, err := true, error(nil)
		if wait {
			err = config.Set(pairs)
		} else {
			done, err = config.TrySet(pairs)
		}
		switch {
		case !done:
			return replica.ErrWait
		case err != nil:
			return errors.New(asC(err.Error()))
		}
		srv.unshare(own)
		if shared != nil {
			err = srv.share(shared)
		}
		if err == nil {
			w.OK()
		}
		return err
	}
	if shared == nil {
		c.runJob(true, set)
	} else {
		c.runWaiting(set)
	}
}

func cmdConfigResetStat(c *call) {
	c.srv.resetStats()
	c.W.OK()
}

// cmdConfigRewrite writes the config file. Only the calling client waits for it.
func cmdConfigRewrite(c *call) {
	config := c.srv.config
	c.runJob(false, func(w *resp.Writer, _ bool) error {
		if err := config.Rewrite(); err != nil {
			return err
		}
		w.OK()
		return nil
	})
}

// asC returns an error's text as Redis shows it: a quoted word ends at its first zero byte.
func asC(text string) string {
	text, rest, cutOff := strings.Cut(text, "\x00")
	if cutOff {
		if quote := strings.IndexByte(rest, '\''); quote >= 0 {
			text += rest[quote:]
		}
	}
	return text
}
