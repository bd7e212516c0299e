package conf

import (
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// disk is files by their absolute names.
type disk map[string]string

func (d disk) read(name string) ([]byte, error) {
	text, ok := d[name]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return []byte(text), nil
}

func (d disk) glob(pattern string) ([]string, error) {
	_, err := filepath.Match(pattern, "")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d)), func(name string) bool {
		matches, _ := filepath.Match(pattern, name)
		return !matches
	}), err
}

// sources has /srv as the working directory.
func (d disk) sources(args ...string) Sources {
	return Sources{Args: args, Dir: "/srv", ReadFile: d.read, Glob: d.glob}
}

// redisSources has a redis.conf as the first argument.
func redisSources(text string, args ...string) Sources {
	return disk{"/srv/r.conf": text}.sources(append([]string{"r.conf"}, args...)...)
}

// values are texts by key.
type values map[string]string

func (want values) check(t *testing.T, what any, c *Config) {
	t.Helper()
	got := texts(c)
	for key, text := range want {
		if shown, ok := got[key]; !ok || shown != text {
			t.Errorf("%q: %s is %q, want %q", what, key, shown, text)
		}
	}
}

func TestRedisConfApplies(t *testing.T) {
	for text, want := range map[string]values{
		"":                                      {"bind": "* -::*", "engine": "bitcask"},
		"  # it's\r\nPORT\t7\r\n\r\nport 8":     {"port": "8"},
		"# old Mac\rport 7\r":                   {"port": "7"},
		"\ufeffport 7":                          {"port": "7"},
		"\xff\xfe" + utf16le("port 7\r\n"):      {"port": "7"},
		"# caf\xe9\nrequirepass \"a \\xff\"":    {"requirepass": "a \xff"},
		"maxmemory 2GB":                         {"maxmemory": "2147483648"},
		"bind 10.0.0.1\nbind ::1 -10.0.0.2":     {"bind": "::1 -10.0.0.2"},
		"port 0\nunixsocket /s":                 {"bind": ""},
		"loglevel warning":                      {"log-level": "warn", "loglevel": "warning"},
		"loglevel VERBOSE":                      {"log-level": "info", "loglevel": "verbose"},
		"log-format legacy\nprimaryauth x":      {"log-format": "text", "masterauth": "x"},
		"engine lsm\njoin a:1 b:2\ncluster yes": {"engine": "lsm", "join": "a:1 b:2"},
		"logfile l\ndir a\ndir b\naclfile /u":   {"dir": "/srv/a/b", "logfile": "/srv/a/b/l", "aclfile": "/u", "pidfile": ""},
		"client-output-buffer-limit normal 1 2 3\nclient-output-buffer-limit pubsub 1kb 5 6": {
			"client-output-buffer-limit": "normal 1 2 3 slave 268435456 67108864 60 pubsub 1024 5 6"},
		"cluster-announce-port 7\ncluster-announce-ip 10.0.0.1\ncluster-announce-bus-port 8\ncluster-port 9": {
			"advertise": "10.0.0.1:7", "cluster-announce-bus-port": "8", "peer-port": "9"},
		"daemonize yes\nreplicaof a 1\ndatabases 99\ndaemonize no\nslaveof NO ONE\ndatabases 1": {"databases": "16"},
		"cluster-enabled yes\nmin-replicas-to-write 1":                                          {"w": "2"},
	} {
		want.check(t, text, load(t, redisSources(text)))
	}
}

