package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rldb/rldb/conf"
)

const clusterStartHelp = `Usage: rldb cluster start [--nodes N] [--port PORT] [--dir DIR] [--json]
                          [--config FILE] [--KEY VALUE]...

Runs a cluster on this machine, for trying rldb and for tests. Each node is a
process. Prints their addresses when the cluster serves. Control-C or SIGTERM
stops all nodes, and their data stays for the next start. If a node ends, the
others go on; SIGUSR1 starts it again.

  --nodes N       how many, at most 16; the default is as many as DIR has, or 3
  --port PORT     of the first node, and one more for each next (default 4001);
                  with 0 the system chooses
  --dir DIR       for data, logs and process IDs (default data/cluster)
  --json          print the addresses as one line of JSON
  --wait SECONDS  for the cluster to serve, before giving up (default 60)

All nodes get the other settings. --forward is all unless it is given.
--metrics-port and --tls-port count up as --port does.

Exit status: 0 after a clean stop, 1 after a failure, 2 if the arguments are
invalid.
`

const maxLocalNodes = 16

// localPlan is the cluster that the arguments of "rldb cluster start" ask for.
type localPlan struct {
	src   conf.Sources // Args are those that all nodes share
	first *conf.Config // of the first node, except that Dir is the cluster's
	size  int
	wait  time.Duration
	json  bool
}

// planCluster parses the arguments.
func planCluster(src conf.Sources) (*localPlan, error) {
	p := &localPlan{src: src}
	p.src.Args = slices.DeleteFunc(slices.Clone(src.Args), func(arg string) bool { return arg == "--json" })
	p.json = len(p.src.Args) < len(src.Args)
	size, sizeErr := p.cutNumber("nodes", 0, maxLocalNodes)
	wait, waitErr := p.cutNumber("wait", 60, 86400)
	p.src.Args = append(p.src.Args, "--cluster-enabled=yes")
	for _, d := range [][2]string{{"port", "4001"}, {"dir", "data/cluster"}, {"forward", "all"}} {
		if p.index(d[0]) < 0 {
			p.src.Args = append(p.src.Args, "--"+d[0]+"="+d[1])
		}
	}
	first, err := conf.Load(p.src)
	if err := cmp.Or(sizeErr, waitErr, err); err != nil {
		return nil, err
	}
	for _, name := range []string{"port", "dir", "metrics-port", "tls-port"} {
		p.cut(name)
	}
	have := 0
	for isDir(nodeDir(first.Dir, have)) {
		have++
	}
	p.first, p.size, p.wait = first, cmp.Or(size, have, 3), time.Duration(wait)*time.Second
	switch {
	case p.size < have:
		return nil, fmt.Errorf("%s has a cluster of %d nodes: leave --nodes out, or choose another --dir", first.Dir, have)
	case p.size < max(first.R, first.W):
		return nil, fmt.Errorf("--nodes %d is too few for r=%d and w=%d: lower --n, --r and --w", p.size, first.R, first.W)
	}
	return p, checkShared(first)
}

// index returns the position of a flag in the arguments, or -1.
func (p *localPlan) index(name string) int {
	return slices.IndexFunc(p.src.Args, func(arg string) bool { return arg == "--"+name || strings.HasPrefix(arg, "--"+name+"=") })
}

// cut removes a flag from the arguments, and returns its value.
func (p *localPlan) cut(name string) (value string, found bool) {
	args, i := p.src.Args, p.index(name)
	if i < 0 {
		return "", false
	}
	end := i + 1
	_, value, joined := strings.Cut(args[i], "=")
	if !joined && end < len(args) && !strings.HasPrefix(args[end], "--") {
		value, end = args[end], end+1
	}
	p.src.Args = slices.Delete(args, i, end)
	return value, true
}

