package test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestArchive(t *testing.T) {
	sums := released(t, "SHA256SUMS")
	checked := run(t, "env", "-C", filepath.Dir(sums), "sha256sum", "--check", "--strict", sums)
	contains(t, checked, runtime.GOARCH+".tar.gz: OK", ".deb: OK", ".rpm: OK", ".image.tar.gz: OK")

	dir := t.TempDir()
	run(t, "tar", "-C", dir, "--strip-components=1", "-xf", released(t, "*_linux_ARCH.tar.gz"))
	version := strings.Fields(run(t, filepath.Join(dir, "rldb"), "--version"))[1]
	contains(t, checked, "rldb_"+version+"_linux")
	for file, want := range map[string]string{
		"rldb.1": ".TH", "completions/rldb.bash": "complete", "completions/rldb.zsh": "#compdef",
		"linux/rldb.service": "Type=notify", "THIRD_PARTY": "Mozilla Public License",
	} {
		contains(t, run(t, "cat", filepath.Join(dir, file)), want)
	}
	chart := render(t)
	contains(t, chart.set.Spec.Template.Spec.Containers[0].Image, ":"+version)
}

func TestDistRefusesUnknownTarget(t *testing.T) {
	_, err := try("make", "-C", root, "dist", "TARGETS=windows/amd64", "DIST="+t.TempDir())
	contains(t, fmt.Sprint(err), "windows/amd64 is no target")
}

// TestRPM only reads the package, because there is no system to install it on.
func TestRPM(t *testing.T) {
	rpm := released(t, map[string]string{"amd64": "*.x86_64.rpm", "arm64": "*.aarch64.rpm"}[runtime.GOARCH])
	run(t, "rpm", "--checksig", "--nosignature", rpm)
	contains(t, run(t, "rpm", "-qp", "--queryformat", `[%{FILENAMES} %{FILEMODES:perms} %{FILEUSERNAME} %{FILEFLAGS:fflags}\n]`, rpm),
		"/usr/bin/rldb -rwxr-xr-x root", "/etc/rldb/rldb.json -rw-r----- rldb cn", "/usr/lib/systemd/system/rldb.service -rw-r--r--")
	contains(t, run(t, "rpm", "-qp", "--scripts", rpm), "useradd", "systemctl stop rldb")
}

// debianImage has systemd and redis-cli, but no Go. It is kept for later runs.
const debianImage = "rldb-test-debian:1"

// bootDebian starts a container in which systemd runs, and returns its name. It has no network but its own loopback.
func bootDebian(t *testing.T) string {
	if _, err := try("docker", "image", "inspect", debianImage); err != nil {
		dir := filepath.Join(scratch, "debian")
		run(t, "debootstrap", "--variant=minbase", "--include=systemd,systemd-sysv,dbus,redis-tools", "bookworm", dir)
		run(t, "tar", "-C", dir, "-cf", dir+".tar", ".")
		run(t, "docker", "import", dir+".tar", debianImage)
	}
	// systemd must write to the container's control group, and mount files for the unit's sandbox.
	const boot = `mount -o remount,bind,rw /sys/fs/cgroup/systemd || mount -o remount,bind,rw /sys/fs/cgroup
		exec /lib/systemd/systemd`
	name := unique + "-debian"
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(try("docker", "exec", name, "journalctl", "--no-pager", "--lines=60"))
		}
		run(t, "docker", "rm", "--force", name)
	})
	run(t, "docker", "run", "--detach", "--name", name, "--network=none", "--cgroupns=private", "--cap-add=SYS_ADMIN",
		"--tmpfs=/run", "--tmpfs=/run/lock", "--env=container=docker", debianImage, "sh", "-c", boot)
	eventually(t, func() error {
		_, err := try("docker", "exec", name, "systemctl", "is-active", "multi-user.target")
		return err
	})
	return name
}

