package command

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/rldb/rldb/lua"
	"github.com/rldb/rldb/rdb"
)

// library is a script that has registered functions for FCALL.
type library struct {
	name, text string
	code       *lua.Script
	functions  []lua.Function
	habits     []habit // of the functions
}

// libraries are those of a server. A library never changes.
type libraries struct {
	changing sync.Mutex              // is held by replace, never on a connection loop, and guards save. It comes before mu
	save     func(dump []byte) error // makes the libraries durable; nil if nothing is

	mu         sync.RWMutex // guards the fields below, which change only with both locks held
	byName     map[string]*library
	byFunction map[string]*library // the names are in lower case, because FCALL ignores the case
}

// maxLibraryBytes bounds the texts of all libraries together.
const maxLibraryBytes = 64 << 20

// find returns the library that has a function.
func (a *libraries) find(function []byte) *library {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return a.byFunction[strings.ToLower(string(function))]
}

// function returns the description of a function, or nil.
func (a *libraries) function(name []byte) *lua.Function {
	if x := a.find(name); x != nil {
		for i := range x.functions {
			if strings.EqualFold(x.functions[i].Name, string(name)) {
				return &x.functions[i]
			}
		}
	}
	return nil
}

// sorted returns all libraries in the order of their names.
func (a *libraries) sorted() []*library {
	a.mu.RLock()
	defer a.mu.RUnlock()
	return sortedLibraries(a.byName)
}

func sortedLibraries(byName map[string]*library) []*library {
	all := make([]*library, 0, len(byName))
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all = append(all, byName[name])
	}
	return all
}

// counts returns the numbers of libraries and of functions, and the length of the texts.
func (a *libraries) counts() (libraries, functions, size int) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	for _, x := range a.byName {
		size += len(x.text)
	}
	return len(a.byName), len(a.byFunction), size
}

