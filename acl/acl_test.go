package acl

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"pgregory.net/rapid"
)

var commands = []Command{
	{"get", []string{"read", "string"}}, {"set", []string{"write", "string"}}, {"select", []string{"connection"}},
	{"publish", []string{"pubsub"}}, {"config", nil}, {"config|get", []string{"admin"}}, {"config|set", []string{"admin"}},
}

var catalog = NewCatalog(commands)

func mustEdit(t testing.TB, rules string) *User {
	t.Helper()
	u, err := catalog.Edit("u", nil, strings.Fields(rules), false)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// request parses a command's name followed by words: r:key, w:key, rw:key, c:channel, p:pattern, or a first argument.
func request(text string) *Request {
	all := strings.Fields(text)
	r := &Request{Command: catalog.byName[all[0]][0]}
	for _, word := range all[1:] {
		switch kind, name, _ := strings.Cut(word, ":"); kind {
		case "r", "w", "rw", "":
			r.Keys = append(r.Keys, Key{[]byte(name), map[string]Access{"r": Read, "w": Write, "rw": Read | Write}[kind]})
		case "c", "p":
			r.Channels, r.Patterns = append(r.Channels, []byte(name)), kind == "p"
		default:
			r.FirstArg = []byte(word)
		}
	}
	return r
}

func TestCheck(t *testing.T) {
	for _, tt := range []struct {
		rules, request string
		want           Reason
	}{
		{"", "get", DeniedCommand},
		{"+get", "get r:a", DeniedKey},
		{"+get ~a*", "get r:ab", Allowed},
		{"+get ~a*", "get r:ab r:b", DeniedKey},
		{"+@string -set ~*", "set w:a", DeniedCommand},
		{"-set +@string ~*", "set w:a", Allowed},
		{"+@all %R~a", "set w:a", DeniedKey},
		{"+@all %W~a", "set w:a", Allowed},
		{"+@all %W~a", "set rw:a", DeniedKey},
		{"+@all %W~a", "get :a", Allowed},
		{"+@all %W~a %R~a", "set rw:a", Allowed},
		{"+@all %W~a* %R~a", "set rw:a", DeniedKey},
		{"+config -config|set", "config|get", Allowed},
		{"+config -config|set", "config|set", DeniedCommand},
		{"+select|0", "select 0", Allowed},
		{"+select|0", "select 1", DeniedCommand},
		{"+select|0 -select", "select 0", DeniedCommand},
		{"+publish &n*", "publish c:news", Allowed},
		{"+publish &n*", "publish c:other", DeniedChannel},
		{"+publish &n*", "publish p:n*", Allowed},
		{"+publish &n*", "publish p:ne*", DeniedChannel},
		{"+get ~a (+set ~b)", "set w:b", Allowed},
		{"+get ~a (+set ~b)", "set w:a", DeniedKey},
		{"+get ~a (+get ~b)", "get r:a r:b", DeniedKey},
		{"+get ~a (+set ~b) clearselectors", "set w:b", DeniedCommand},
		{"+@all ~* reset", "get", DeniedCommand},
	} {
		if got, _ := mustEdit(t, tt.rules).Check(request(tt.request)); got != tt.want {
			t.Errorf("%q, %q: denied %q, want %q", tt.rules, tt.request, got, tt.want)
		}
	}
}

func TestAccepts(t *testing.T) {
	for rules, want := range map[string]bool{
		"on >a >b": true, "on >b": false, "off >a": false, "on nopass": true, "on nopass >b": false, "on >a <a": false,
		"on >a resetpass": false, "on #" + hashOf([]byte("a")): true, "on": false,
	} {
		if got := mustEdit(t, rules).Accepts([]byte("a")); got != want {
			t.Errorf("%q: %v", rules, got)
		}
	}
}

// TestSetIsWhole checks that a wrong rule leaves the user as it was.
func TestSetIsWhole(t *testing.T) {
	x := NewUsers(catalog, nil)
	x.Set("u", []string{"on", "+get", "~a"}, false)
	before := x.Get("u").User().String()
	for _, wrong := range []string{"+nosuch", "+@nosuch", "%X~a", "%~a", "<none", "#abc", "(+get", "(on)", "+config|nosuch", "~a b", "-get|x"} {
		if _, err := x.Set("u", []string{"+set", "%R~b", wrong}, false); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
		u := x.Get("u").User()
		if reason, _ := u.Check(request("set")); u.String() != before || reason == Allowed {
			t.Errorf("after %q: %s", wrong, u)
		}
	}
}

var someRules = []string{"on", "off", ">a", ">b", "nopass", "resetpass", "reset", "+get", "-get", "+@string", "-@write", "+@all",
	"-@all", "+config", "-config|set", "+config|get", "-@admin", "+select|0", "+select|1", "-select", "+publish", "~a", "%R~b*",
	"%W~b*", "%R~*", "%W~*", "~*", "resetkeys", "&a", "&*", "resetchannels", "(+set ~b)", "(+publish &b)", "clearselectors"}

// TestTextKeepsRights checks that a user who is written to a file and read again has the same rights.
func TestTextKeepsRights(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		u, _ := catalog.Edit("u", nil, nil, rapid.Bool().Draw(t, "channels"))
		for _, rule := range rapid.SliceOf(rapid.SampledFrom(someRules)).Draw(t, "rules") {
			if next, err := catalog.Edit("u", u, []string{rule}, false); err == nil {
				u = next
			}
		}
		read, err := catalog.ParseFile("f", FormatFile([]*User{u}), rapid.Bool().Draw(t, "channels of the reader"))
		if err != nil || len(read) != 1 || read[0].String() != u.String() {
			t.Fatalf("%s is read as %v, %v", u, read, err)
		}
		for _, c := range commands {
			for _, args := range []string{"", "0", "1", "r:a", "w:b", "rw:b", "r:c", "c:a", "c:b", "p:*"} {
				want, _ := u.Check(request(c.Name + " " + args))
				if got, _ := read[0].Check(request(c.Name + " " + args)); got != want {
					t.Fatalf("%s: %s %s is denied %q, before %q", u, c.Name, args, got, want)
				}
			}
		}
	})
}

