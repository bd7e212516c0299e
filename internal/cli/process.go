package cli

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/rldb/rldb/conf"
	"github.com/rldb/rldb/system"
)

// openLog returns the node's log.
func openLog(cfg *conf.Config, level slog.Leveler, stderr io.Writer) (*slog.Logger, error) {
	out := stderr
	if cfg.LogFile != "" {
		var err error
		out, err = system.OpenLog(cfg.LogFile)
		if err != nil {
			return nil, fmt.Errorf("logfile: %w", err)
		}
	}
	return system.NewLogger(out, cfg.LogFormat, level), nil
}

// writePID writes the pidfile, if there is one, and returns the function that removes it. As in Redis,
// the node runs without it if it cannot be written.
func writePID(cfg *conf.Config, log *slog.Logger) (remove func()) {
	if cfg.PIDFile == "" {
		return func() {}
	}
	if err := os.WriteFile(cfg.PIDFile, fmt.Appendln(nil, os.Getpid()), 0o644); err != nil {
		log.Warn("cannot write the pidfile", "err", err)
		return func() {}
	}
	return func() {
		if info, err := os.Stat(cfg.PIDFile); err == nil && info.Mode().IsRegular() { // it may be /dev/null
			_ = os.Remove(cfg.PIDFile)
		}
	}
}
