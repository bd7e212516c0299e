package backups

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	format        = 1
	partBytes     = 16 << 20
	mostParts     = 100_000
	manifestBytes = 16 << 20 // enough for mostParts

	namePrefix = "rldb-"
	idTime     = "20060102T150405.000Z"
)

// objectName matches the objects of back-ups, and what a directory keeps of an interrupted write. Its groups are the ID
// and the ending.
var objectName = regexp.MustCompile(`^rldb-(\d{8}T\d{6}\.\d{3}Z-[a-z2-7]{6})\.((?:\d{6}|manifest|claim)(?:\.part)?)$`)

// The endings of the objects that are not parts.
const (
	manifestEnding = "manifest"
	claimEnding    = "claim"
)

func nameOf(id, ending string) string { return namePrefix + id + "." + ending }

// partEnding returns the ending of the part with an index.
func partEnding(index int) string { return fmt.Sprintf("%06d", index+1) }

// newID returns a unique ID. IDs sort by their times.
func newID(began time.Time) string {
	return began.UTC().Format(idTime) + "-" + strings.ToLower(rand.Text()[:6])
}

// timeOf returns the time in an ID, or the zero time if it is no valid one.
func timeOf(id string) time.Time {
	text, _, _ := strings.Cut(id, "-")
	t, _ := time.Parse(idTime, text)
	return t
}

// part describes an object with data.
type part struct {
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

func partOf(data []byte) part { return part{int64(len(data)), fmt.Sprintf("%x", sha256.Sum256(data))} }

// manifest is the content of a manifest.
type manifest struct {
	Format int `json:"format"`
	Backup
	Parts []part `json:"parts"`
}

// sealed is a manifest as it is stored.
type sealed struct {
	SHA256   string          `json:"sha256"`
	Manifest json.RawMessage `json:"manifest"`
}

func encodeManifest(b Backup) ([]byte, error) {
	content, err := json.Marshal(manifest{format, b, b.parts})
	if err != nil {
		return nil, err
	}
	return json.Marshal(sealed{partOf(content).SHA256, content})
}

// decodeManifest decodes the manifest of the back-up with an ID.
func decodeManifest(id string, data []byte) (Backup, error) {
	var s sealed
	if json.Unmarshal(data, &s) != nil || partOf(s.Manifest).SHA256 != s.SHA256 {
		return Backup{}, errors.New("its manifest does not match its checksum")
	}
	var m manifest
	err := json.Unmarshal(s.Manifest, &m)
	badSize := func(p part) bool { return p.Size <= 0 || p.Size > partBytes }
	switch {
	case m.Format > format:
		return Backup{}, fmt.Errorf("it has format %d, which only a later version of rldb reads", m.Format)
	case err != nil, m.Format != format, m.ID != id, len(m.Parts) == 0, slices.ContainsFunc(m.Parts, badSize),
		m.Damage != "", m.Kind != Scheduled && m.Kind != Manual && m.Kind != Stopped:
		return Backup{}, errors.New("its manifest is not valid")
	}
	m.Backup.parts = m.Parts
	return m.Backup, nil
}
