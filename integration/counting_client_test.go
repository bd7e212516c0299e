package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/maintnotifications"
)

// outcome is what a client knows of one attempt to execute a command.
type outcome byte

const (
	outcomeDone    outcome = iota
	outcomeRefused         // the node has certainly not executed it
	outcomeUnknown
)

// refusals are the errors with which a node says that it did nothing.
var refusals = []string{
	"MOVED ", "ASK ", "TRYAGAIN ", clusterDown + " ", "LOADING ", "MASTERDOWN ", "READONLY ",
	"ERR max number of clients",
}

// outcomeOf returns what an attempt's error means.
func outcomeOf(err error) outcome {
	if err == nil || errors.Is(err, redis.Nil) {
		return outcomeDone
	}
	var op *net.OpError
	notSent := errors.As(err, &op) && op.Op == "dial" || errors.Is(err, redis.ErrPoolTimeout) ||
		errors.Is(err, redis.ErrClosed)
	if notSent || slices.ContainsFunc(refusals, func(s string) bool { return strings.HasPrefix(err.Error(), s) }) {
		return outcomeRefused
	}
	return outcomeUnknown
}

// unexpectedError reports whether an error is a reply that no failure of a node explains.
func unexpectedError(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply) && outcomeOf(err) == outcomeUnknown && !strings.HasPrefix(err.Error(), noQuorum+" ")
}

// attempts counts the attempts that a cluster client makes to execute one command.
type attempts struct {
	command                string        // go-redis sends others with the same context
	began                  time.Time     // of the test
	last                   time.Duration // when the last attempt was sent
	done, refused, unknown int
	moved                  int // of the refused ones: redirects
	noReply                int // attempts without a reply
	log                    []string
}

// defaultRedirects is how many attempts go-redis adds by default.
const defaultRedirects = 3

// redirectedTooOften reports whether a client with default settings would have given up. Two attempts without a reply
// count at most: when a node dies, a client loses the one that is under way and the next one.
func (a *attempts) redirectedTooOften() bool { return a.moved+min(a.noReply, 2) > defaultRedirects }

// attemptsKey is the key of the *attempts in a context.
type attemptsKey struct{}

// countingHook counts attempts. A cluster client sends each attempt through the client of one node, which has this
// hook.
type countingHook struct{ addr string }

func (countingHook) DialHook(next redis.DialHook) redis.DialHook { return next }

func (countingHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (h countingHook) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		a, _ := ctx.Value(attemptsKey{}).(*attempts)
		if a == nil || a.command != cmd.Name() {
			return next(ctx, cmd)
		}
		a.last = time.Since(a.began)
		err := next(ctx, cmd)
		a.log = append(a.log, fmt.Sprintf("%v at %s: %v", a.last.Round(time.Millisecond), h.addr, err))
		var reply redis.Error
		switch {
		case errors.As(err, &reply) && strings.HasPrefix(err.Error(), "MOVED "):
			a.moved++
		case err != nil && !errors.As(err, &reply):
			a.noReply++
		}
		switch outcomeOf(err) {
		case outcomeDone:
			a.done++
		case outcomeRefused:
			a.refused++
		case outcomeUnknown:
			a.unknown++
		}
		return err
	}
}

// countingClient returns a cluster client that counts the attempts of each command. It gives up soon on a node that
// hangs. With longRetries it waits, and tries more often: a client that sends one command at a time does not notice
// that a node was killed, and its attempts fail until the node runs again.
func (c *testCluster) countingClient() *redis.ClusterClient {
	return c.client(func(o *redis.ClusterOptions) {
		timeout := time.Second
		if !c.longRetries || c.freshMaps {
			fastFailover(o)
		}
		if c.longRetries {
			timeout, o.MaxRedirects = replyTimeout, 10*defaultRedirects
		}
		o.ReadTimeout, o.WriteTimeout, o.DialTimeout = timeout, timeout, timeout
		o.MaintNotificationsConfig = &maintnotifications.Config{Mode: maintnotifications.ModeDisabled}
		o.NewClient = func(n *redis.Options) *redis.Client {
			rdb := redis.NewClient(n)
			rdb.AddHook(countingHook{n.Addr})
			return rdb
		}
	})
}
