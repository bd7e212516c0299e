package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"

	"github.com/redis/go-redis/v9"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/internal/backups"
	"github.com/rldb/rldb/internal/objects"
	"github.com/rldb/rldb/transfer"
)

// planBackups makes the schedule, if the settings ask for one. It checks them, but does not contact the storage, because
// a node must start while that is down.
func (n *Node) planBackups(cfg *conf.Config) error {
	if cfg.BackupTo == "" {
		return nil
	}
	var environ []string
	for _, entry := range cfg.S3Environ {
		environ = append(environ, string(entry))
	}
	storage := objects.S3Options{
		Endpoint: cfg.S3Endpoint, Region: cfg.S3Region, CA: cfg.S3CA,
		CredentialsFile: cfg.S3Credentials, Credentials: objects.CredentialsIn(environ),
	}
	open := func() (*backups.Place, error) { return backups.Open(cfg.BackupTo, storage) }
	place, err := open()
	if err != nil {
		return fmt.Errorf("backup-to: %w", err)
	}
	place.Close()
	n.backups = &backups.Schedule{
		Interval: cfg.BackupInterval, Keep: cfg.BackupKeep, Open: open, Ready: n.Ready, Save: n.saveBackup, Log: n.log,
	}
	return nil
}

// startBackups runs the schedule, if there is one, until the node closes.
func (n *Node) startBackups() {
	if n.backups == nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.background.Go(func() {
		<-n.closing
		cancel()
	})
	n.background.Go(func() { n.backups.Run(ctx) })
}

// saveBackup writes all keys of the node or its cluster. It reads them as a client, as "rldb backup" does.
func (n *Node) saveBackup(ctx context.Context, to io.Writer) (keys int64, _ error) {
	if len(n.addrs) == 0 {
		return 0, errors.New("the node has no address")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	from, err := transfer.Connect(ctx, n.ownClient(ctx))
	if err != nil {
		return 0, err
	}
	defer from.Close()
	report := transfer.NewReport(io.Discard, io.Discard)
	report.Warnings = &findingLog{log: n.log, message: "the scheduled back-up is not whole"}
	err = transfer.Backup(ctx, from, to, report)
	return report.Keys(), err
}

// ownClient returns the options of a client of this node and the other members. Its connections close when ctx is done,
// so that a member that hangs does not delay the stop of this one.
func (n *Node) ownClient(ctx context.Context) *redis.Options {
	cfg := n.live.Config()
	o := &redis.Options{Network: n.addrs[0].Network(), Addr: n.addrs[0].String()}
	o.Username, o.Password = cfg.Login()
	secure := n.tlsPort != 0 && (!cfg.ServesPlain() || cfg.TLSCluster)
	if secure {
		host, _, _ := net.SplitHostPort(o.Addr)
		o.Addr = net.JoinHostPort(host, strconv.Itoa(n.tlsPort))
	}
	self := o.Addr
	o.Dialer = func(dialing context.Context, network, addr string) (net.Conn, error) {
		dial := new(net.Dialer).DialContext
		if secure && addr == self {
			dial = (&tls.Dialer{Config: n.certs.DialSelf()}).DialContext
		} else if secure {
			dial = (&tls.Dialer{Config: n.certs.Dial()}).DialContext
		}
		c, err := dial(dialing, network, addr)
		if err == nil {
			context.AfterFunc(ctx, func() { c.Close() })
		}
		return c, err
	}
	return o
}
