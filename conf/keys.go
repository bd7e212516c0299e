package conf

// Key describes a setting, for manuals and shell completion.
type Key struct {
	Section string // its heading in [Help]
	Name    string
	Alias   string   // a second name, or ""
	Default string   // "" if there is none
	Doc     string   // one line
	Allowed string   // the values that it takes, for a person
	Words   []string // all of its values, if they are few
	Live    bool     // CONFIG SET can change it
	File    bool     // its value is the path of a file
	Dir     bool     // its value is the path of a directory
}

// Keys returns the keys that can be set, in the order of [Help].
func Keys() []Key {
	var keys []Key
	for _, s := range table {
		for _, r := range s.rows {
			if !r.isFixed() {
				keys = append(keys, r.key(s.title))
			}
		}
	}
	return keys
}

func (r *row) key(section string) Key {
	k := Key{Section: section, Name: r.name, Alias: r.alias, Default: r.def, Doc: r.doc, Allowed: r.kind.allowed(), Live: r.live}
	switch kind := r.kind.(type) {
	case yesNo:
		k.Words = []string{"yes", "no"}
	case yesNoAll:
		k.Words = []string{"yes", "no", "all"}
	case choice:
		k.Words = append(k.Words, kind.of...)
	case redisLevel:
		k.Words = append(k.Words, redisLevels...)
	case filePath:
		k.File = true
	case directory:
		k.Dir = true
	}
	return k
}