func TestRedisConfFaults(t *testing.T) {
	for text, want := range map[string]string{
		"\n# x\nprot 1":                        `r.conf:3: "prot": there is no such directive`,
		"requirepass=hush":                     `r.conf:1: "requirepass…": there is no such directive; a space must`,
		"search.timeout 5":                     `r.conf:1: "search.timeout": there is no such directive; if it is of a module`,
		`requirepass "hush`:                    `r.conf:1: a quote is not closed`,
		"requirepass hush hush":                `r.conf:1: requirepass: takes one value: put it in quotes`,
		"port 1 # why":                         `r.conf:1: port: takes one value: a comment needs`,
		"bind":                                 `r.conf:1: bind: needs a value`,
		"port x\nport 1":                       `r.conf:1: port "x": argument couldn't be parsed`,
		"port 0":                               `r.conf:1: port: there is nothing to listen on`,
		"save 60":                              `r.conf:1: save "60": argument must be pairs`,
		"save 0 1":                             `r.conf:1: save "0 1": argument must be pairs`,
		"appendonly maybe":                     `r.conf:1: appendonly "maybe": argument must be 'yes' or 'no'`,
		"databases 17":                         `r.conf:1: databases "17": not supported`,
		"daemonize yes":                        `r.conf:1: daemonize "yes": not supported`,
		"replicaof db1 6379":                   `r.conf:1: replicaof "db1": not supported`,
		"loadmodule /m.so a b":                 `r.conf:1: loadmodule "/m.so": not supported`,
		"min-slaves-to-write 1":                `r.conf:1: min-slaves-to-write "1": not supported`,
		"tls-key-file-pass hush":               `r.conf:1: tls-key-file-pass: not supported`,
		"tls-protocols TLSv1.3":                `r.conf:1: tls-protocols "TLSv1.3": not supported`,
		"rename-command KEYS hush":             `r.conf:1: rename-command "KEYS": not supported`,
		"rename-command KEYS":                  `r.conf:1: rename-command "KEYS": takes a command and ""`,
		"user a >hush\nuser a on":              `r.conf:2: user "a": is given twice, first as r.conf:1: user`,
		"user a >hush\naclfile f":              `r.conf:1: user "a": users cannot be both here and in aclfile`,
		"include nope":                         `r.conf:1: include "nope": open /srv/nope: file does not exist`,
		"include *.conf":                       `r.conf:1: include "*.conf": /srv/r.conf includes itself`,
		"include [":                            `r.conf:1: include "[": syntax error in pattern`,
		"cluster-announce-ip a:1":              `r.conf:1: cluster-announce-ip "a:1": argument must not have a port`,
		"engine memory\nsave 60 1":             `r.conf:2: save "60 1": the memory engine keeps nothing`,
		"engine memory\nappendonly yes":        `r.conf:2: appendonly "yes": the memory engine keeps nothing`,
		"cluster yes\nmin-replicas-to-write 2": `r.conf:2: min-replicas-to-write "2": not supported`,
		"cluster yes\ntls-replication yes":     `r.conf:2: tls-replication "yes": not supported`,
		strings.Repeat("\n", maxFile+1):        `r.conf:1: the file is larger than 1mb`,
	} {
		got := faults(t, redisSources(text))
		if len(got) != 1 || !strings.HasPrefix(got[0], want) || strings.Contains(got[0], "hush") {
			t.Errorf("%.40q: %q, want %q", text, got, want)
		}
	}
}

// The data is never less durable than save and appendonly ask for, and each surprise has a note.
func TestDurability(t *testing.T) {
	for _, tt := range []struct {
		text, engine, fsync string
		notes               int
	}{
		{"appendonly no", "bitcask", "everysec", 0},
		{`save ""`, "bitcask", "everysec", 0},
		{"save ''\nappendonly no", "memory", "everysec", 1},
		{"save 1 1\nsave ''\nappendonly NO", "memory", "everysec", 1},
		{"save ''\nsave 1 1\nappendonly no", "bitcask", "everysec", 0},
		{"save ''\nappendonly no\nappendonly yes\nappendfsync always", "bitcask", "always", 0},
		{"save ''\nappendonly no\nengine lsm", "lsm", "everysec", 0},
		{"save 1 1\nappendfsync no", "bitcask", "everysec", 1},
		{"save ''\nappendfsync no", "bitcask", "no", 0},
	} {
		if c := load(t, redisSources(tt.text)); c.Engine != tt.engine || c.Fsync != tt.fsync || len(c.Notes) != tt.notes {
			t.Errorf("%q: %s, %s, notes %q", tt.text, c.Engine, c.Fsync, c.Notes)
		}
	}
}

