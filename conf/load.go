package conf

import (
	"errors"
	"slices"
)

// ErrHelp and ErrVersion are not faults: the arguments ask for [Help] or for the program's version.
var (
	ErrHelp    = errors.New("conf: --help was given")
	ErrVersion = errors.New("conf: --version was given")
)

// Sources is the input of [Load].
type Sources struct {
	Args     []string                               // command line without the program's name
	Environ  []string                               // as returned by os.Environ
	ReadFile func(name string) ([]byte, error)      // as os.ReadFile
	Glob     func(pattern string) ([]string, error) // as filepath.Glob
	Memory   func() int64                           // as [MachineMemory]; nil if unknown
	Dir      string                                 // working directory, for relative paths

	// Embedded selects the defaults of a node inside another program: a free port and no data directory. Without a
	// directory, the engine is memory.
	Embedded bool
}

// Load returns the defaults, overridden by the file, the environment and the flags, in this order. The
// error is [ErrHelp], [ErrVersion] or [Faults].
func Load(src Sources) (*Config, error) {
	flags := parseFlags(src.Args)
	if flags.ask != nil {
		return nil, flags.ask
	}
	env := parseEnv(src)

	l := newLoader(src)
	shared := &reading{src: src, dir: src.Dir}
	if flags.fileSource != "" {
		l.readFile(flags.file, flags.fileSource, shared)
	} else {
		l.readFile(env.file, "environment "+envFile, shared)
	}
	l.apply(env.found)
	r := reader{found{faults: flags.faults}, shared}
	for _, d := range flags.directives {
		r.directive(d, flags.redis || l.cfg.RedisConf && flags.fileSource == "argument")
	}
	l.apply(r.found)

	l.redis = flags.redis || l.cfg.RedisConf
	l.settleNetwork()
	l.settlePaths()
	if src.Embedded {
		l.settleEmbedded()
	}
	l.settleDurability()
	l.settleSupervision(src.Environ)
	l.settleKubernetes(src.Environ)
	l.settleBackups(src.Environ)
	l.settleOthers()
	l.check()
	if len(l.faults) > 0 {
		return nil, l.faults
	}
	return &l.cfg, nil
}

// readFile applies the config file, unless its name is empty.
func (l *loader) readFile(name, source string, shared *reading) {
	if name == "" {
		return
	}
	l.cfg.File = absolute(l.cfg.WorkDir, name)
	data, err := shared.src.ReadFile(l.cfg.File)
	if err != nil {
		l.fault(Fault{Source: source, Value: quote(name), Reason: err.Error()})
		return
	}
	l.cfg.RedisConf = isRedisConf(name, data)
	if !l.cfg.RedisConf {
		l.apply(parseFile(name, data))
		return
	}
	r := reader{reading: shared}
	r.open = []string{l.cfg.File}
	r.readRedisConf(name, data)
	r.open = nil
	l.apply(r.found)
}

// settleEmbedded replaces the defaults that would take a well-known port or create files.
func (l *loader) settleEmbedded() {
	if l.from["port"] == "" {
		l.cfg.Port = 0
	}
	if l.from["dir"] != "" {
		return
	}
	l.cfg.Dir = ""
	if l.from["engine"] == "" {
		l.cfg.Engine = "memory"
	}
	if l.cfg.Durable() && !l.bad["dir"] {
		l.fault(Fault{Source: l.from["engine"], Key: "engine", Reason: l.cfg.Engine + " needs a data directory: set dir"})
	}
}

// setting is a value for a key from one source.
type setting struct {
	row    *row
	source string // as in [Fault]
	text   string

	directive bool // it is a flag, or a line of a redis.conf
	redis     bool // it was written for redis-server, and has the meaning that it has there
}

// found is the settings of one source, and its faults.
type found struct {
	settings []setting
	others   []directive // that are not keys
	faults   []Fault
}

func (f *found) fault(source, reason string) {
	f.faults = append(f.faults, Fault{Source: source, Reason: reason})
}

// add adds a setting, unless the source already has one for the key.
func (f *found) add(s setting) {
	before := slices.IndexFunc(f.settings, func(b setting) bool { return b.row == s.row })
	if before >= 0 {
		f.faults = append(f.faults, Fault{
			Source: s.source, Key: s.row.name, Reason: "is given twice, first as " + f.settings[before].source,
		})
		return
	}
	f.settings = append(f.settings, s)
}

// loader builds a Config from one source after another.
type loader struct {
	cfg    Config
	from   map[string]string // by key: the last source that set it; none for a default
	bad    map[string]bool   // keys with a fault
	faults Faults
	facts  []setting // of fixed keys; they are checked last, because their values depend on other keys

	last   map[string]setting // by key; none for a default
	others []directive        // that are not keys
	redis  bool               // Redis's defaults hold
}

func newLoader(src Sources) *loader {
	l := &loader{from: map[string]string{}, bad: map[string]bool{}, last: map[string]setting{}}
	l.cfg.WorkDir = src.Dir
	if src.Memory != nil {
		l.cfg.MachineMemory = src.Memory()
	}
	for r := range rows(table) {
		if !r.isFixed() {
			l.set(setting{row: r, source: "default of " + r.name, text: r.def})
		}
	}
	clear(l.from)
	return l
}

func (l *loader) fault(f Fault) {
	l.faults = append(l.faults, f)
	l.bad[f.Key] = true
}

func (l *loader) apply(f found) {
	for _, fault := range f.faults {
		l.fault(fault)
	}
	l.others = append(l.others, f.others...)
	for _, s := range f.settings {
		l.last[s.row.name] = s
		if s.row.isFixed() {
			l.facts = append(l.facts, s)
			continue
		}
		l.set(s)
	}
}

func (l *loader) set(s setting) {
	if err := s.row.of(&l.cfg).set(s.text); err != nil {
		l.fault(Fault{
			Source: s.source, Key: s.row.name, Value: s.row.shown(s.text),
			Reason: err.Error(), Allowed: s.row.kind.allowed(),
		})
		return
	}
	l.from[s.row.name] = s.source
}

// check adds the faults of several keys together. It skips keys with a fault of their own, because
// those do not have their new value.
func (l *loader) check() {
	for _, s := range l.facts {
		if s.directive {
			l.settleFact(s)
		} else {
			l.set(s)
		}
	}
	for _, c := range clashes(&l.cfg) {
		if c.given && l.from[c.keys[0]] == "" || slices.ContainsFunc(c.keys, func(key string) bool { return l.bad[key] }) {
			continue
		}
		// Name the source of the first key that the user did set.
		source := c.keys[0]
		if i := slices.IndexFunc(c.keys, func(key string) bool { return l.from[key] != "" }); i >= 0 {
			source = l.from[c.keys[i]]
			if i > 0 {
				source += ": " + c.keys[0]
			}
		}
		l.fault(Fault{Source: source, Key: c.keys[0], Reason: c.reason})
	}
}
