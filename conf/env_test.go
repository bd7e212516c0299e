package conf

import (
	"maps"
	"strings"
	"testing"
)

// withEnv has the given variables, and a file /etc/rldb.json.
func withEnv(variables, file string) Sources {
	src := sources("", file)
	src.Environ = strings.Fields(variables)
	return src
}

func expectFault(t *testing.T, src Sources, want string) {
	t.Helper()
	got := faults(t, src)
	if len(got) != 1 || !strings.Contains(got[0], want) || strings.Contains(got[0], "hush") {
		t.Errorf("%s: %q, want %q", src.Environ, got, want)
	}
}

func TestVariablesOfServices(t *testing.T) {
	const variables = `X_SERVICE_HOST=10.0.0.1 X_SERVICE_PORT=9121 X_SERVICE_PORT_GOSSIP_UDP=26379 X_PORT=tcp://10.0.0.1:9121
		X_PORT_9121_TCP=tcp://10.0.0.1:9121 X_PORT_9121_TCP_PROTO=tcp X_PORT_9121_TCP_PORT=9121 X_PORT_9121_TCP_ADDR=10.0.0.1
		X_PORT_26379_UDP=udp://[fd00::1]:26379 X_PORT_26379_UDP_ADDR=fd00::1`
	defaults := texts(load(t, sources("", "")))
	for _, service := range []string{"RLDB", "RLDB_METRICS", "RLDB_TLS", "RLDB_CLUSTER", "RLDB_SHOP_2_MEMBERS"} {
		c := load(t, withEnv(strings.ReplaceAll(variables, "X_", service+"_"), ""))
		if !maps.Equal(texts(c), defaults) {
			t.Errorf("the variables of the service %s change a setting", service)
		}
	}
	for variable, want := range map[string]string{
		"RLDB_METRIC_PORT=9121":            "no such setting",
		"RLDB_METRICS_HOST=10.0.0.1":       "no such setting",
		"RLDB_METRICS_PORT_TCP=9121":       "no such setting",
		"RLDB_JION=tcp://10.0.0.1:6379":    "no such setting",
		"RLDB_METRICS_PORT=http://db:9121": "a whole number",
	} {
		expectFault(t, withEnv(variable, ""), want)
	}
}

func TestSecretsFromFiles(t *testing.T) {
	c := load(t, withEnv("RLDB_CLUSTER=yes RLDB_REQUIREPASS_FILE=/etc/rldb.json RLDB_CLUSTER_SECRET_FILE=../etc/rldb.json", " a b \r\n"))
	if c.Requirepass != " a b " || c.ClusterSecret != " a b " {
		t.Errorf("the secrets are %q and %q", string(c.Requirepass), string(c.ClusterSecret))
	}
	for _, tt := range []struct{ variables, file, want string }{
		{"RLDB_REQUIREPASS_FILE=/etc/rldb.json", "\n", "is empty"},
		{"RLDB_REQUIREPASS_FILE=/run/none", "", "/run/none"},
		{"RLDB_REQUIREPASS=hush RLDB_REQUIREPASS_FILE=/etc/rldb.json", "hush", "is given twice"},
		{"RLDB_MAXCLIENTS_FILE=/etc/rldb.json", "5", "no such setting"},
	} {
		expectFault(t, withEnv(tt.variables, tt.file), tt.want)
	}
}

func TestKubernetesPod(t *testing.T) {
	const api, member = " KUBERNETES_SERVICE_HOST=fd00::1 KUBERNETES_SERVICE_PORT=443", " RLDB_CLUSTER=yes RLDB_JOIN=a:1"
	if c := load(t, withEnv("RLDB_KUBERNETES_POD=rldb-3"+api+member, "")); c.KubernetesAPI != "[fd00::1]:443" {
		t.Errorf("the API server is %q", c.KubernetesAPI)
	}
	for variables, want := range map[string]string{
		"RLDB_KUBERNETES_POD=rldb" + api + member:           "as in rldb-0",
		"RLDB_KUBERNETES_POD=../rldb-3" + api + member:      "as in rldb-0",
		"RLDB_KUBERNETES_POD=rldb-3" + member:               "needs KUBERNETES_SERVICE_HOST",
		"RLDB_KUBERNETES_POD=rldb-3" + api:                  "without cluster-enabled",
		"RLDB_KUBERNETES_POD=rldb-3 RLDB_CLUSTER=yes" + api: "without join",
	} {
		expectFault(t, withEnv(variables, ""), want)
	}
}