func TestDeb(t *testing.T) {
	deb := released(t, "*_ARCH.deb")
	machine := bootDebian(t)
	run(t, "docker", "cp", deb, machine+":/opt/rldb.deb")
	const install = "apt-get install --yes --reinstall /opt/rldb.deb"
	for _, step := range []struct{ command, want string }{
		{"command -v go || echo none", "none"},
		{install, "To start rldb"},
		{"systemctl enable --now rldb && redis-cli SET greeting hello", "OK"},
		{"systemctl show --property=StatusText rldb", "ready at 127.0.0.1:6379"},
		{"cat /proc/$(systemctl show --value --property=MainPID rldb)/status", "NoNewPrivs:\t1\nSeccomp:\t2"},
		{"grep ' / / ' /proc/$(systemctl show --value --property=MainPID rldb)/mountinfo", " ro,"},
		{"systemd-analyze security --threshold=20 rldb | tail -n 1", "OK"},
		{"redis-cli CONFIG SET maxclients 777 && redis-cli CONFIG REWRITE", "OK\nOK"},

		// dpkg treats this as an upgrade.
		{install, "still runs the previous version"},
		{"systemctl restart rldb && redis-cli CONFIG GET maxclients", "777"},
		{"systemctl is-enabled rldb", "enabled"},

		{"systemctl kill --signal=KILL rldb && timeout 60 sh -c 'until redis-cli GET greeting; do sleep 0.2; done'", "hello"},
		{"systemctl show --property=NRestarts rldb", "=1"},
		// Go ends the process at SIGQUIT as it does after a panic.
		{`systemctl kill --signal=QUIT rldb && timeout 60 sh -c 'until systemctl show rldb | grep -x NRestarts=2 &&
			redis-cli GET greeting; do sleep 0.2; done'`, "hello"},

		{"apt-get remove --yes rldb && ! redis-cli PING && ! test -e /usr/bin/rldb && cat /etc/rldb/rldb.json", "777"},
		{"apt-get purge --yes rldb && ! test -e /etc/rldb/rldb.json && echo purged", "purged"},
		{install + " && systemctl enable --now rldb && redis-cli GET greeting", "hello"},

		// A member starts under the same restrictions, although it cannot be ready without the others.
		{`echo '{"cluster": true, "bind": ["*"], "join": ["127.0.0.1:7500"], "dir": "member"}' >/etc/rldb/rldb.json &&
			systemctl restart rldb && systemctl show --property=StatusText rldb`, "not ready"},
		{`echo '{"prot": 1}' >/etc/rldb/rldb.json && ! systemctl restart rldb && systemctl is-failed rldb`, "failed"},
	} {
		out := run(t, "docker", "exec", machine, "bash", "-o", "pipefail", "-c", step.command)
		t.Logf("%s\n%s", step.command, out[strings.LastIndexByte(out, '\n')+1:])
		contains(t, out, step.want)
	}
}

// TestGoInstall installs the last commit as a user would, but git takes it from this repository.
func TestGoInstall(t *testing.T) {
	const module = "github.com/rldb/rldb"
	dir := t.TempDir()
	commit := run(t, "git", "rev-parse", "HEAD")
	run(t, "git", "init", "--bare", "--initial-branch=main", dir+"/rldb.git")
	run(t, "git", "-C", dir+"/rldb.git", "fetch", "--update-shallow", run(t, "git", "rev-parse", "--show-toplevel"), "HEAD:main")
	config := fmt.Sprintf("[url \"file://%s/rldb.git\"]\n\tinsteadOf = https://%s\n", dir, module)
	must(t, os.WriteFile(dir+"/gitconfig", []byte(config), 0o600))
	proxies := "file://" + run(t, "go", "env", "GOMODCACHE") + "/cache/download," + run(t, "go", "env", "GOPROXY")
	run(t, "env", "-C", dir, "GIT_CONFIG_GLOBAL="+dir+"/gitconfig", "GIT_ALLOW_PROTOCOL=file", "GONOPROXY="+module,
		"GOPROXY="+proxies, "GOSUMDB=off", "GOMODCACHE="+dir+"/modules", "GOBIN="+dir, "CGO_ENABLED=0",
		"go", "install", "-trimpath", "-modcacherw", module+"@latest")
	contains(t, run(t, dir+"/rldb", "--version"), "(commit "+commit[:12]+")")
}
