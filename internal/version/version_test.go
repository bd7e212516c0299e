package version

import (
	"runtime/debug"
	"testing"
)

func TestFromInfo(t *testing.T) {
	const (
		revision = "0123456789abcdef0123456789abcdef01234567"
		short    = "0123456789ab"
		other    = "fedcba987654"
	)
	repository := func(modified string) []debug.BuildSetting {
		return []debug.BuildSetting{{Key: "vcs.revision", Value: revision}, {Key: "vcs.modified", Value: modified}}
	}
	command := func(version string, settings []debug.BuildSetting) debug.BuildInfo {
		return debug.BuildInfo{Main: debug.Module{Path: module, Version: version}, Settings: settings}
	}
	embedded := func(version string, replace *debug.Module) debug.BuildInfo {
		return debug.BuildInfo{
			Main: debug.Module{Path: "example.org/app", Version: "v7.0.0"}, Settings: repository("true"),
			Deps: []*debug.Module{{Path: "example.org/lib", Version: "v8.0.0"}, {Path: module, Version: version, Replace: replace}},
		}
	}
	for _, tt := range []struct {
		name   string
		info   debug.BuildInfo
		linked string
		want   Build
	}{
		{"no information", debug.BuildInfo{}, "", Build{fallback, ""}},
		{"no repository", command("(devel)", nil), "", Build{fallback, ""}},
		{"commit from the linker", command("(devel)", nil), revision, Build{fallback, short}},
		{"the repository overrides the linker", command("(devel)", repository("false")), other, Build{fallback, short}},
		{"tag", command("v1.2.3", repository("false")), "", Build{"1.2.3", short}},
		{"tag with changes", command("v1.2.3+dirty", repository("true")), "", Build{"1.2.3", short + "-dirty"}},
		{"tag of a pre-release", command("v1.2.3-rc.1", nil), "", Build{"1.2.3-rc.1", ""}},
		{"no tag yet", command("v0.0.0-20260102030405-"+short+"+dirty", repository("true")), "", Build{fallback, short + "-dirty"}},
		{"installed commit after a tag", command("v0.2.1-0.20260102030405-"+other, nil), "", Build{fallback, other}},
		{"embedded tag", embedded("v1.2.3", nil), "", Build{"1.2.3", ""}},
		{"embedded commit", embedded("v0.0.0-20260102030405-"+other, nil), "", Build{fallback, other}},
		{"replaced by a directory", embedded("v0.0.0-00010101000000-000000000000", &debug.Module{Version: "(devel)"}), "",
			Build{fallback, ""}},
		{"replaced by a fork", embedded("v1.2.3", &debug.Module{Version: "v1.2.4"}), "", Build{"1.2.4", ""}},
	} {
		if got := fromInfo(&tt.info, tt.linked); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestString(t *testing.T) {
	for b, want := range map[Build]string{{"1.2.3", ""}: "1.2.3", {"1.2.3", "abc"}: "1.2.3 (commit abc)"} {
		if got := b.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
