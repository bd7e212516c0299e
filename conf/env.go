package conf

import "strings"

const (
	envPrefix = "RLDB_"
	envFile   = "RLDB_CONFIG" // the name of the config file, as in --config
)

// environment is the settings in the environment.
type environment struct {
	found
	file string // the config file, or ""
}

// parseEnv parses the variables that begin with RLDB_.
func parseEnv(environ []string) environment {
	var e environment
	for _, entry := range environ {
		name, value, ok := strings.Cut(entry, "=")
		if !ok || !strings.HasPrefix(name, envPrefix) || isOthers(name, value) {
			continue
		}
		if name == envFile {
			e.file = value
			continue
		}
		source := "environment " + name
		if r := findEnv(name); r != nil {
			e.add(setting{row: r, source: source, text: value})
		} else {
			e.fault(source, "there is no such setting; --help lists them")
		}
	}
	return e
}

// findEnv returns the row of a variable, or nil.
func findEnv(variable string) *row {
	for r := range rows(table) {
		if variable == envName(r.name) || r.alias != "" && variable == envName(r.alias) {
			return r
		}
	}
	return nil
}

// envName returns the environment variable of a key.
func envName(key string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(key, "-", "_"))
}

// isOthers reports whether a variable with our prefix is not a setting. Tests use RLDB_TEST_*. If
// there is a service called "rldb", Kubernetes sets RLDB_SERVICE_HOST, RLDB_PORT_6379_TCP_ADDR and so
// on in all pods, and RLDB_PORT to a URL. A node must start there too.
func isOthers(name, value string) bool {
	rest := strings.TrimPrefix(name, envPrefix)
	for _, prefix := range []string{"TEST_", "SERVICE_HOST", "SERVICE_PORT", "PORT_"} {
		if strings.HasPrefix(rest, prefix) {
			return true
		}
	}
	return rest == "PORT" && strings.Contains(value, "://")
}
