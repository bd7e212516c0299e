#!/usr/bin/env bash
# Runs every check and every test of rldb, as CI does. It needs Go and packages of Debian (or Ubuntu). If it runs as
# root it installs the missing ones.
#
#   ./check.sh          everything, in the short forms (about 25 minutes on two cores)
#   ./check.sh --soak   the long forms of the tests, too; this needs root and a running Docker
set -euo pipefail
cd "$(dirname "$0")"

step() { printf '\n== %s (after %d s)\n' "$*" $SECONDS; }

# At the end, also after an error, the installation may finish, files are deleted and a process group is ended.
installer='' policy='' background='' staticcheck=''
clean() {
  [ -z "$installer" ] || wait "$installer" || true
  rm -f "$policy" "$staticcheck"
  [ -z "$background" ] || kill -- "-$background" 2>/dev/null || true
}
trap clean EXIT

# need PACKAGE COMMAND...: the commands are in this package of Debian.
missing=()
need() {
  local package=$1 command
  shift
  for command in "$@"; do
    command -v "$command" >/dev/null || { missing+=("$package"); return 0; }
  done
}

# The installation goes on in the background, because the first checks need only Go.
install_missing() {
  need git git
  need make make
  need gcc gcc
  need redis-server redis-server
  need redis-tools redis-cli redis-benchmark
  need iproute2 ip
  need nftables nft
  if [ -z "$short" ]; then
    need debootstrap debootstrap
    need rpm rpm
    need chromium chromium
    need prometheus prometheus promtool
    need zsh zsh
    need fish fish
    need groff-base groff
    command -v dpkg >/dev/null && ! dpkg -s fonts-dejavu-core >/dev/null 2>&1 && missing+=(fonts-dejavu-core)
  fi
  command -v dpkg >/dev/null && ! dpkg -s libc6-dev >/dev/null 2>&1 && missing+=(libc6-dev)
  [ ${#missing[@]} -eq 0 ] && return
  if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null; then
    echo "The tests need: ${missing[*]}. Install them (Debian: apt-get install ${missing[*]}), or run this as root." >&2
    exit 1
  fi
  step "installing ${missing[*]}"
  # Debian starts the servers that it installs, unless this file forbids it. The tests start their own.
  if [ ! -e /usr/sbin/policy-rc.d ]; then
    policy=/usr/sbin/policy-rc.d
    printf '#!/bin/sh\nexit 101\n' >$policy
    chmod +x $policy
  fi
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive \
    apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "${missing[@]}" &
  installer=$!
}

# These packages do not wait for real time, so their tests can run beside the integration tests, which mostly wait.
simulated='./engine/memory ./replication/coordinator ./replication/repair ./replication/replica'
# These run one goroutine at a time, so the race detector only makes them slow. Only a soak uses it for them.
pure='./collection ./command/internal/datatype ./engine/delta ./eviction ./glob ./integration/run ./lua/... ./membership/change
  ./rdb ./record ./replication/quorum ./replication/slotlog ./ring ./textfile'
sequential="$pure ./sim"

# internal/apicheck is a module of its own, which ./... leaves out.
api_check() (
  cd internal/apicheck
  go mod tidy -diff
  go vet .
  "$staticcheck" .
  go test -vet=off .
  go run .
)

# long_module DIRECTORY: a module of its own, whose tests need heavy libraries or tools.
long_module() (
  step "the module $1"
  cd "$1"
  go mod tidy -diff
  go vet ./...
  "$staticcheck" ./...
  go test -vet=off -count=1 -timeout 60m ./...
)

# What only a soak runs.
long_checks() {
  step "completion and the man page, with their tools"
  go vet -tags shells ./internal/cli
  "$staticcheck" -tags shells ./internal/cli
  go test -vet=off -tags shells -run Tool ./internal/cli
  long_module internal/console/browser
  long_module monitoring
  go -C packaging/nfpm mod tidy -diff
  long_module packaging/test
}

# Checks that run whenever the tests in the foreground leave a processor idle.
background_checks() {
  renice -n 19 -p $BASHPID >/dev/null
  step "go.mod is tidy"
  go mod tidy -diff
  step "staticcheck"
  go build -o "$staticcheck" honnef.co/go/tools/cmd/staticcheck # go tool would ignore GOFLAGS, and compile more
  "$staticcheck" ./...
  step "the Go API of the releases"
  api_check
  step "builds for other systems"
  # The short form takes only the packages that have files for some systems, and what they import.
  portable=${short:+./command ./engine/bitcask ./engine/memory ./system ./uring}
  for target in darwin/arm64 ${RLDB_SOAK:+linux/arm64}; do
    # This compiles them again, which is faster without optimizations.
    # shellcheck disable=SC2086
    GOOS=${target%/*} GOARCH=${target#*/} go build -gcflags='all=-N -l -dwarf=false' -o /dev/null ${portable:-.}
  done
  # The race detector replaces buffers in mapped memory, allocates more, and is slow.
  step "tests of memory and of crashes at every place, without the race detector"
  go test -vet=off ./resp ./command ./engine/memory ./engine/bitcask
  go test -vet=off -run "^($slow_clusters)\$" ./node
  step "simulated clusters and pure packages"
  # shellcheck disable=SC2086
  go test -vet=off $pure
  go test -vet=off -short ./sim
  step "simulations, with the race detector"
  # shellcheck disable=SC2086
  CGO_ENABLED=1 go test -vet=off -race $short -timeout 30m -skip "$unraced" $simulated
  step "commands with a slow engine"
  RLDB_TEST_ENGINE=slow go test -vet=off -timeout 30m ./command
  step "commands with a coordinator"
  RLDB_TEST_ENGINE=cluster go test -vet=off -timeout 30m ./command
}

command -v go >/dev/null || { echo "rldb is built with Go 1.26 or later: https://go.dev/dl" >&2; exit 1; }
short=-short # fewer seeds of what the race detector makes slow
[ "${1:-}" = "--soak" ] && export RLDB_SOAK=1 short=
[ -n "$short" ] || docker info >/dev/null || { echo "The long form needs a running Docker." >&2; exit 1; }
# These tests run only in the background, without the race detector. Two measure memory and disk space, and the others
# are slow with it.
slow_clusters='TestIdleWaitersInCluster|TestClusterRefusesBeforeAllocating|TestLargeTemporaryValueInCluster|TestAStringStaysSmallEnoughToCopy'
slow_clusters+='|TestSwapInCluster|TestSpreadDatabases|TestFlushInScripts'
unraced="^(TestIndexBytes|TestDiskUse${short:+|TestEditsCutAtEveryByte|TestBytesOfEdits|TestScriptCache|TestCopyOfLargeCollection|TestRestoreChecksPages|$slow_clusters})\$"
install_missing
# Much of the time is spent on compiling and linking. So everything without the race detector is compiled with the same
# settings; nothing gets information for debuggers; and vet runs once.
export CGO_ENABLED=0 GOFLAGS="${GOFLAGS:-} -gcflags=all=-dwarf=false -ldflags=-w"
# The race detector needs cgo, and with cgo Pebble includes zstd in C, which rldb does not use.
export CGO_CFLAGS=-O0
# By default a program with the race detector waits for a second before it exits.
export GORACE="${GORACE:-} atexit_sleep_ms=0"

step "gofmt"
unformatted=$(gofmt -l .)
[ -z "$unformatted" ] || { echo "gofmt would change: $unformatted" >&2; exit 1; }
step "go vet"
go vet ./...
step "static binary"
go build -o /dev/null .
step "docs, layers and style"
go test -vet=off .
[ -z "$installer" ] || wait "$installer"
installer='' staticcheck=$(mktemp)
set -m # gives the background checks a process group of their own
background_checks >background.log 2>&1 &
background=$!
set +m
step "tests, with the race detector"
# shellcheck disable=SC2086
packages=$(go list ./... | grep -vxF "$(go list . ./integration $simulated ${short:+$sequential})")
# shellcheck disable=SC2086
CGO_ENABLED=1 go test -vet=off -race $short -timeout 30m -skip "$unraced" $packages

step "integration tests" # a test that fails runs a second time by itself: see integration/run
go run ./integration/run
wait "$background" || { cat background.log; exit 1; }
background='' # another process may get its number
cat background.log
[ -n "$short" ] || long_checks
step "all checks passed"
grep '^FLAKY: ' integration.log || true
