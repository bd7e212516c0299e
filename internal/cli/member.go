package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/overview"
)

const memberAddHelp = `Usage: rldb member add NEW [HOST[:PORT]] [--merge] [--yes] [--wait DURATION]

Makes the node at the address NEW a member, and waits until it has its slots and
their data. NEW must run with --cluster and the cluster's settings.

  --merge   allow that NEW has keys; they are merged into the cluster
` + memberHelp

const memberRemoveHelp = `Usage: rldb member remove MEMBER [HOST[:PORT]] [--yes] [--wait DURATION]

Removes a member, and waits until the others have its slots and their data.
MEMBER is its address, or the beginning of its ID. A member that runs hands over
its data. One that is down is given up, and the others copy what they have.
` + memberHelp

const memberReplaceHelp = `Usage: rldb member replace MEMBER NEW [HOST[:PORT]] [--yes] [--wait DURATION]

Adds the empty node at the address NEW, and then removes MEMBER, as "rldb member
add" and "rldb member remove" do. NEW may run at the address of a dead MEMBER.
` + memberHelp

const memberRecoverHelp = `Usage: rldb member recover [HOST[:PORT]] [--yes] [--wait DURATION]

Lets a cluster go on that has lost the majority of its members for good. It asks
the survivor at HOST:PORT what may be lost, shows that, and after a confirmation
gives up all members that no survivor hears.
` + memberHelp

const memberHelp = `
A step that may lose data or copies needs a confirmation on a terminal, or --yes.

  --yes             confirm all such steps
  --wait DURATION   stop waiting after this time (default: no limit)

Exit status: 0 if the change is complete, 1 if it was refused or is not complete,
2 if the command line is wrong. A change that has begun goes on without this
command, and running it again waits for its end.
` + clientHelp

func memberAdd(src conf.Sources, stdout, stderr io.Writer) int {
	c := newChange("member add", memberAddHelp, stdout, stderr)
	merge := c.flags.Bool("merge", false, "")
	return c.run(src, 1, func() error {
		node, err := c.newcomer(c.args[0])
		if err == nil && *merge && c.member(node.ID) == nil {
			err = c.confirm("The keys of %s are merged into the cluster. They may replace values, and bring back deleted keys.", node.Address)
		}
		if err != nil {
			return err
		}
		return c.add(node, *merge)
	})
}

func memberRemove(src conf.Sources, stdout, stderr io.Writer) int {
	c := newChange("member remove", memberRemoveHelp, stdout, stderr)
	return c.run(src, 1, func() error {
		m, err := c.find(c.args[0])
		if err == nil {
			err = c.confirmRemoval(m, 0)
		}
		if err != nil {
			return err
		}
		return c.remove(m)
	})
}

func memberReplace(src conf.Sources, stdout, stderr io.Writer) int {
	c := newChange("member replace", memberReplaceHelp, stdout, stderr)
	return c.run(src, 2, c.replace)
}

func memberRecover(src conf.Sources, stdout, stderr io.Writer) int {
	c := newChange("member recover", memberRecoverHelp, stdout, stderr)
	return c.run(src, 0, c.recover)
}

// member returns the member with an ID in the latest state, or nil.
func (c *change) member(id string) *overview.Member {
	if i := slices.IndexFunc(c.state.Members, func(m overview.Member) bool { return m.ID == id }); i >= 0 {
		return &c.state.Members[i]
	}
	return nil
}

// shortestID is the number of characters that the beginning of an ID must have. It is more than a port has.
const shortestID = 6

// find returns the member that an argument names. Of a dead member and its successor at one address, it is the dead one.
func (c *change) find(name string) (*overview.Member, error) {
	addr := c.target.address(name)
	found := slices.DeleteFunc(slices.Clone(c.state.Members), func(m overview.Member) bool {
		return m.Address != addr && c.client.Route(&m) != addr && !(len(name) >= shortestID && strings.HasPrefix(m.ID, name))
	})
	if len(found) == 2 && found[0].Address == found[1].Address {
		found = slices.DeleteFunc(found, func(m overview.Member) bool { return m.Error == "" })
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("%s names %s; rldb status shows their addresses and IDs", quoted(name), counted(len(found), "member"))
	}
	return &found[0], nil
}

