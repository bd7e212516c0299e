// Package version finds rldb's version and commit in Go's build information. It works for the command rldb, and for a
// program that embeds a node. Nothing may depend on the result: it is only shown.
package version

import (
	"cmp"
	"regexp"
	"runtime/debug"
	"strings"
)

const (
	module = "github.com/rldb/rldb"

	// fallback is the version of this source tree. It is used unless the build is of a tag.
	fallback = "0.3.0"

	commitDigits = 12 // as in a pseudo-version
)

// linkedCommit is the commit of a build that has no repository. The Dockerfile sets it with the linker's flag -X.
var linkedCommit string

// Build says what was built.
type Build struct {
	Version string // such as "0.3.0"
	Commit  string // 12 digits, and "-dirty" if files were changed; "" if it is unknown
}

// String returns the version, and the commit if it is known: "0.3.0 (commit 0123456789ab)".
func (b Build) String() string {
	if b.Commit == "" {
		return b.Version
	}
	return b.Version + " (commit " + b.Commit + ")"
}

// Current returns the build of rldb in this program.
func Current() Build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = new(debug.BuildInfo)
	}
	return fromInfo(info, linkedCommit)
}

// pseudoVersion matches the end of a version that Go has made up for a commit without a tag.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})$`)

// fromInfo returns the build that a program's information describes. linked is the commit if info has none.
func fromInfo(info *debug.BuildInfo, linked string) Build {
	version, _, _ := strings.Cut(moduleVersion(info), "+") // without +dirty
	b := Build{Version: fallback, Commit: abbreviate(linked)}
	if m := pseudoVersion.FindStringSubmatch(version); m != nil {
		b.Commit = m[1]
	} else if tag, ok := strings.CutPrefix(version, "v"); ok {
		b.Version = tag
	}
	if info.Main.Path == module { // otherwise the settings describe the repository of another program
		b.Commit = cmp.Or(repositoryCommit(info.Settings), b.Commit)
	}
	return b
}

// moduleVersion returns the version of rldb's module, or of its replacement. For a directory it is "(devel)" or "".
func moduleVersion(info *debug.BuildInfo) string {
	if info.Main.Path == module {
		return info.Main.Version
	}
	for _, m := range info.Deps {
		if m.Path == module {
			return cmp.Or(m.Replace, m).Version
		}
	}
	return ""
}

// repositoryCommit returns the commit of the main module, or "".
func repositoryCommit(settings []debug.BuildSetting) string {
	var commit, suffix string
	for _, s := range settings {
		switch {
		case s.Key == "vcs.revision":
			commit = abbreviate(s.Value)
		case s.Key == "vcs.modified" && s.Value == "true":
			suffix = "-dirty"
		}
	}
	if commit == "" {
		return ""
	}
	return commit + suffix
}

func abbreviate(commit string) string { return commit[:min(len(commit), commitDigits)] }