func TestParseFile(t *testing.T) {
	const file = "# users\n\nuser a on >pw +get\n  user\tb off (+set ~k)"
	wide := []byte{0xff, 0xfe}
	for _, c := range utf16.Encode([]rune(file)) {
		wide = append(wide, byte(c), byte(c>>8))
	}
	for _, data := range []string{file, "\ufeff" + file, strings.ReplaceAll(file, "\n", "\r\n"), string(wide)} {
		all, err := catalog.ParseFile("f", []byte(data), false)
		if err != nil || len(all) != 2 || !all[0].Accepts([]byte("pw")) || len(all[1].Selectors) != 2 {
			t.Errorf("%q: %v, %v", data, all, err)
		}
	}
	for data, want := range map[string]string{
		"user a\nuser a": "f:2: Duplicate user 'a' found",
		"\nusers a":      "f:2: a line should start with the word user, followed by a name",
		"user a +nosuch": "f:1: Error in applying operation '+nosuch': Unknown command or category name in ACL",
		"user a secret\nuser ": "f:1: word 3 is not a valid rule: Syntax error. f:2: a line should start with the word user, " +
			"followed by a name",
	} {
		if _, err := catalog.ParseFile("f", []byte(data), false); fmt.Sprint(err) != want {
			t.Errorf("%q: %v, want %s", data, err, want)
		}
	}
}

// TestMergeConverges checks that nodes have the same users after they have merged all changes, in any order.
func TestMergeConverges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var nodes []*Users
		for range 3 {
			nodes = append(nodes, NewUsers(catalog, func() int64 { return rapid.Int64Range(1, 4).Draw(t, "time") }))
		}
		all := []Changes{nil}
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			x, name := nodes[rapid.IntRange(0, 2).Draw(t, "node")], rapid.SampledFrom([]string{"a", "b", Default}).Draw(t, "name")
			var changes Changes
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0:
				_, changes, _ = x.Delete([]string{name})
			case 1:
				x.Merge(rapid.SampledFrom(all).Draw(t, "merged"))
			default:
				changes, _ = x.Set(name, []string{rapid.SampledFrom(someRules).Draw(t, "rule")}, false)
			}
			all = append(all, changes)
		}
		for _, x := range nodes {
			for _, changes := range rapid.Permutation(all).Draw(t, "order") {
				if _, err := x.Merge(changes); err != nil {
					t.Fatal(err)
				}
			}
			if got, want := FormatFile(x.All()), FormatFile(nodes[0].All()); string(got) != string(want) {
				t.Fatalf("one node has\n%sanother\n%s", got, want)
			}
		}
	})
}

func TestLog(t *testing.T) {
	var l Log
	at := time.Unix(0, 0)
	for _, object := range []string{"a", "b", "c", "b", "d"} {
		l.Add(Denial{Object: object, At: at}, 3)
	}
	l.Add(Denial{Object: "d", At: at.Add(2 * groupTime)}, 3)
	var got []string
	for _, d := range l.Last(10) {
		got = append(got, fmt.Sprint(d.Object, d.Count))
	}
	if want := []string{"d1", "d1", "b2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// FuzzParseFile checks that the users of any file can be written and read again.
func FuzzParseFile(f *testing.F) {
	f.Add("user a on >x ~k %R~* &c +@all -config|set (+select|0 ~b)\n#\nuser b")
	f.Fuzz(func(t *testing.T, data string) {
		all, _ := catalog.ParseFile("f", []byte(data), false)
		text := FormatFile(all)
		if again, err := catalog.ParseFile("f", text, true); err != nil || string(FormatFile(again)) != string(text) {
			t.Errorf("%q is read as %v, %v", text, again, err)
		}
	})
}

// FuzzMerge checks that what a node takes can be passed on, and that the default user stays.
func FuzzMerge(f *testing.F) {
	f.Add("5 user a on +get\n6 deleted a\n7 deleted default\n-1 user b\n")
	f.Fuzz(func(t *testing.T, changes string) {
		x, y := NewUsers(catalog, nil), NewUsers(catalog, nil)
		news, _ := x.Merge(Changes(changes))
		if _, err := y.Merge(news); err != nil || string(x.Shared()) != string(y.Shared()) || x.Default.User() == nil {
			t.Errorf("%q and %q, %v", x.Shared(), y.Shared(), err)
		}
	})
}