// newcomer returns the ID and the complete address of the node that an argument names.
func (c *change) newcomer(name string) (*overview.Member, error) {
	node := &overview.Member{Address: c.target.address(name)}
	reply, err := c.do(node.Address, "INFO", "cluster")
	if err != nil {
		return nil, err
	}
	if !strings.Contains(fmt.Sprint(reply), "cluster_enabled:1") {
		return nil, fmt.Errorf("%s is a standalone node; start it with --cluster", node.Address)
	}
	reply, err = c.do(node.Address, "CLUSTER", "MYID")
	node.ID = fmt.Sprint(reply)
	if err == nil && len(c.state.Members) == 1 && c.member(node.ID) != nil {
		err = fmt.Errorf("%s is the new node itself; also name a member of the cluster that it shall join", c.options.Addr)
	}
	return node, err
}

// another returns a member that runs and stays, other than the one with an ID.
func (c *change) another(id string) (*overview.Member, error) {
	for _, m := range c.state.Members {
		if m.ID != id && m.Health == overview.Up && m.Role != "leaving" && m.Role != "joining" {
			return &m, nil
		}
	}
	return nil, errors.New("no other member is up")
}

// add makes a node join, unless it is a member already, and waits until it has its slots.
func (c *change) add(node *overview.Member, merge bool) error {
	var join func() error
	if merge || c.member(node.ID) == nil { // only the reply to JOIN says whether a merge has ended
		via, err := c.another(node.ID)
		if err != nil {
			return err
		}
		command := []any{"CLUSTER", "JOIN", via.Address}
		if merge {
			command = append(command, "FORCE")
		}
		join = func() error {
			for {
				err := c.request(node.Address, command...)
				if err == nil || !strings.Contains(err.Error(), "still merging") || !pause(c.ctx, pollTime) {
					return err
				}
			}
		}
	}
	c.say("Adding %s (%s).", node.Address, shortID(node.ID))
	err := c.await(join, func() (string, error) {
		switch m := c.member(node.ID); {
		case m == nil:
			return "", fmt.Errorf("the members do not know %s", node.Address)
		case m.Error != "":
			return "", fmt.Errorf("%s is %s: %s", m.Address, m.Health, m.Error)
		case m.Slots == 0 || m.Role != "" && m.Role != "active" || m.Lag == nil || m.Lag.CatchingUp:
			return "waiting until it has its slots", nil
		}
		return "", nil
	})
	switch {
	case err == nil:
		c.say("%s is a member, and the primary of %d slots.", node.Address, c.member(node.ID).Slots)
	case strings.Contains(err.Error(), "this node holds keys"):
		err = fmt.Errorf("%s holds keys; empty it, or merge them in with rldb member add --merge", node.Address)
	}
	return err
}

// confirmRemoval asks before a removal that may lose data or copies. added is the number of nodes that join first.
func (c *change) confirmRemoval(m *overview.Member, added int) error {
	var risks []string
	if m.Health == overview.Down {
		risks = append(risks, m.Address+" is down, and is given up for good. Writes that no running member has are lost.")
	}
	left := added
	for _, other := range c.state.Members {
		if other.ID != m.ID && other.Role != "leaving" {
			left++
			if other.Health == overview.Down {
				risks = append(risks, other.Address+" stays a member, but is down, so some keys have fewer copies.")
			}
		}
	}
	switch {
	case m.Health == overview.Unreachable:
		return fmt.Errorf("%s gives no state (%s), but the members do not report it as down", m.Address, m.Error)
	case left == 0:
		return fmt.Errorf("%s is the only member that stays", m.Address)
	case left < max(c.state.R, c.state.W):
		risks = append(risks, fmt.Sprintf("With %s left, commands fail, because R is %d and W is %d.", counted(left, "member"), c.state.R, c.state.W))
	case left < c.state.N:
		risks = append(risks, fmt.Sprintf("Each key will have %d copies instead of %d.", left, c.state.N))
	}
	if len(risks) == 0 {
		return nil
	}
	return c.confirm("%s", strings.Join(risks, " "))
}