// cutNumber is cut for a flag that takes a number from 1 to most.
func (p *localPlan) cutNumber(name string, byDefault, most int) (int, error) {
	text, found := p.cut(name)
	if !found {
		return byDefault, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > most {
		return 0, fmt.Errorf("--%s takes a whole number from 1 to %d, not %.80q", name, most, text)
	}
	return n, nil
}

// checkShared refuses the settings that nodes on one machine cannot share.
func checkShared(c *conf.Config) error {
	for name, isSet := range map[string]bool{
		"join": len(c.Join) > 0, "unixsocket": c.UnixSocket != "", "pidfile": c.PIDFile != "", "logfile": c.LogFile != "",
		"peer-port": c.PeerPort != 0, "gossip-port": c.GossipPort != 0,
		"an advertised port": c.Advertise.Port != 0 || c.PeerAdvertise.Port != 0 || c.AdvertiseTLSPort != 0,
	} {
		if isSet {
			return fmt.Errorf("%s cannot be set, because it would be the same for all nodes", name)
		}
	}
	return nil
}

func nodeDir(dir string, i int) string { return filepath.Join(dir, fmt.Sprint("node_", i+1)) }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// nodes returns the nodes, not yet started. It checks that their ports are free, because otherwise they would try to
// join whatever listens there.
func (p *localPlan) nodes() ([]*localNode, error) {
	ports := &reservation{host: ownHost(p.first)}
	defer ports.release()
	var nodes []*localNode
	var addresses []string
	for i := range p.size {
		n, err := p.node(i, ports)
		if err != nil {
			return nil, err
		}
		nodes, addresses = append(nodes, n), append(addresses, n.Address)
	}
	for _, n := range nodes {
		n.args = append(n.args, "--join="+strings.Join(addresses, ","))
	}
	return nodes, nil
}

func (p *localPlan) node(i int, ports *reservation) (*localNode, error) {
	dir := nodeDir(p.first.Dir, i)
	src := p.src
	src.Args = append(slices.Clone(src.Args), "--dir="+dir, "--pidfile="+dir+".pid")
	nth := func(first int) int { return first + min(first, 1)*i }
	port, tlsPort := nth(p.first.Port), nth(p.first.TLSPort)
	peer, gossip := p.first.PeerPorts(cmp.Or(port, tlsPort))
	for _, want := range []struct {
		name string
		port int
		open bool
	}{
		{"port", port, p.first.ServesPlain()}, {"tls-port", tlsPort, tlsPort != 0}, {"peer-port", peer, true},
		{"gossip-port", gossip, true}, {"metrics-port", nth(p.first.MetricsPort), p.first.MetricsPort != 0},
	} {
		if want.open {
			got, err := ports.take(want.port)
			if err != nil {
				return nil, fmt.Errorf("node %d cannot have %d as its %s: %w", i+1, want.port, want.name, err)
			}
			want.port = got
		}
		src.Args = append(src.Args, fmt.Sprintf("--%s=%d", want.name, want.port))
	}
	cfg, err := conf.Load(src)
	if err != nil {
		return nil, err
	}
	address := net.JoinHostPort(ports.host, strconv.Itoa(cmp.Or(cfg.Port, cfg.TLSPort)))
	return &localNode{Address: address, Dir: dir, Log: dir + ".log", number: i + 1, cfg: cfg, args: src.Args}, nil
}

// reservation keeps ports open until all are chosen, so that no two are the same.
type reservation struct {
	host string
	held []io.Closer
}

// take opens a port and returns it. For 0 the system chooses one that is also free for UDP, which gossip needs.
func (r *reservation) take(port int) (int, error) {
	const tries = 10
	for range tries {
		ln, err := net.Listen("tcp", net.JoinHostPort(r.host, strconv.Itoa(port)))
		if err != nil {
			return 0, fmt.Errorf("%w; choose other ports, or let the system choose with --port 0", err)
		}
		r.held = append(r.held, ln)
		if port != 0 {
			return port, nil
		}
		if udp, err := net.ListenPacket("udp", ln.Addr().String()); err == nil {
			r.held = append(r.held, udp)
			return ln.Addr().(*net.TCPAddr).Port, nil
		}
	}
	return 0, errors.New("the system has no port that is free for TCP and UDP")
}

func (r *reservation) release() {
	for _, c := range r.held {
		c.Close()
	}
}
