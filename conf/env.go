package conf

import (
	"regexp"
	"strings"
)

const (
	envPrefix  = "RLDB_"
	envFile    = "RLDB_CONFIG" // the name of the config file, as in --config
	fileSuffix = "_FILE"       // after the variable of a secret: the value is the name of a file with the secret
)

// environment is the settings in the environment.
type environment struct {
	found
	file string // the config file, or ""
}

// parseEnv parses the variables that begin with RLDB_.
func parseEnv(src Sources) environment {
	var e environment
	for _, entry := range src.Environ {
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
		} else if r := findEnv(strings.TrimSuffix(name, fileSuffix)); r != nil && r.secret {
			e.addSecret(r, source, value, src)
		} else {
			e.fault(source, "there is no such setting; --help lists them")
		}
	}
	return e
}

// addSecret adds the secret in a file, without the line breaks at its end. An empty file is a fault, because an empty
// secret would turn the protection off.
func (e *environment) addSecret(r *row, source, file string, src Sources) {
	data, err := src.ReadFile(absolute(src.Dir, file))
	text := strings.TrimRight(string(data), "\r\n")
	switch {
	case err != nil:
		e.fault(source, err.Error())
	case text == "":
		e.fault(source, "the file "+quote(file)+" is empty")
	default:
		e.add(setting{row: r, source: source, text: text})
	}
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

// serviceName matches the variables that Kubernetes sets in all pods for a service such as "rldb" or "rldb-metrics":
// RLDB_METRICS_SERVICE_HOST, RLDB_METRICS_SERVICE_PORT_HTTP, RLDB_METRICS_PORT_9121_TCP_ADDR and so on.
var serviceName = regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT(_\w+)?|PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?)$`)

// serviceURL matches the value of a service's variable that ends with _PORT. Its name may be that of a setting.
var serviceURL = regexp.MustCompile(`^(tcp|udp|sctp)://`)

// isOthers reports whether a variable with our prefix is not a setting. Tests use RLDB_TEST_*, docker-compose.yml uses
// RLDB_PORT_1, and Kubernetes describes services.
func isOthers(name, value string) bool {
	rest := strings.TrimPrefix(name, envPrefix)
	for _, prefix := range []string{"TEST_", "SERVICE_HOST", "SERVICE_PORT", "PORT_"} {
		if strings.HasPrefix(rest, prefix) {
			return true
		}
	}
	return rest == "PORT" && strings.Contains(value, "://") ||
		strings.HasSuffix(name, "_PORT") && serviceURL.MatchString(value) ||
		serviceName.MatchString(name)
}
