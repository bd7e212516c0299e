package node

import (
	"cmp"
	"crypto/tls"
	"log/slog"
	"math"
	"net"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/clock"
	"github.com/rldb/rldb/cluster"
	"github.com/rldb/rldb/command"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/engine"
	"github.com/rldb/rldb/eviction"
	"github.com/rldb/rldb/internal/version"
	"github.com/rldb/rldb/membership"
	"github.com/rldb/rldb/resp"
	"github.com/rldb/rldb/system"
)

// The parts of a node do not know the configuration. The functions here translate it.

// loops returns the number of connection loops: unless it is set, one for each core, at most
// eight. How many of them are used depends on the load.
func loops(c *conf.Config) int { return cmp.Or(c.IOThreads, min(runtime.GOMAXPROCS(0), 8)) }

func limits(c *conf.Config) resp.Limits {
	out := func(l conf.OutputLimit) resp.OutputLimit {
		return resp.OutputLimit{Hard: l.Hard, Soft: l.Soft, SoftTime: l.SoftFor}
	}
	return resp.Limits{
		MaxBulk:      int(c.ProtoMaxBulkLen),
		MaxArgs:      c.MaxArgs,
		MaxInline:    int(c.MaxInline),
		MaxQuery:     int(c.ClientQueryBufferLimit),
		MaxClients:   c.MaxClients,
		ClientMemory: c.ClientMemory(),
		Normal:       out(c.ClientOutputBufferLimit.Normal),
		PubSub:       out(c.ClientOutputBufferLimit.Pubsub),
		IdleTimeout:  c.Timeout,
		KeepAlive:    c.TCPKeepalive,
		Gather:       times(c.IOGather, time.Microsecond),
		Protected:    c.ProtectedMode,
	}
}

func settings(c *conf.Config) command.Settings {
	policy := eviction.Named(c.MaxmemoryPolicy)
	policy.Samples, policy.LogFactor, policy.DecayMinutes = min(c.MaxmemorySamples, 64), c.LFULogFactor, int64(c.LFUDecayTime)
	return command.Settings{
		Eviction:         policy,
		AllChannels:      c.ACLPubsubDefault == "allchannels",
		DenialsKept:      c.ACLLogMaxLen,
		TrackedKeys:      c.TrackingTableMaxKeys,
		RequirePass:      string(c.Requirepass),
		MaxMemory:        c.Maxmemory,
		MaxBulk:          c.ProtoMaxBulkLen,
		MaxQuery:         c.ClientQueryBufferLimit,
		ScriptTime:       times(c.LuaTimeLimit, time.Millisecond),
		SlowlogThan:      times(c.SlowlogLogSlowerThan, time.Microsecond),
		SlowlogMax:       c.SlowlogMaxLen,
		Nudge:            c.ClusterNudge,
		Forward:          c.Forward,
		ForwardAll:       c.Forward && c.ForwardAll,
		SlotsReplicas:    c.SlotsReplicas,
		LatencyThreshold: times(c.LatencyMonitorThreshold, time.Millisecond),
		RedisVersion:     c.RedisVersion,
		Small:            command.Small(c.Small),
		Events:           c.NotifyKeyspaceEvents,
		BlockEntries:     c.StreamNodeMaxEntries,
		BlockBytes:       c.StreamNodeMaxBytes,
	}
}

func userLines(c *conf.Config) (lines []command.UserLine) {
	for _, u := range c.Users {
		line := command.UserLine{Source: u.Source, Name: u.Name}
		for _, rule := range u.Rules {
			line.Rules = append(line.Rules, string(rule))
		}
		lines = append(lines, line)
	}
	return lines
}

// times returns n units, or the longest duration if that is shorter.
func times(n int, unit time.Duration) time.Duration {
	if n > int(math.MaxInt64/unit) {
		return math.MaxInt64
	}
	return time.Duration(n) * unit
}

func clockOptions(c *conf.Config, log *slog.Logger) clock.Options {
	o := clock.Options{Cluster: c.Cluster, Boot: engine.BootID(), Log: log}
	if c.Cluster || c.Durable() {
		o.Keeper = system.File(filepath.Join(c.Dir, "node.clock"))
	}
	return o
}

func (n *Node) commandOptions(c *conf.Config, eng engine.Engine) command.Options {
	build := version.Current()
	o := command.Options{
		Store: n.store, Config: n.live, Settings: settings(c), Engine: c.Engine, File: c.File, Log: n.log,
		Version: build.Version, Commit: build.Commit, Durable: c.Durable(), Tidy: tidy(eng), Shutdown: n.requestShutdown,
		Port:     func() int { return int(n.port.Load()) },
		TempFile: func() (command.TempFile, error) { return system.TempFile(c.Dir) },
		Quorums:  command.Quorums{N: c.N, R: c.R, W: c.W, Sloppy: c.Sloppy},

		DefaultDatabase: uint8(c.DefaultDatabase),
	}
	if n.backups != nil {
		o.Backups = n.backups.Figures
	}
	if n.cluster != nil {
		o.Cluster, o.Copies = n.cluster, n.cluster.Coordinator()
	}
	return o
}