// replace changes the libraries, or does nothing if change returns an error. change gets a copy of
// them. No function may be in two libraries.
func (a *libraries) replace(change func(byName map[string]*library) error) error {
	a.changing.Lock()
	defer a.changing.Unlock()
	byName := maps.Clone(a.byName)
	if byName == nil {
		byName = map[string]*library{}
	}
	if err := change(byName); err != nil {
		return err
	}
	byFunction, size := map[string]*library{}, 0
	for _, x := range sortedLibraries(byName) {
		size += len(x.text)
		for i := range x.functions {
			name := strings.ToLower(x.functions[i].Name)
			if y := byFunction[name]; y != nil && y != x {
				return errors.New("Function " + x.functions[i].Name + " already exists")
			}
			byFunction[name] = x
		}
	}
	if size > maxLibraryBytes {
		return errors.New("the libraries exceed 64 MB")
	}
	if a.save != nil {
		if err := a.save(dumpOf(byName)); err != nil {
			return errors.New("the libraries cannot be saved: " + err.Error())
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byName, a.byFunction = byName, byFunction
	return nil
}

// File is a small file that is replaced as a whole. Load returns nothing if it does not exist.
type File interface {
	Load() ([]byte, error)
	Save(data []byte) error
}

// KeepFunctions loads the libraries of functions from a file, and saves them there after each change.
// They are not in the store, because FLUSHALL must not remove them, and they change rarely. It must be
// called before the first client connects.
func (s *Server) KeepFunctions(f File) error {
	all := &s.admin.scripts
	saved, err := f.Load()
	if err == nil && len(saved) > 0 {
		var texts []string
		texts, err = parseLibraries(saved)
		if err == nil {
			_, err = s.addLibraries(restoreFlush, texts...)
		}
	}
	all.libraries.changing.Lock()
	defer all.libraries.changing.Unlock()
	all.libraries.save = f.Save
	return err
}

// loader is the host of a library that is being loaded. It cannot call commands.
type loader struct{ log *slog.Logger }

// Log implements lua.Host.
func (h loader) Log(level int, text string) { logScript(h.log, level, text) }

// Allows implements lua.Host.
func (h loader) Allows([][]byte) (allowed, known bool) { return false, true }

// Call implements lua.Host.
func (h loader) Call(int, [][]byte) ([]byte, error) {
	return nil, errors.New("a library can only call commands in its functions")
}

// compileLibrary runs a library's code, so that it registers its functions.
func (s *scripts) compileLibrary(text string, host loader) (*library, error) {
	header, body, err := lua.ParseHeader(text, true)
	switch {
	case err != nil:
		return nil, err
	case !header.Present:
		return nil, errors.New("Missing library metadata")
	case header.Name == "":
		return nil, errors.New("Library name was not given")
	case !lua.ValidName(header.Name):
		return nil, errors.New("Library names can only contain letters, numbers, or underscores(_) and must be at least " +
			"one character long")
	}
	code, err := lua.CompileLibrary(body, "user_function")
	if err != nil {
		return nil, errors.New("Error compiling function: " + err.Error())
	}
	x := s.interpreter()
	functions, err := x.state.Functions(code, host)
	if !x.state.Ended() {
		s.release(x)
	}
	switch {
	case err != nil:
		return nil, errors.New("Error registering functions: " + err.Error())
	case len(functions) == 0:
		return nil, errors.New("No functions registered")
	}
	return &library{header.Name, text, code, functions, make([]habit, len(functions))}, nil
}

// addLibraries compiles libraries and adds them. policy says what happens to those that exist.
func (s *Server) addLibraries(policy restorePolicy, texts ...string) (last string, err error) {
	all := &s.admin.scripts
	var added []*library
	for _, text := range texts {
		x, err := all.compileLibrary(text, loader{s.log})
		if err != nil {
			return "", err
		}
		added, last = append(added, x), x.name
	}
	return last, all.libraries.replace(func(byName map[string]*library) error {
		if policy == restoreFlush {
			clear(byName)
		}
		for _, x := range added {
			if byName[x.name] != nil && policy == restoreAppend {
				return existsError(x.name)
			}
			byName[x.name] = x
		}
		return nil
	})
}

// existsError is the error for a library that must not exist, but does.
type existsError string

func (e existsError) Error() string { return "Library '" + string(e) + "' already exists" }

// restorePolicy says what FUNCTION RESTORE does with libraries that exist.
type restorePolicy int

const (
	restoreAppend  restorePolicy = iota // fail if a new library has the name of an existing one
	restoreReplace                      // replace those
	restoreFlush                        // remove all
)

// dumpMagic begins the file of the libraries. Their texts follow, each after its length, and then a checksum.
const dumpMagic = "rldb functions 1\n"

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	errBadDump = errors.New("DUMP payload version or checksum are wrong")
)

func dumpOf(byName map[string]*library) []byte {
	b := []byte(dumpMagic)
	for _, x := range sortedLibraries(byName) {
		b = append(binary.AppendUvarint(b, uint64(len(x.text))), x.text...)
	}
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// dump returns the result of FUNCTION DUMP, in Redis's format.
func (a *libraries) dump() []byte {
	a.mu.RLock()
	defer a.mu.RUnlock()
	var values []*rdb.Value
	for _, x := range sortedLibraries(a.byName) {
		values = append(values, &rdb.Value{Type: rdb.Library, Items: [][]byte{[]byte(x.text)}})
	}
	return rdb.Dump(values...)
}

// parseLibraries returns the texts of the libraries in their file, or in the result of FUNCTION DUMP.
func parseLibraries(b []byte) (texts []string, err error) {
	if !bytes.HasPrefix(b, []byte(dumpMagic)) {
		return rdb.RestoreLibraries(b)
	}
	end := len(b) - 4
	if end < len(dumpMagic) || string(b[:len(dumpMagic)]) != dumpMagic ||
		binary.BigEndian.Uint32(b[end:]) != crc32.Checksum(b[:end], castagnoli) {
		return nil, errBadDump
	}
	for b = b[len(dumpMagic):end]; len(b) > 0; {
		n, size := binary.Uvarint(b)
		if size <= 0 || n > uint64(len(b)-size) {
			return nil, errBadDump
		}
		texts = append(texts, string(b[size:size+int(n)]))
		b = b[size+int(n):]
	}
	return texts, nil
}

// matching returns the libraries whose names match a pattern, in capital letters or not. nil matches
// all.
func (a *libraries) matching(pattern []byte) (all []*library) {
	for _, x := range a.sorted() {
		if pattern == nil || matches(bytes.ToLower(pattern), []byte(strings.ToLower(x.name))) {
			all = append(all, x)
		}
	}
	return all
}
