package command

import (
	"fmt"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/rldb/rldb/command/internal/datatype"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/record"
	"github.com/rldb/rldb/replication/replica"
)

// usedMemory returns the memory that maxmemory limits: that of the data and of the clients' buffers. It is
// called before every write.
func (s *Server) usedMemory() int64 { return s.dataMemory() + s.front.ClientMemory() }

// dataMemory leaves out the free room between the data if keys are evicted, as Redis does. Otherwise many keys
// would have to go before the figure falls.
func (s *Server) dataMemory() int64 {
	if s.Settings().Eviction.Order != eviction.None {
		return s.store.HeldBytes()
	}
	return s.store.UsedBytes()
}

// notCounted returns the part of usedMemory that causes no eviction: tombstones, up to maxmemory once more.
// Eviction makes them, so it would remove all keys if they counted.
func (s *Server) notCounted() int64 {
	if set := s.Settings(); s.coordinator != nil && set.evicts() {
		return min(s.tombstoneBytes(), set.MaxMemory)
	}
	return 0
}

// smallestKey is less than any new key needs.
const smallestKey = 16

// excess returns the bytes that must be freed before there is room for another key. There must be a limit.
func (s *Server) excess() int64 {
	return s.usedMemory() - s.notCounted() + smallestKey - s.Settings().MaxMemory
}

// outOfMemory reports whether maxmemory leaves no room for another key, and eviction makes none. more is the
// memory that the store does not know of yet. Eviction does not interrupt a transaction, so that may take
// maxmemory once more.
func (s *Server) outOfMemory(more int64) bool {
	set := s.Settings()
	if set.evicts() && !s.evictor.stuck.Load() {
		return s.excess()+more > set.MaxMemory
	}
	return set.MaxMemory > 0 && s.excess()+max(more-smallestKey, 0) > 0
}

// memoryStats are the numbers for INFO and MEMORY, in bytes.
type memoryStats struct {
	used    int64 // usedMemory, which consists of
	dataset int64 // … keys and values
	clients int64 // … clients' buffers
	peak    int64 // highest value of used so far
	system  int64 // memory of the machine; 0: unknown

	processMemory
	engine engine.Stats
}

// processMemory is what the system and Go's runtime say about the process, in bytes.
type processMemory struct {
	read time.Time
	rss  int64 // resident memory

	// Go's heap, which does not contain the data of the memory engine: bytes in objects, bytes
	// reserved for objects, and all memory of the runtime.
	heapLive, heapUsed, mapped int64
}

// processMemoryAge is the time for which a processMemory is used again. Redis reads its figures as often.
const processMemoryAge = 100 * time.Millisecond

// processMemory returns recent figures.
func (s *Server) processMemory() processMemory {
	if p := s.admin.process.Load(); p != nil && time.Since(p.read) < processMemoryAge {
		return *p
	}
	p := processMemory{read: time.Now(), rss: residentBytes()}
	figures := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/unused:bytes"}, {Name: "/memory/classes/total:bytes"}}
	metrics.Read(figures)
	p.heapLive = int64(figures[0].Value.Uint64())
	p.heapUsed = p.heapLive + int64(figures[1].Value.Uint64())
	p.mapped = int64(figures[2].Value.Uint64())
	s.admin.process.Store(&p)
	return p
}

func (s *Server) memory() memoryStats {
	m := memoryStats{engine: s.store.Stats(), clients: s.front.ClientMemory()}
	m.processMemory, m.system = s.processMemory(), systemBytes()
	m.used = s.dataMemory() + m.clients
	m.dataset = min(m.engine.LiveBytes, m.used)
	m.peak = s.admin.rates.seen(m.used)
	return m
}

// maxExcess bounds the average memory that an entry takes beyond its key, value, meta and record
// head. The average is misleading while there are few keys, because the engine's first pages are
// mostly empty.
const maxExcess = 64

func excessOf(st engine.Stats) int64 {
	if st.Keys == 0 {
		return 0
	}
	return max(0, min((st.UsedBytes-st.LiveBytes)/st.Keys, maxExcess))
}

func memoryRows() []row {
	subs := []row{
		{name: "usage", arity: -3, flags: readonly | noTouch, first: 2, access: "RO", run: cmdMemoryUsage,
			since: "4.0.0", complexity: "O(1)", syntax: "key [SAMPLES=count:integer]",
			summary: "Returns the bytes of memory that a key takes, including its value and metadata."},
		{name: "stats", arity: 2, run: cmdMemoryStats,
			since: "4.0.0", complexity: "O(1)", summary: "Shows what the memory is used for."},
		{name: "doctor", arity: 2, run: cmdMemoryDoctor, since: "4.0.0", complexity: "O(1)",
			summary: "Reports unusual memory use in a readable form."},
		{name: "purge", arity: 2, flags: anywhere, run: cmdMemoryPurge,
			since: "4.0.0", complexity: "O(N) with N bytes of heap.", summary: "Returns unused memory to the system."},
		{name: "malloc-stats", arity: 2, flags: anywhere, run: cmdMemoryMallocStats, since: "4.0.0", complexity: "O(1)",
			summary: "Shows the statistics of Go's allocator."},
		helpRow("4.0.0", ""),
	}
	return []row{{name: "memory", arity: -2, sub: subs, since: "4.0.0",
		complexity: "Depends on the subcommand.", summary: "Shows what the memory is used for."}}
}

