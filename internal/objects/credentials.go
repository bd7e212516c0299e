package objects

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// Credentials sign the requests to S3-compatible storage.
type Credentials struct {
	ID, Secret string
	Token      string // only temporary credentials have one
}

// CredentialsIn returns the credentials in an environment, as os.Environ returns it.
func CredentialsIn(environ []string) (c Credentials) {
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		c.set(name, value)
	}
	return c
}

// set takes the value of a variable. It ignores unknown names.
func (c *Credentials) set(name, value string) {
	value = strings.TrimSpace(value)
	switch name {
	case "AWS_ACCESS_KEY_ID":
		c.ID = value
	case "AWS_SECRET_ACCESS_KEY":
		c.Secret = value
	case "AWS_SESSION_TOKEN":
		c.Token = value
	}
}

// readCredentials reads a file with the same variables, one on each line, in upper or lower case.
func readCredentials(path string) (c Credentials, _ error) {
	text, err := os.ReadFile(path)
	if failure, ok := errors.AsType[*fs.PathError](err); ok { // the path may be a secret that was passed by mistake
		err = failure.Err
	}
	if err != nil {
		return c, fmt.Errorf("the file of s3-credentials cannot be read: %v", err)
	}
	profiles := 0
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(strings.TrimSpace(line), "[") {
			profiles++
		}
		name, value, _ := strings.Cut(line, "=")
		c.set(strings.ToUpper(strings.TrimSpace(name)), strings.Trim(strings.TrimSpace(value), `"'`))
	}
	switch {
	case profiles > 1:
		return Credentials{}, fmt.Errorf("%s has several profiles: use a file with only one", path)
	case c.ID == "" || c.Secret == "":
		return Credentials{}, fmt.Errorf("%s needs the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=…", path)
	}
	return c, nil
}

// hide removes the credentials from a text, because servers repeat them in their errors.
func (c Credentials) hide(text string) string {
	for _, secret := range []string{c.Token, c.Secret, c.ID} {
		if secret != "" {
			text = strings.ReplaceAll(text, secret, "(hidden)")
		}
	}
	return text
}
