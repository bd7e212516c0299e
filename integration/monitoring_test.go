package integration

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestMonitoredMetricsExist checks that a member has each metric that the alert rules and the dashboard name. The tests
// in the directory monitoring run their queries.
func TestMonitoredMetricsExist(t *testing.T) {
	t.Parallel()
	a, port := newAuthority(t), freePort(t)
	a.issue(t, "node")
	c := startCluster(t, 2, clusterOptions{engine: "bitcask", longTimeout: true, prepare: func(c *testCluster) {
		c.nodes[0].flags = append(c.nodes[0].flags, "--metrics-port", strconv.Itoa(port), "--backup-to", t.TempDir(),
			"--tls-port", strconv.Itoa(freePort(t)), "--tls-cert", a.path("node", "crt"), "--tls-key", a.path("node", "key"))
	}})
	says(t, mustDial(t, c.nodes[0].addr()), "-ERR", "GET") // the counter of an error exists only after it
	for _, file := range []string{"alerts.yml", "dashboard.json"} {
		text, err := os.ReadFile("../monitoring/" + file)
		must(t, err)
		queries := regexp.MustCompile(`(?m)(expr|query)"?: .*$`).FindAllString(string(text), -1)
		names := regexp.MustCompile(`rldb_\w+`).FindAllString(strings.Join(queries, " "), -1)
		if len(names) < 20 {
			t.Fatalf("%s names only %d metrics", file, len(names))
		}
		eventually(t, agreeTimeout, "the member has the metrics of "+file, func() error {
			_, page := httpStatus(t, port, "/metrics")
			for _, name := range names {
				if !strings.Contains(page, "\n"+name+" ") && !strings.Contains(page, "\n"+name+"{") {
					return fmt.Errorf("it lacks %s", name)
				}
			}
			return nil
		})
	}
}