func cmdMemoryUsage(c *call) {
	samples := int64(5)
	c.Options(3, "SAMPLES", &samples)
	if samples < 0 {
		c.Fail(datatype.ErrSyntax)
	}
	if c.Failed {
		return
	}
	if !c.Exists(0) {
		c.W.Null()
		return
	}
	const fixed = len(engine.Meta{}) + record.MaxHead
	size := int64(len(c.Args[2])+fixed) + c.srv.admin.rates.excess.Load()
	if !c.Txn.Paged(c.Keys[0]) {
		size += int64(c.Txn.Size(c.Keys[0]))
	}
	if name, next := c.Txn.PagesOf(c.Keys[0]); name != 0 {
		size += c.pagesSize(name, next, samples)
	}
	c.W.Int(size)
}

// pagesSize estimates the size of a value's pages outside of its record from some of them, or
// adds up all of them if samples is 0.
func (c *call) pagesSize(name, next uint64, samples int64) (size int64) {
	last := int64(next) - 1
	entry := replica.PageName + int64(len(engine.Meta{})) + c.srv.admin.rates.excess.Load()
	if samples == 0 || samples > last {
		samples = last
	}
	for i := range samples {
		if page, _ := c.Txn.Pages().Read(name, uint64(1+i*last/samples)); page != nil {
			size += int64(len(page)) + entry
		}
	}
	return size / max(samples, 1) * last
}

func cmdMemoryStats(c *call) {
	m, keys := c.srv.memory(), c.srv.store.Keys()
	reply := mapOf{"peak.allocated", m.peak, "total.allocated", m.used, "startup.allocated", 0,
		"replication.backlog", 0, "clients.slaves", 0, "clients.normal", m.clients, "cluster.links", 0,
		"aof.buffer", 0, "lua.caches", 0, "functions.caches", 0}
	if keys > 0 {
		reply = append(reply, "db.0", mapOf{"overhead.hashtable.main", max(0, m.engine.UsedBytes-m.engine.LiveBytes),
			"overhead.hashtable.expires", 0, "overhead.hashtable.slot-to-keys", 0})
	}
	c.reply(append(reply,
		"overhead.total", m.used-m.dataset,
		"keys.count", keys,
		"keys.bytes-per-key", m.engine.UsedBytes/max(keys, 1),
		"dataset.bytes", m.dataset,
		"dataset.percentage", 100*float64(m.dataset)/float64(max(m.used, 1)),
		"peak.percentage", 100*float64(m.used)/float64(max(m.peak, 1)),
		"allocator.allocated", m.heapLive,
		"allocator.active", m.heapUsed,
		"allocator.resident", m.mapped,
		"fragmentation", float64(m.rss)/float64(max(m.used, 1))))
}

func cmdMemoryDoctor(c *call) {
	m, limit := c.srv.memory(), c.srv.Settings().MaxMemory
	var text string
	if limit > 0 && m.used > limit/10*9 && !c.srv.Settings().evicts() {
		text += fmt.Sprintf("* %s of %s (maxmemory) are used. At the limit, writes are refused.\n",
			humanBytes(m.used), humanBytes(limit))
	}
	if m.clients > m.used/2 && m.clients > 64<<20 {
		text += fmt.Sprintf("* The buffers of clients take %s, more than the data. CLIENT LIST shows them "+
			"(qbuf, omem).\n", humanBytes(m.clients))
	}
	if free := m.engine.UsedBytes - m.engine.LiveBytes; free > m.engine.LiveBytes && free > 64<<20 {
		text += fmt.Sprintf("* The engine holds %s more than the %s of its entries, because many were deleted or "+
			"became smaller.\n", humanBytes(free), humanBytes(m.engine.LiveBytes))
	}
	if m.system > 0 && m.rss > m.system/10*9 {
		text += fmt.Sprintf("* The process takes %s of the machine's %s. The system may kill it.\n",
			humanBytes(m.rss), humanBytes(m.system))
	}
	if text == "" {
		text = "The memory use is normal.\n"
	}
	c.W.Verbatim("txt", text)
}

// cmdMemoryPurge starts a garbage collection, which takes time. It runs in the background, only one
// at a time.
func cmdMemoryPurge(c *call) {
	srv := c.srv
	if busy := &srv.admin.purging; !busy.Swap(true) {
		go func() {
			defer busy.Store(false)
			debug.FreeOSMemory()
			srv.admin.process.Store(nil)
		}()
	}
	c.W.OK()
}

func cmdMemoryMallocStats(c *call) {
	var text string
	for _, d := range metrics.All() {
		if d.Kind != metrics.KindUint64 || len(d.Name) < 8 || d.Name[:8] != "/memory/" && d.Name[:4] != "/gc/" {
			continue
		}
		figure := []metrics.Sample{{Name: d.Name}}
		metrics.Read(figure)
		text += fmt.Sprintf("%s %d\n", d.Name, figure[0].Value.Uint64())
	}
	c.W.Verbatim("txt", text)
}