func TestIgnoredAreListedOnce(t *testing.T) {
	c := load(t, redisSources("rdbchecksum no\nhz 10\nsave 9 1\nsave 1 9\nappendonly yes\nrdbchecksum yes", "--daemonize", "no"))
	if want := []string{"rdbchecksum", "daemonize", "save"}; !slices.Equal(c.Ignored, want) {
		t.Errorf("%q, want %q", c.Ignored, want)
	}
}

func TestInclude(t *testing.T) {
	d := disk{
		"/srv/r.conf":   "port 1\ntimeout 1\ndir /d\ninclude *.conf\ninclude none/*\ntimeout 4",
		"/d/a.conf":     "port 2\nmaxclients 2\ntimeout 2",
		"/d/b.conf":     "port 3",
		"/d/.swap.conf": "nonsense",
		"/dev/stdin":    "port 5\ntimeout 5",
	}
	values{"port": "3", "maxclients": "2", "timeout": "4"}.check(t, "file", load(t, d.sources("r.conf")))
	values{"port": "6", "timeout": "5"}.check(t, "input", load(t, d.sources("r.conf", "--port", "6", "-")))
	d["/d/b.conf"] = "\nport x"
	if got := faults(t, d.sources("r.conf")); len(got) != 1 || !strings.HasPrefix(got[0], `/d/b.conf:2: port "x"`) {
		t.Errorf("%q", got)
	}
}

func TestRedisArguments(t *testing.T) {
	for _, tt := range []struct {
		args []string
		want values
	}{
		{[]string{"--save", "", "--appendonly", "no", "--requirepass x"},
			values{"engine": "memory", "requirepass": "x", "bind": "127.0.0.1"}},
		{[]string{"redis-server", "--save", "60", "1", "--loglevel", "warning"},
			values{"engine": "bitcask", "log-level": "warn", "bind": "* -::*"}},
		{[]string{"/usr/bin/valkey-server", "--port", "1", "--PORT", "2"}, values{"port": "2"}},
		{[]string{"--save", "--appendonly no"}, values{"engine": "memory"}},
		{[]string{"--appendonly ", "no", "--save", `""`}, values{"engine": "memory"}},
		{[]string{"--save 9 1", "--save", "60 1", "--hz", "20"}, values{"save": "", "hz": "10"}},
		{[]string{`--requirepass "a b=c"`}, values{"requirepass": "a b=c"}},
		{[]string{"--requirepass", `"a b`}, values{"requirepass": `"a b`}},
		{[]string{"--requirepass=a b"}, values{"requirepass": "a b"}},
		{[]string{"--bind", "127.0.0.1", "-::1", "--port", "0"}, values{"bind": "127.0.0.1 -::1"}},
		{[]string{"--dir", "d", "--aclfile", "u"}, values{"aclfile": "u"}},
	} {
		tt.want.check(t, tt.args, load(t, disk{}.sources(tt.args...)))
	}
	c := load(t, disk{}.sources("--user", "a", "on", "-get", "--enable-debug-command", "no"))
	if want := []User{{"flag --user", "a", []Secret{"on", "-get"}}}; !reflect.DeepEqual(c.Users, want) {
		t.Errorf("users are %v", c.Users)
	}
	if len(c.Removed) != 1 || c.Removed[0].Name != "debug" {
		t.Errorf("removed are %v", c.Removed)
	}
}

