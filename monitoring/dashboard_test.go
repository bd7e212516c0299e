package monitoring

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sample is an element of the result of a query.
type sample struct {
	Metric map[string]string
	Value  [2]any // the time, and the value as a string
}

// variables gives the variables of the dashboard their values, as Grafana does.
var variables = strings.NewReplacer("$job", "rldb", "$instance", ".*", "$__rate_interval", "15s")

func query(prometheus, expr string) ([]sample, error) {
	r, err := http.PostForm(prometheus+"/api/v1/query", url.Values{"query": {variables.Replace(expr)}})
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	var reply struct {
		Error string
		Data  struct{ Result []sample }
	}
	err = json.NewDecoder(r.Body).Decode(&reply)
	if err == nil && reply.Error != "" {
		err = errors.New(reply.Error)
	}
	return reply.Data.Result, err
}

// hasData returns an error unless a query returns numbers, each with some labels.
func hasData(prometheus, expr string, labels ...string) error {
	samples, err := query(prometheus, expr)
	if err != nil || len(samples) == 0 {
		return fmt.Errorf("%s returns nothing, error %v", expr, err)
	}
	for _, s := range samples {
		if s.Value[1] == "NaN" || slices.ContainsFunc(labels, func(l string) bool { return s.Metric[l] == "" }) {
			return fmt.Errorf("%s returns %v, want a number with the labels %q", expr, s, labels)
		}
	}
	return nil
}

var (
	legendLabel = regexp.MustCompile(`{{(\w+)}}`)
	labelValues = regexp.MustCompile(`^label_values\((.+), (\w+)\)$`)
)

// dashboardQueries returns each query of the dashboard, followed by the labels that the dashboard shows of it.
func dashboardQueries(t *testing.T) (all [][]string) {
	var d struct {
		Templating struct {
			List []struct{ Type, Query string }
		}
		Panels []struct {
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	text := read(t, "dashboard.json")
	must(t, json.Unmarshal([]byte(text), &d))
	for _, p := range d.Panels {
		for _, target := range p.Targets {
			q := []string{target.Expr}
			for _, m := range legendLabel.FindAllStringSubmatch(target.LegendFormat, -1) {
				q = append(q, m[1])
			}
			all = append(all, q)
		}
	}
	if want := strings.Count(text, `"expr"`); len(all) != want || want == 0 {
		t.Fatalf("found %d of %d queries", len(all), want)
	}
	for _, v := range d.Templating.List {
		if m := labelValues.FindStringSubmatch(v.Query); m != nil {
			all = append(all, m[1:])
		} else if v.Type == "query" {
			t.Fatalf("cannot run the query %s of a variable", v.Query)
		}
	}
	return all
}

// TestWithPrometheus lets Prometheus scrape a cluster. Each query of the dashboard returns data. No alert is active
// while the cluster is healthy, and the right ones are after it has lost its majority.
func TestWithPrometheus(t *testing.T) {
	queries, members := dashboardQueries(t), startCluster(t)
	for _, m := range members {
		eventually(t, "the member serves", m.use)
	}
	// A try may fail while the cluster forms. Prometheus must not see that, because an alert would report it for an hour.
	eventually(t, "the first back-up is made", func() error { return hasBackup(members) })
	prometheus := startPrometheus(t, members)
	for _, q := range queries {
		eventually(t, "a query of the dashboard returns data", func() error {
			return errors.Join(members[0].use(), hasData(prometheus, q[0], q[1:]...))
		})
	}
	t.Logf("%d queries return data", len(queries))
	alertsAre := func(want ...string) func() error {
		return func() error {
			samples, err := query(prometheus, "count by (alertname) (ALERTS)")
			var got []string
			for _, s := range samples {
				got = append(got, s.Metric["alertname"])
			}
			slices.Sort(got)
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("the alerts are %q, want %q", got, want)
			}
			return err
		}
	}
	eventually(t, "no alert is pending or fires", alertsAre())

	must(t, members[1].process.Kill())
	eventually(t, "the alerts show a member that is down", alertsAre("RldbMemberDown", "RldbNodeDown"))
	must(t, members[2].process.Kill())
	eventually(t, "the alert for the lost majority fires", func() error {
		return hasData(prometheus, `ALERTS{alertname="RldbSlotsWithoutMajority",alertstate="firing"}`)
	})
}