// remove makes a member leave, or the others forget it if it is down, and waits until it is gone.
func (c *change) remove(m *overview.Member) error {
	addr, command := c.client.Route(m), []any{"CLUSTER", "LEAVE"}
	if m.Health == overview.Down {
		via, err := c.another(m.ID)
		if err != nil {
			return err
		}
		addr, command = c.client.Route(via), []any{"CLUSTER", "FORGET", m.ID}
	}
	c.say("Removing %s (%s).", m.Address, shortID(m.ID))
	send := func() error {
		err := c.request(addr, command...)
		// The first reply says that the node goes on leaving after a minute, and the second that it is gone already.
		if err != nil && (strings.Contains(err.Error(), "leaves once that is done") || strings.Contains(err.Error(), "Unknown node")) {
			return nil
		}
		return err
	}
	err := c.await(send, func() (string, error) {
		switch now := c.member(m.ID); {
		case now == nil:
			return "", nil
		case now.Error != "" && m.Health != overview.Down:
			return "", fmt.Errorf("%s is %s: %s", now.Address, now.Health, now.Error)
		}
		return "waiting until the others have its data", nil
	})
	if err == nil {
		c.say("Member %s is removed. The cluster has %s.", shortID(m.ID), counted(len(c.state.Members), "member"))
	}
	return err
}

// replace adds the new node first, so that keys never have fewer copies than before.
func (c *change) replace() error {
	old, err := c.find(c.args[0])
	if err != nil {
		return err
	}
	node, err := c.newcomer(c.args[1])
	if err != nil {
		return err
	}
	if old.ID == node.ID {
		return fmt.Errorf("both arguments name member %s; if it has taken a dead member's place by itself, nothing is left to do", shortID(old.ID))
	}
	added := 0
	if c.member(node.ID) == nil {
		added = 1
	}
	if err := c.confirmRemoval(old, added); err != nil {
		return err
	}
	if err := c.add(node, false); err != nil {
		return err
	}
	now := c.member(old.ID)
	if now == nil {
		c.say("It has taken the place of member %s.", shortID(old.ID))
		return nil
	}
	if old.Health != overview.Down { // else the confirmation covers the worst case
		err = c.confirmRemoval(now, 0)
	}
	if err != nil {
		return err
	}
	return c.remove(now)
}

// recovery is the reply to CLUSTER RECOVER. Members are given as "ID ADDRESS".
type recovery struct {
	survivors, givenUp []string
	loss               string
}

func (c *change) askRecovery(more ...any) (recovery, error) {
	reply, err := c.do(c.options.Addr, append([]any{"CLUSTER", "RECOVER"}, more...)...)
	fields := overview.Map(reply)
	return recovery{overview.Strings(fields["survivors"]), overview.Strings(fields["given-up"]), fmt.Sprint(fields["loss"])}, err
}

func (c *change) recover() error {
	plan, err := c.askRecovery()
	if err != nil {
		return err
	}
	for _, m := range plan.survivors {
		c.say("survives: %s", m)
	}
	for _, m := range plan.givenUp {
		c.say("given up: %s", m)
	}
	if err := c.confirm("%s The members to give up must be stopped.", plan.loss); err != nil {
		return err
	}
	again, err := c.askRecovery()
	if err != nil || !slices.Equal(again.givenUp, plan.givenUp) {
		return cmp.Or(err, errors.New("other members answer by now, so nothing was changed; run the command again"))
	}
	done, err := c.askRecovery("FORCE")
	if err != nil {
		return err
	}
	err = c.await(nil, func() (string, error) {
		for _, m := range done.givenUp {
			if id, _, _ := strings.Cut(m, " "); c.member(id) != nil {
				return "waiting until the survivors have all slots", nil
			}
		}
		return "", nil
	})
	if err == nil {
		c.say("The cluster goes on with %s. Start the replacements with empty directories, and add them.", counted(len(c.state.Members), "member"))
		if c.state.SlotsFailing > 0 {
			c.say("Until then commands fail on %d slots.", c.state.SlotsFailing)
		}
	}
	return err
}