// Debian's file asks for a daemon, and its systemd unit overrides that.
func TestDebian(t *testing.T) {
	text := content(t, "testdata/debian.conf")
	if got := faults(t, redisSources(text)); len(got) != 1 || !strings.Contains(got[0], "--daemonize no") {
		t.Errorf("without the unit's flags: %q", got)
	}
	src := redisSources(text, "--supervised", "systemd", "--daemonize", "no")
	src.Environ = []string{"NOTIFY_SOCKET=/run/n"}
	c := load(t, src)
	values{"bind": "127.0.0.1 -::1", "dir": "/var/lib/redis", "engine": "bitcask", "logfile": "/var/log/redis/redis-server.log",
		"pidfile": "/run/redis/redis-server.pid"}.check(t, "Debian", c)
	if c.NotifySocket != "/run/n" || !slices.Contains(c.Ignored, "appendonly") {
		t.Errorf("notifies %q, ignores %q", c.NotifySocket, c.Ignored)
	}
}

// TestDeployments has the directives with which Helm charts and compose files start Redis.
func TestDeployments(t *testing.T) {
	d := disk{
		"/etc/common.conf": "appendonly yes\nsave \"\"\n",
		"/etc/master.conf": "dir /data\nrename-command FLUSHDB \"\"\nrename-command FLUSHALL \"\"\n",
		"/etc/ha.conf": "dir \"/data\"\nport 6379\nmaxmemory 0\nmaxmemory-policy volatile-lru\nmin-replicas-max-lag 5\n" +
			"min-replicas-to-write 1\nrdbchecksum yes\nrdbcompression yes\nrepl-diskless-sync yes\nsave 900 1\n",
	}
	bitnami := load(t, d.sources(strings.Fields("redis-server --port 6379 --requirepass pw --masterauth pw "+
		"--include /etc/common.conf --include /etc/master.conf")...))
	values{"bind": "* -::*", "dir": "/data", "engine": "bitcask", "requirepass": "pw"}.check(t, "Bitnami", bitnami)
	if len(bitnami.Removed) != 2 || bitnami.Removed[1] != (RemovedCommand{"/etc/master.conf:3: rename-command", "FLUSHALL"}) {
		t.Errorf("Bitnami removes %v", bitnami.Removed)
	}

	// The chart redis-ha wants each write on two machines.
	if got := faults(t, d.sources("redis-server", "/etc/ha.conf")); len(got) != 1 ||
		!strings.HasPrefix(got[0], "/etc/ha.conf:6: min-replicas-to-write") {
		t.Errorf("redis-ha alone: %q", got)
	}
	values{"maxmemory-policy": "volatile-lru"}.check(t, "redis-ha", load(t, d.sources("redis-server", "/etc/ha.conf", "--cluster")))

	values{"engine": "memory", "requirepass": "pw"}.check(t, "Argo CD",
		load(t, d.sources("--save", "", "--appendonly", "no", "--requirepass pw")))

	values{"engine": "bitcask", "loglevel": "warning", "requirepass": "pw"}.check(t, "compose",
		load(t, d.sources(strings.Fields("redis-server --requirepass pw --save 60 1 --loglevel warning")...)))
}

func TestDirectivesHaveOneClass(t *testing.T) {
	names := slices.Clone(ignoredNames)
	for _, r := range rules {
		names = append(names, strings.Fields(r.names)...)
	}
	for i, name := range names {
		if find(name) != nil || slices.Contains(names[:i], name) {
			t.Errorf("%s has two classes", name)
		}
	}
}

// rewritten returns r.conf after CONFIG SET and CONFIG REWRITE.
func (d disk) rewritten(t *testing.T, pairs ...[2]string) (string, error) {
	t.Helper()
	l := NewLive(load(t, d.sources("r.conf")), Files{Read: d.read, Replace: func(name string, data []byte) error {
		d[name] = string(data)
		return nil
	}})
	if err := l.Set(pairs); err != nil {
		t.Fatal(err)
	}
	err := l.Rewrite()
	return d["/srv/r.conf"], err
}

