package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rldb/rldb/internal/objects"
	"github.com/rldb/rldb/internal/objects/s3test"
	"github.com/rldb/rldb/rdb"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startPlace returns a place in new storage, with small parts and short pauses.
func startPlace(t *testing.T) (*Place, *s3test.Server) {
	t.Helper()
	server := s3test.Start(t)
	p, err := Open("s3://bucket/db", objects.S3Options{Endpoint: server.URL, Credentials: objects.Credentials{ID: s3test.ID, Secret: s3test.Secret}})
	must(t, err)
	t.Cleanup(p.Close)
	p.partSize, p.pause = 400, time.Microsecond
	return p, server
}

// saving returns a function that saves n keys.
func saving(n int) SaveFunc {
	return func(_ context.Context, to io.Writer) (int64, error) {
		file := rdb.NewWriter(to)
		for i := range n {
			value := rdb.Value{Type: rdb.String, Items: [][]byte{[]byte(partOf(fmt.Append(nil, i)).SHA256)}}
			file.Key(0, fmt.Append(nil, "key", i), 0, rdb.Dump(&value))
		}
		return int64(n), file.Close()
	}
}

// readLast returns the number of keys that a restore of the last back-up gets.
func readLast(ctx context.Context, p *Place) (keys int, _ error) {
	all, err := p.List(ctx)
	if err != nil {
		return 0, err
	}
	b, err := Choose(all, "", time.Time{})
	if err != nil {
		return 0, err
	}
	contents, err := p.Read(ctx, b)
	if err != nil {
		return 0, err
	}
	err = contents.Keys(func(*rdb.Key) error {
		keys++
		return nil
	})
	return keys, err
}

func names(t *testing.T, p *Place) (all []string) {
	t.Helper()
	listed, err := p.store.List(context.Background(), "")
	must(t, err)
	for _, o := range listed {
		all = append(all, o.Name)
	}
	slices.Sort(all)
	return all
}

// altering returns a fault that lets the storage act, and then sends its answer with send.
func altering(send func(w http.ResponseWriter, body []byte)) s3test.Fault {
	return func(w http.ResponseWriter, r *http.Request, storage http.Handler) {
		answer := httptest.NewRecorder()
		storage.ServeHTTP(answer, r)
		for name, values := range answer.Header() {
			w.Header()[name] = values
		}
		w.WriteHeader(answer.Code)
		send(w, answer.Body.Bytes())
	}
}

func TestPassingFaults(t *testing.T) {
	for name, fault := range map[string]s3test.Fault{
		"500": func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(500) },
		"slow down": func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			s3test.Refuse(w, 503, "SlowDown", "")
		},
		"cut before the request": func(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) },
		"cut before the answer":  altering(func(http.ResponseWriter, []byte) { panic(http.ErrAbortHandler) }),
		"cut in the answer": altering(func(w http.ResponseWriter, body []byte) {
			w.Write(body[:len(body)/2])
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		}),
		"changed part": func(w http.ResponseWriter, r *http.Request, storage http.Handler) {
			altering(func(w http.ResponseWriter, body []byte) {
				if r.Method == "GET" && strings.Contains(r.URL.Path, ".0000") {
					body[0] ^= 1
				}
				w.Write(body)
			})(w, r, storage)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, server := startPlace(t)
			var requests atomic.Int64
			server.Inject(func(w http.ResponseWriter, r *http.Request, storage http.Handler) {
				if n := requests.Add(1) % 5; n == 1 || n == 2 {
					fault(w, r, storage)
				} else {
					storage.ServeHTTP(w, r)
				}
			})
			b, err := p.Add(t.Context(), Manual, saving(12))
			must(t, err)
			if keys, err := readLast(t.Context(), p); keys != 12 || err != nil || len(b.parts) < 2 {
				t.Errorf("%d parts have %d keys, %v", len(b.parts), keys, err)
			}
		})
	}
}

// TestFailedBackupLeavesNothing also checks the bounds on tries.
func TestFailedBackupLeavesNothing(t *testing.T) {
	for _, c := range []struct {
		ending        string
		status, tries int64
	}{
		{".000003", 500, mostTries}, {".manifest", 500, mostTries}, {".000003", 403, 1},
		{".000003", 200, damageTries}, // the storage says that it has the part, but has not
	} {
		p, server := startPlace(t)
		_, err := p.Add(t.Context(), Manual, saving(5))
		must(t, err)
		before := names(t, p)
		var tries atomic.Int64
		server.Inject(func(w http.ResponseWriter, r *http.Request, storage http.Handler) {
			if r.Method != "PUT" || !strings.HasSuffix(r.URL.Path, c.ending) {
				storage.ServeHTTP(w, r)
				return
			}
			io.Copy(io.Discard, r.Body)
			tries.Add(1)
			w.WriteHeader(int(c.status))
		})
		_, err = p.Add(t.Context(), Manual, saving(50))
		if after := names(t, p); err == nil || tries.Load() != c.tries || !slices.Equal(before, after) {
			t.Errorf("%+v: %v after %d tries, and the place has %v", c, err, tries.Load(), after)
		}
	}
}

