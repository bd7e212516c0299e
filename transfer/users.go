package transfer

import (
	"cmp"
	"context"
	"fmt"
	"strings"
)

// usersInfo is the name under which an RDB file has the lines of ACL LIST. Other readers of the file ignore it.
const usersInfo = "rldb-users"

func usersIn(info map[string]string) []string {
	if info[usersInfo] == "" {
		return nil
	}
	return strings.Split(info[usersInfo], "\n")
}

// ask sends a command that may be repeated to the node that was named.
func (s *Server) ask(ctx context.Context, args ...any) (reply any, _ error) {
	err := s.retry(ctx, func() (err error) {
		reply, err = s.client(s.options.Addr, 0).Do(ctx, args...).Result()
		return err
	})
	return reply, err
}

// users returns the lines of ACL LIST.
func (s *Server) users(ctx context.Context) (lines []string, _ error) {
	reply, err := s.ask(ctx, "ACL", "LIST")
	for _, line := range as[[]any](reply) {
		lines = append(lines, as[string](line))
	}
	return lines, err
}

// usersToSave returns the value of usersInfo. If the server refuses to list its users, the keys are still worth saving.
func (s *Server) usersToSave(ctx context.Context, r *Report) (string, error) {
	lines, err := s.users(ctx)
	if err != nil && !general(err) {
		r.warn("the back-up has no users, because ACL LIST has failed: %.200q", err)
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("cannot read the users: %w", err)
	}
	return strings.Join(lines, "\n"), nil
}

// splitUser splits a line of ACL LIST. ACL SETUSER joins the words of a selector again.
func splitUser(line string) (name string, rules []string) {
	words := strings.Split(strings.TrimPrefix(line, "user "), " ")
	return words[0], words[1:]
}

// sameUser compares two lines of ACL LIST. It ignores a flag without effect that the rule reset sets.
func sameUser(a, b string) bool {
	const flag = " sanitize-payload "
	return strings.Replace(a, flag, " ", 1) == strings.Replace(b, flag, " ", 1)
}

// LoadUsers creates the users that a server lacks. lines are as in Contents. With replace it also changes the users that
// differ, except those with which this client and the nodes log in. It deletes none.
func LoadUsers(ctx context.Context, to *Server, r *Report, lines []string, replace bool) error {
	if len(lines) == 0 || len(lines) == 1 && strings.HasPrefix(lines[0], "user default ") && !replace {
		return nil // every server has that user
	}
	present, err := to.users(ctx)
	var needed map[string]string
	if err == nil && replace {
		needed, err = to.neededUsers(ctx)
	}
	if general(err) {
		return err
	}
	if err != nil {
		r.Finding(fmt.Sprintf("the users were not restored; --users none leaves them out: %.200q", err))
		return nil
	}
	byName := map[string]string{}
	for _, line := range present {
		name, _ := splitUser(line)
		byName[name] = line
	}
	for _, line := range lines {
		name, _ := splitUser(line)
		switch current, exists := byName[name]; {
		case sameUser(current, line):
		case !exists:
			err = to.setUser(ctx, r, line, false)
		case !replace:
			r.warn("user %q differs from the back-up, and stays as it is; see --users replace", name)
		case needed[name] != "":
			r.warn("user %q differs from the back-up, and stays as it is, because %s with it", name, needed[name])
		default:
			err = to.setUser(ctx, r, line, true)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// neededUsers returns the users whose change could lock somebody out, each with the reason.
func (s *Server) neededUsers(ctx context.Context) (map[string]string, error) {
	replies, err := s.everywhere(ctx, 0, "CONFIG", "GET", "masteruser")
	needed := map[string]string{}
	for _, reply := range replies {
		needed[cmp.Or(as[string](item(reply, 1)), "default")] = "the nodes log in"
	}
	needed[cmp.Or(s.options.Username, "default")] = "this command logs in"
	return needed, err
}

// setUser creates or replaces the user of a line. A cluster passes the change on to all members.
func (s *Server) setUser(ctx context.Context, r *Report, line string, exists bool) error {
	name, rules := splitUser(line)
	args, verb := []any{"ACL", "SETUSER", name}, "created"
	if exists {
		args, verb = append(args, "reset"), "replaced"
	}
	for _, rule := range rules {
		args = append(args, rule)
	}
	_, err := s.ask(ctx, args...)
	switch {
	case general(err):
		return fmt.Errorf("cannot restore the user %q: %w", name, err)
	case err != nil:
		r.Finding(fmt.Sprintf("user %q was not restored: %.200q", name, err))
	default:
		r.say("user %q was %s", name, verb)
	}
	return nil
}