func TestRewriteRedisConf(t *testing.T) {
	const (
		hashOfX = "#2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"
		limit   = "client-output-buffer-limit "
	)
	for _, tt := range []struct{ before, key, text, want string }{
		{"# it's\ntimeout 1\n save 9 1\nTIMEOUT 2\nhz 5\n", "timeout", "3", "# it's\n save 9 1\ntimeout 3\nhz 5\n"},
		{"\ufeffport 1\r\nhz 5", "fsync", "always", "\ufeffport 1\r\nhz 5\r\nappendfsync always\r\n"},
		{"timeout 1\ninclude i\n", "timeout", "3", "include i\ntimeout 3\n"},
		{"log-level warn\nport 1\n", "loglevel", "verbose", "loglevel verbose\nport 1\n"},
		{"loglevel notice\n", "log-level", "warn", "loglevel warning\n"},
		{"hash-max-ziplist-value 1\n", "hash-max-listpack-value", "2", "hash-max-ziplist-value 2\n"},
		{"", "requirepass", "a\nport \"1\xff", `requirepass "a\x0aport \"1\xff"` + "\n"},
		{"user default on nopass ~* +@all\n", "requirepass", "x", "user default on ~* +@all \"" + hashOfX + "\"\nrequirepass x\n"},
		{"user default on >x\nrequirepass x\n", "requirepass", "", "user default on nopass\nrequirepass \"\"\n"},
		{limit + "normal 1 2 3\n" + limit + "replica 4 5 6\n", "client-output-buffer-limit", "pubsub 7 8 9",
			limit + "normal 1 2 3\n" + limit + "slave 4 5 6\n" + limit + "pubsub 7 8 9\n"},
		{"tls-port 1\ntls-key-file k\ntls-cert-file c\n", "tls-cert", "d", "tls-port 1\ntls-key-file k\ntls-cert-file /srv/d\n"},
	} {
		d := disk{"/srv/r.conf": tt.before, "/srv/i": "timeout 2"}
		if got, err := d.rewritten(t, [2]string{tt.key, tt.text}); got != tt.want || err != nil {
			t.Errorf("%q: %q and %v, want %q", tt.before, got, err, tt.want)
		}
	}
	d := disk{"/srv/r.conf": "include i", "/srv/i": "user default on >old"}
	if got, err := d.rewritten(t, [2]string{"requirepass", "new"}); got != "include i" || err == nil ||
		!strings.Contains(err.Error(), "/srv/i:1: user default would override") {
		t.Errorf("with an included default user: %q and %v", got, err)
	}
}

// In a JSON file, loglevel and log-level stay equal.
func TestRewriteLogLevel(t *testing.T) {
	for before, want := range map[string]string{
		`{"port": 1}`:           `{"port": 1,"log-level": "warn"}`,
		`{"loglevel": "debug"}`: `{"loglevel": "warning","log-level": "warn"}`,
	} {
		if got, err := (disk{"/srv/r.conf": before}).rewritten(t, [2]string{"loglevel", "warning"}); got != want || err != nil {
			t.Errorf("%s: %s and %v", before, got, err)
		}
	}
}

// FuzzRedisConf checks that each fault has a place, and that a rewrite changes one key and nothing else.
func FuzzRedisConf(f *testing.F) {
	for _, seed := range []string{
		"", "port 1\r\nsave 9 1\nsave ''\nappendonly no", `requirepass "a\x41\"" `, "user default on >x ~*\nuser b", "include *",
		"bind * -::*\rdir a\nlogfile 'b'", "rename-command a \"\"\nreplicaof no one", "\ufeff# c\nloglevel verbose",
	} {
		f.Add(seed, "p w")
	}
	f.Fuzz(func(t *testing.T, text, password string) {
		d := disk{"/srv/r.conf": text}
		before, err := Load(d.sources("r.conf"))
		if all, ok := err.(Faults); ok {
			for _, fault := range all {
				if !strings.Contains(fault.Source, "r.conf:") || fault.Reason == "" {
					t.Errorf("a fault without a place: %+v", fault)
				}
			}
			return
		}
		if !before.RedisConf {
			return
		}
		out, err := d.rewritten(t, [2]string{"requirepass", password})
		if err != nil {
			t.Fatal(err)
		}
		want := values(texts(before))
		want["requirepass"] = password
		want.check(t, out, load(t, d.sources("r.conf")))
	})
}
