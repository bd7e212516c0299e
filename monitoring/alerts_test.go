package monitoring

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile(name)
	must(t, err)
	return string(b)
}

// run runs a program, which must succeed.
func run(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v\n%s", name, args, err, out)
	}
}

// TestAlerts runs the tests of the rules, and checks that each alert has one in which it is quiet, and one in which it fires.
func TestAlerts(t *testing.T) {
	run(t, "promtool", "check", "rules", "alerts.yml")
	run(t, "promtool", "test", "rules", "alerts_test.yml")
	tests, page := read(t, "alerts_test.yml"), read(t, "../docs/monitoring.md")
	alerts := regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(read(t, "alerts.yml"), -1)
	if len(alerts) == 0 {
		t.Fatal("there are no alerts")
	}
	for _, m := range alerts {
		quiet := regexp.MustCompile(`alertname: ` + m[1] + `, eval_time: \w+, exp_alerts: \[\]`)
		fires := regexp.MustCompile(`alertname: ` + m[1] + `\s+eval_time: \w+\s+exp_alerts:\s+- exp_labels`)
		if !quiet.MatchString(tests) || !fires.MatchString(tests) {
			t.Errorf("%s needs a test in which it is quiet, and one in which it fires", m[1])
		}
		if !strings.Contains(page, "`"+m[1]+"`") {
			t.Errorf("docs/monitoring.md does not list %s", m[1])
		}
	}
}
