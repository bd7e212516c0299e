package command

import (
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/replication/replica"
	"github.com/rldb/rldb/resp"
)

func infoRows() []row {
	return []row{{name: "info", arity: -1, flags: loading | stale, run: cmdInfo, since: "1.0.0",
		complexity: "O(1); O(N) with N commands for the sections about commands.",
		summary:    "Returns information and statistics about the server.", syntax: "[section...]", cats: "dangerous"}}
}

// infoSection is one section of INFO.
type infoSection struct {
	name   string // lower case, as clients ask for it
	title  string
	inside bool // shown to clients that name no section
	write  func(*infoWriter)
}

// infoSections returns all sections in the order of INFO.
func infoSections() [13]infoSection {
	return [...]infoSection{
		{"server", "Server", true, (*infoWriter).server},
		{"clients", "Clients", true, (*infoWriter).clients},
		{"memory", "Memory", true, (*infoWriter).memory},
		{"persistence", "Persistence", true, (*infoWriter).persistence},
		{"stats", "Stats", true, (*infoWriter).stats},
		{"replication", "Replication", true, (*infoWriter).replication},
		{"cpu", "CPU", true, (*infoWriter).cpu},
		{"modules", "Modules", true, func(*infoWriter) {}},
		{"commandstats", "Commandstats", false, (*infoWriter).commandStats},
		{"errorstats", "Errorstats", true, (*infoWriter).errorStats},
		{"latencystats", "Latencystats", false, (*infoWriter).latencyStats},
		{"cluster", "Cluster", true, (*infoWriter).cluster},
		{"keyspace", "Keyspace", true, (*infoWriter).keyspace},
	}
}

// infoWriter writes the sections of INFO. The same code reports the figures to Prometheus.
type infoWriter struct {
	*metrics.Report
	srv  *Server
	now  time.Time
	view *Topology // nil on a standalone node
	// mine are the slots of database 0 whose keys are shown.
	mine   *replica.SlotSet
	engine *engine.Stats // nil unless an earlier section has read them
}

// bytes writes a size twice: in bytes and in a readable form.
func (w *infoWriter) bytes(name string, n int64) {
	w.Field(name, n)
	w.Field(name+"_human", humanBytes(n))
}

// Metrics reports all figures to Prometheus.
func (s *Server) Metrics(r *metrics.Report) {
	w := infoWriter{Report: r, srv: s, now: time.Now(), view: s.topology.Load()}
	for _, section := range infoSections() {
		section.write(&w)
	}
}

var infoReports = sync.Pool{New: func() any { return new(metrics.Report) }}

func cmdInfo(c *call) {
	asked := map[string]bool{}
	for _, a := range c.Args[1:] {
		asked[strings.ToLower(string(a[:min(len(a), 32)]))] = true
	}
	everything := asked["all"] || asked["everything"]
	usual := asked["default"] || len(c.Args) == 1
	var sections []infoSection
	for _, s := range infoSections() {
		if everything || asked[s.name] || usual && s.inside {
			sections = append(sections, s)
		}
	}
	w := infoWriter{srv: c.srv, view: c.view}
	if c.view != nil {
		w.mine = c.view.mine
	}
	if len(sections) == 0 || sections[len(sections)-1].name != "keyspace" || !c.coversCluster() {
		w.reply(c.W, sections)
		return
	}
	c.runWaiting(func(out *resp.Writer, _ bool) error { return w.replyForCluster(out, sections) })
}

// infoPatience is how long INFO tries to count the keys of the cluster if it has other sections, too.
const infoPatience = 100 * time.Millisecond

// replyForCluster is reply with the keys of the whole cluster. An operator needs the other sections most while slots are
// missing, so it fails only if there are no others.
func (w infoWriter) replyForCluster(out *resp.Writer, sections []infoSection) error {
	patience := infoPatience
	if len(sections) == 1 {
		patience = keyspacePatience
	}
	counts, err := w.srv.countCluster(0, patience)
	if err != nil && len(sections) == 1 {
		return err
	}
	sections[len(sections)-1].write = func(w *infoWriter) {
		if err != nil {
			w.Field("rldb_keyspace_error", storeError(err))
			return
		}
		for number := range uint8(replica.Databases) {
			w.database(number, counts[replica.Unspread(w.srv.numbering().stored(number))])
		}
	}
	w.reply(out, sections)
	return nil
}

// reply writes the reply with some sections.
func (w infoWriter) reply(out *resp.Writer, sections []infoSection) {
	w.Report, w.now = infoReports.Get().(*metrics.Report), time.Now()
	defer infoReports.Put(w.Report)
	w.Reset()
	for _, s := range sections {
		w.Section(s.title)
		s.write(&w)
	}
	if out.Proto() == 2 {
		out.Bulk(w.InfoBytes()) // the same without a copy
		return
	}
	out.Verbatim("txt", w.Info())
}

// humanBytes formats a size as Redis does: 512B, 1.50K, 23.54G.
func humanBytes(n int64) string {
	if n < 1024 {
		return strconv.FormatInt(n, 10) + "B"
	}
	f, units := float64(n)/1024, "KMGTP"
	for ; f >= 1024 && len(units) > 1; units = units[1:] {
		f /= 1024
	}
	return hundredths(f) + units[:1]
}

// hundredths formats a number with two decimals.
func hundredths(f float64) string { return strconv.FormatFloat(f, 'f', 2, 64) }

// setting returns the value of a setting, or otherwise if the setting does not exist.
func (s *Server) setting(name, otherwise string) string {
	for _, pair := range s.config.Get(name) {
		if pair[0] == name {
			return pair[1]
		}
	}
	return otherwise
}