func (n *Node) clusterOptions(c *conf.Config, eng engine.Engine) cluster.Options {
	o := cluster.Options{
		Dir: c.Dir, Name: c.ClusterName, Secret: string(c.ClusterSecret), OtherSecrets: c.OtherSecrets(), AlsoPlain: c.TLSClusterOptional,
		Quorum:  membership.Quorum{N: c.N, R: c.R, W: c.W, Sloppy: c.Sloppy},
		Timeout: c.NodeTimeout, Join: c.Join, Durable: c.Durable(), Synced: c.Fsync == "always",
		RepairRate: c.RepairRate, RebalanceRate: c.RebalanceRate, Quiet: c.TombstoneQuiet,
		Archive: archive{n.store, n.log, uint8(c.DefaultDatabase)}, Store: n.store, Log: n.log,
		Login: func() (_, _ string) { return n.live.Config().Login() },
	}
	if r, ok := eng.(engine.Refuser); ok {
		o.Refusal = r.Refusal
	}
	if !c.ServesPlain() {
		o.ClientTLS = func() *tls.Config { return n.certs.Dial() }
	}
	return o
}

// selfOf returns what a node tells the members about itself. port and tlsPort are the ports for
// clients, or 0.
func selfOf(c *conf.Config, port, tlsPort, peerPort, gossipPort int) membership.Info {
	s := membership.Info{
		Version: version.Current().Version, Host: cmp.Or(c.Advertise.Host, reachable(c.Bind)), Port: port, TLSPort: tlsPort,
		Peer:   net.JoinHostPort(memberHost(c), strconv.Itoa(cmp.Or(c.PeerAdvertise.Port, peerPort))),
		Gossip: net.JoinHostPort(memberHost(c), strconv.Itoa(gossipPort)), Zone: c.Zone, Weight: c.Weight,
	}
	if c.Endpoint == "hostname" {
		s.Host = c.Hostname
	}
	s.Hostname = c.Hostname
	if net.ParseIP(s.Host) == nil {
		s.Hostname = cmp.Or(c.Hostname, s.Host)
	}
	if port != 0 {
		s.Port = cmp.Or(c.Advertise.Port, port)
	} else {
		s.TLSPort = cmp.Or(c.Advertise.Port, tlsPort)
	}
	if tlsPort != 0 {
		s.TLSPort = cmp.Or(c.AdvertiseTLSPort, s.TLSPort)
	}
	return s
}

// memberHost returns the host at which the members reach this node.
func memberHost(c *conf.Config) string {
	return cmp.Or(c.PeerAdvertise.Host, c.Advertise.Host, reachable(c.Bind))
}

// reachable returns an address at which other machines may reach a port that listens at bind.
func reachable(bind []conf.BindAddress) string {
	if h := bind[0].Host; h != "" {
		if ip := net.ParseIP(h); ip == nil || !ip.IsUnspecified() {
			return h
		}
	}
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
			return n.IP.String()
		}
	}
	return "127.0.0.1"
}

// gossipHosts returns the host at which gossip must listen, and more hosts that this machine may
// not have. An address that means all addresses of one family means all addresses here.
func gossipHosts(bind []conf.BindAddress) (host string, more []string) {
	first := max(slices.IndexFunc(bind, func(b conf.BindAddress) bool { return !b.Optional }), 0)
	for i, b := range bind {
		ip := net.ParseIP(b.Host)
		switch {
		case b.Host == "" && b.Network == "tcp6":
			return "::", nil
		case b.Host == "" || ip != nil && ip.IsUnspecified():
			return b.Host, nil
		case i != first:
			more = append(more, b.Host)
		}
	}
	return bind[first].Host, more
}

// tlsFiles returns the certificates that a configuration names, and what they are for.
func tlsFiles(c *conf.Config) certs.Files {
	f := certs.Files{
		Cert: c.TLSCert, Key: c.TLSKey, ClientCert: c.TLSClientCert, ClientKey: c.TLSClientKey, CA: c.TLSCA,
		ClientAuth: tls.RequireAndVerifyClientCert,
	}
	switch c.TLSAuthClients {
	case "no":
		f.ClientAuth = tls.NoClientCert
	case "optional":
		f.ClientAuth = tls.VerifyClientCertIfGiven
	}
	if c.AcceptsPeerTLS() {
		f.Members, f.Host = true, memberHost(c)
	}
	return f
}