func TestLostPartPreventsManifest(t *testing.T) {
	p, _ := startPlace(t)
	id := newID(time.Now())
	_, err := p.add(t.Context(), id, Manual, func(ctx context.Context, to io.Writer) (int64, error) {
		keys, err := saving(2000)(ctx, to)
		return keys, errors.Join(err, p.store.Delete(ctx, nameOf(id, partEnding(0))))
	})
	if !errors.Is(err, ErrDamaged) || slices.Contains(names(t, p), nameOf(id, manifestEnding)) {
		t.Errorf("%v, and the place has %v", err, names(t, p))
	}
}

// TestDamage checks that a damaged back-up yields no key, and that an older one is not taken in its place.
func TestDamage(t *testing.T) {
	half := func(b []byte) []byte { return b[:len(b)/2] }
	for _, c := range []struct {
		ending string
		change func([]byte) []byte // nil deletes the object
		want   string
	}{
		{"000002", nil, "000002 is missing"},
		{"000002", half, "has 200 bytes, not 400"},
		{"000004", func(b []byte) []byte { return append(b[1:], b[0]) }, "000004 does not match its checksum"},
		{manifestEnding, half, "manifest does not match"},
		{manifestEnding, func(b []byte) []byte { return bytes.Replace(b, []byte(`"keys":50`), []byte(`"keys":51`), 1) }, "manifest does not match"},
	} {
		p, _ := startPlace(t)
		ctx := t.Context()
		_, err := p.Add(ctx, Manual, saving(5))
		must(t, err)
		b, err := p.add(ctx, newID(time.Now().Add(time.Second)), Manual, saving(50))
		must(t, err)
		name := nameOf(b.ID, c.ending)
		data, err := p.store.Get(ctx, name, manifestBytes)
		must(t, errors.Join(err, p.store.Delete(ctx, name)))
		if c.change != nil {
			must(t, p.store.Put(ctx, name, c.change(data)))
		}
		if keys, err := readLast(ctx, p); keys != 0 || !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%d keys, %v; want %q", keys, err, c.want)
		}
	}
}

func TestOutageIsNoDamage(t *testing.T) {
	p, server := startPlace(t)
	b, err := p.Add(t.Context(), Manual, saving(50))
	must(t, err)
	server.Inject(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { w.WriteHeader(500) })
	if _, err := p.Read(t.Context(), b); err == nil || errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}

func TestChoose(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	all := []Backup{{ID: "a", Began: at(1), Completed: at(10)}, {ID: "slow", Began: at(15), Completed: at(40)}, {ID: "c", Began: at(20), Completed: at(30)}}
	all = append(all, Backup{ID: "member", Kind: Stopped, Completed: at(50)})
	for _, c := range []struct {
		id   string
		at   time.Time
		want string
	}{{want: "slow"}, {at: at(9)}, {at: at(10), want: "a"}, {at: at(29), want: "a"}, {at: at(39), want: "c"}, {id: "a", want: "a"}, {id: "x"},
		{id: "member", want: "member"}} {
		if b, err := Choose(all, c.id, c.at); b.ID != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: %q, %v", c, b.ID, err)
		}
	}
}

func FuzzManifest(f *testing.F) {
	f.Add([]byte(`{"format":1,"id":"a","kind":"manual","parts":[{"size":1}]}`))
	f.Add([]byte(`{"format":1,"id":"a","kind":"manual","parts":[{"size":-1}]}`))
	f.Add([]byte(`{"format":1,"id":"a","kind":"manual","parts":[{"size":99999999999}]}`))
	f.Add([]byte(`{"format":1,"id":"other","kind":"manual","parts":[{"size":1}]}`))
	f.Fuzz(func(t *testing.T, content []byte) {
		b, err := decodeManifest("a", fmt.Appendf(nil, `{"sha256":%q,"manifest":%s}`, partOf(content).SHA256, content))
		if err == nil && (b.ID != "a" || slices.ContainsFunc(b.parts, func(p part) bool { return p.Size < 1 || p.Size > partBytes })) {
			t.Errorf("%+v is accepted", b)
		}
	})
}
