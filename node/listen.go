package node

import (
	"cmp"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"golang.org/x/net/netutil"

	"github.com/rldb/rldb/certs"
	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/console"
	"github.com/rldb/rldb/metrics"
	"github.com/rldb/rldb/system"
)

// listen opens the ports and the socket for clients.
func (n *Node) listen(cfg *conf.Config) (err error) {
	if err := n.openCerts(cfg); err != nil {
		return err
	}
	clients := func(tc *tls.Config) listenFunc {
		return func(network, address string) (net.Addr, error) {
			addr, err := n.front.Listen(network, address, tc)
			if err == nil {
				n.addrs = append(n.addrs, addr)
			}
			return addr, err
		}
	}
	port := 0
	if cfg.ServesPlain() {
		port, err = n.onEachAddress("port", cfg.Port, clients(nil))
		if err != nil {
			return err
		}
	}
	if cfg.TLSPort != 0 {
		n.tlsPort, err = n.onEachAddress("tls-port", cfg.TLSPort, clients(n.certs.Clients()))
		if err != nil {
			return err
		}
	}
	n.port.Store(int64(cmp.Or(port, n.tlsPort)))
	if cfg.UnixSocket != "" {
		if _, err := clients(nil)("unix", cfg.UnixSocket); err != nil {
			return err
		}
		if cfg.UnixSocketPerm != 0 {
			if err := os.Chmod(cfg.UnixSocket, cfg.UnixSocketPerm); err != nil {
				return err
			}
		}
	}
	if n.ownsProcess && len(n.addrs) > 0 {
		n.serveContainer()
	}
	return nil
}

// openCerts loads the node's certificates, if it has any. From then on changed files, and CONFIG
// SET, replace them.
func (n *Node) openCerts(cfg *conf.Config) (err error) {
	if cfg.TLSPort == 0 && !cfg.AcceptsPeerTLS() {
		return nil
	}
	n.certs, err = certs.Open(tlsFiles(cfg), n.log, nil)
	if err != nil {
		return err
	}
	n.live.LoadFiles(func(now *conf.Config) (func(), error) {
		set, err := certs.Load(tlsFiles(now), os.ReadFile)
		return func() { n.certs.Use(set) }, err
	})
	return nil
}

type listenFunc func(network, address string) (net.Addr, error)

// onEachAddress calls listen for the port of a setting at each address of bind, and returns the
// port. Port 0 becomes the same free port at each address.
func (n *Node) onEachAddress(setting string, port int, listen listenFunc) (int, error) {
	for _, b := range n.live.Config().Bind {
		var addr net.Addr
		err := system.OpenPort(setting, port, n.log, func() (err error) {
			addr, err = listen(b.Network, net.JoinHostPort(b.Host, strconv.Itoa(port)))
			return err
		})
		switch {
		case err != nil && b.Optional:
			n.log.Warn("going on without an optional address", "bind", b.Text, "err", err)
			continue
		case err != nil:
			return 0, err
		}
		port = addr.(*net.TCPAddr).Port
	}
	return port, nil
}

// listenTCP opens a port that is not for clients.
func (n *Node) listenTCP(setting string, port int) (all []net.Listener, _ int, err error) {
	port, err = n.onEachAddress(setting, port, func(network, address string) (net.Addr, error) {
		ln, err := net.Listen(network, address)
		if err != nil {
			return nil, err
		}
		all = append(all, ln)
		return ln.Addr(), nil
	})
	if err != nil {
		for _, ln := range all {
			ln.Close()
		}
		return nil, 0, err
	}
	return all, port, nil
}

const (
	metricsConns   = 8 + console.MostViewers // open connections to the metrics port at each address
	metricsTimeout = 10 * time.Second        // for a request, from its first byte to its last
)

// serveMetrics answers /metrics, /healthz, the checks and the console at the port for them, if there is one.
func (n *Node) serveMetrics(cfg *conf.Config) error {
	if cfg.MetricsPort == 0 {
		return nil
	}
	listeners, _, err := n.listenTCP("metrics-port", cfg.MetricsPort)
	if err != nil {
		return err
	}
	routes := n.withChecks(metrics.Handler(n.figures))
	n.addConsole(routes, cfg)
	n.metrics = &http.Server{
		Handler: routes, ConnContext: console.ConnContext,
		ErrorLog:    slog.NewLogLogger(n.log.Handler(), slog.LevelWarn),
		ReadTimeout: metricsTimeout, WriteTimeout: metricsTimeout,
		// Server.Close does not wait for handlers, which use the other parts of the node.
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				n.background.Add(1)
			case http.StateClosed:
				n.background.Done()
			}
		},
	}
	for _, ln := range listeners {
		// Further connections wait in the kernel's queue, where they take no file descriptor.
		ln = netutil.LimitListener(ln, metricsConns)
		if cfg.TLSPort != 0 {
			ln = console.WithTLS(ln, n.certs.Clients())
		}
		n.background.Go(func() {
			if err := n.metrics.Serve(ln); !errors.Is(err, http.ErrServerClosed) {
				n.log.Error("serving metrics ended", "err", err)
			}
		})
		n.log.Info("metrics", "addr", ln.Addr().String())
	}
	return nil
}
