package conf

import (
	"errors"
	"math"
	"strings"
)

func backupKeys(c *Config) []row {
	return []row{
		{name: "backup-to", secret: true, kind: word[string]{&c.BackupTo, "s3://BUCKET/PREFIX, or an absolute path", isBackupPlace},
			doc: "place of scheduled back-ups; one member of a cluster makes each; without it there is no schedule"},
		{name: "backup-interval", def: "3600", kind: seconds(&c.BackupInterval, 1, math.MaxInt32),
			doc: "time between two scheduled back-ups"},
		{name: "backup-keep", def: "24", kind: number[int]{&c.BackupKeep, 1, 0, 10000},
			doc: "scheduled back-ups that are kept when a new one is complete; 0 deletes none"},
		{name: "s3-endpoint", secret: true, kind: word[string]{&c.S3Endpoint, "https://HOST[:PORT] or http://HOST[:PORT]", isEndpoint},
			doc: "address of the S3-compatible storage"},
		{name: "s3-region", kind: word[string]{&c.S3Region, "up to 64 letters, digits, dots, dashes and underscores", isZone},
			doc: "region of the bucket; without it, that in the name of an endpoint of AWS, or us-east-1"},
		{name: "s3-credentials", kind: file(&c.S3Credentials),
			doc: "file with the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…, read at each use; without it, these variables"},
		{name: "s3-ca", kind: file(&c.S3CA),
			doc: "PEM file with the authorities that sign the certificate of the storage; without it, those of the system"},
	}
}

// errCredentialsInURL keeps credentials out of CONFIG GET.
var errCredentialsInURL = errors.New("argument must not contain credentials or a query: use s3-credentials")

func isBackupPlace(text string) error {
	switch {
	case text == "" || strings.HasPrefix(text, "/") || strings.HasPrefix(text, "file:///"):
		return isPath(text)
	case !strings.HasPrefix(text, "s3://"):
		return errors.New("argument must begin with s3:// or a slash")
	case strings.ContainsAny(text, "@?"):
		return errCredentialsInURL
	}
	return nil
}

func isEndpoint(text string) error {
	switch {
	case text != "" && !strings.HasPrefix(text, "https://") && !strings.HasPrefix(text, "http://"):
		return errors.New("argument must begin with https:// or http://")
	case strings.ContainsAny(text, "@?"):
		return errCredentialsInURL
	}
	return nil
}

// backupClashes finds the faults of the keys for back-ups. The keys of the storage are allowed without a schedule,
// because rldb backup and rldb restore read their variables, too.
func backupClashes(c *Config) []clash {
	const reason = "has no effect without backup-to"
	switch {
	case c.BackupTo == "":
		return []clash{{[]string{"backup-interval", "backup-to"}, reason, true}, {[]string{"backup-keep", "backup-to"}, reason, true}}
	case strings.HasPrefix(c.BackupTo, "s3://") && c.S3Endpoint == "":
		return []clash{{keys: []string{"backup-to", "s3-endpoint"}, reason: "s3:// needs s3-endpoint"}}
	}
	return nil
}

// settleBackups takes the credentials for the storage from the environment. They are no keys, so that CONFIG GET
// cannot show them.
func (l *loader) settleBackups(environ []string) {
	for _, entry := range environ {
		name, _, _ := strings.Cut(entry, "=")
		if l.cfg.BackupTo != "" && (name == "AWS_ACCESS_KEY_ID" || name == "AWS_SECRET_ACCESS_KEY" || name == "AWS_SESSION_TOKEN") {
			l.cfg.S3Environ = append(l.cfg.S3Environ, Secret(entry))
		}
	}
}
