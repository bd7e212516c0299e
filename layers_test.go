package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/rldb/rldb"

// layers are the packages of this module that each package may import, as docs/internals/architecture.md
// explains, and why it may not import more. Packages that are not listed fail the test.
var layers = map[string]struct{ may, why string }{
	"": {"internal/cli", "main only calls the command"},
	"internal/cli": {`certs clock cluster command conf engine engine/bitcask engine/lsm internal/dump internal/probe
		internal/progress internal/version node rdb replication/replica system transfer
		internal/overview internal/backups internal/objects`,
		"the command starts nodes through package node, and reads only the directories of stopped ones"},
	"node": {`certs clock cluster command conf engine engine/bitcask engine/lsm engine/memory eviction internal/dump
		internal/kube internal/probe internal/version membership metrics rdb record replication/peer replication/replica resp system
		transfer uring internal/console internal/backups internal/objects`,
		"node wires the parts, and must not know the command"},
	"node/nodetest":    {"internal/probe node", "the helper for tests knows nodes only from outside"},
	"internal/dump":    {"command engine rdb replication/replica", "it reads keys, and must not know where they go"},
	"internal/kube":    {"", "it asks Kubernetes, and must not know what a node does with the answer"},
	"internal/probe":   {"", "it asks a node as a client does"},
	"internal/version": {"", "the version comes from the build alone"},

	"internal/progress": {"", "a bar does not depend on the work that it shows"},
	"internal/overview": {"", "it asks the members as a client does"},
	"internal/console":  {"acl internal/overview", "it shows what a client can ask for, and must not know how a node is wired"},

	"cluster": {`clock command engine eviction membership metrics record replication replication/coordinator replication/exact
		replication/holdings replication/peer replication/repair replication/replica replication/task ring system`,
		"a node's part in its cluster must not know the configuration, certificates or clients' connections"},
	"system":     {"", "what the operating system gives does not depend on what it is for"},
	"conf":       {"glob system textfile", "the configuration knows nothing of what it configures; only the deprecated Disk uses system"},
	"glob":       {"", "pure"},
	"textfile":   {"", "pure"},
	"certs":      {"textfile", "certificates must not know who connects, nor the rest of the configuration"},
	"clock":      {"", "the node's time must not know keys, connections or who is a member"},
	"prefetch":   {"", "the processor's caches do not depend on what the bytes mean"},
	"rdb":        {"", "Redis's formats are pure"},
	"transfer":   {"glob rdb ring system", "the tools that move data are clients: they must not know how a node works"},
	"uring":      {"", "system calls do not depend on what the bytes mean"},
	"resp":       {"prefetch uring", "the front end must not know what commands mean or where data is stored"},
	"collection": {"", "collections must not know where they are stored"},
	"acl":        {"glob textfile", "users must not know connections, nodes or what commands do"},
	"eviction":   {"", "policies are pure"},
	"lua": {"lua/internal/compile lua/internal/number lua/internal/vm",
		"scripts are pure: commands, keys and replies are the Host's"},
	"lua/internal/compile": {"lua/internal/syntax lua/internal/vm", "the compiler must not know the libraries"},
	"lua/internal/number":  {"", "numbers are pure"},
	"lua/internal/syntax":  {"lua/internal/number", "the parser must not know the machine"},
	"lua/internal/vm":      {"lua/internal/number", "the machine must not know the syntax or the libraries"},
	"command/internal/datatype": {"collection engine eviction glob rdb record replication/replica resp",
		"a handler only replies and decides: it must not know clients, the server or other nodes"},
	"command": {`acl collection command/internal/datatype engine eviction glob lua metrics prefetch rdb record replication/coordinator
		replication/holdings replication/replica resp ring`,
		"commands must not know wire bytes, peers or the configuration"},
	"metrics": {"", "figures look the same wherever they come from"},
	"replication": {`engine record replication/coordinator replication/exact replication/quorum replication/remote replication/repair
		replication/holdings replication/replica replication/task ring`,
		"replication must not know sockets, the configuration or the member map"},
	"replication/replica": {"clock collection engine eviction prefetch record replication/slotlog ring",
		"a replica must not know quorums or commands"},
	"replication/holdings": {"replication/slotlog ring", "the choice of sources is pure"},
	"replication/slotlog":  {"engine/delta prefetch record ring", "the rules of the log are pure"},
	"replication/exact": {"engine prefetch record replication/replica replication/slotlog replication/task ring",
		"the logs must not know sockets, plain quorums or commands"},
	"replication/peer": {"clock", "peers carry bytes and must not know what they mean"},
	"replication/quorum": {`record ring`,
		"quorums decide: they must not know sockets, engines or the replica's code"},
	"replication/coordinator": {`engine prefetch record replication/exact replication/quorum replication/replica replication/task ring`,
		"a coordinator must not know sockets or bytes of frames"},
	"replication/remote": {`engine record replication/coordinator replication/replica replication/task ring`,
		"requests between nodes must not know sockets"},
	"replication/repair": {`engine record replication/coordinator replication/quorum replication/remote
		replication/replica replication/task ring`,
		"repair must not know sockets or commands"},
	"replication/task": {"", "tasks do not know what they do"},
	"record":           {"", "records are pure"},
	"ring":             {"", "the ring is pure"},
	"membership/wire":  {"", "how values are encoded does not depend on what they mean"},
	"membership/change": {`membership/wire ring`,
		"decisions on rings do not depend on how messages travel"},
	"membership": {`membership/change membership/wire ring system`,
		"membership must not know keys, commands or peer frames"},
	"engine":        {"", "engines must not know what entries mean"},
	"engine/memory": {"engine prefetch", "engines must not know what entries mean"},
	"engine/delta":  {"engine", "differences do not depend on what the bytes mean"},
	"engine/lsm":    {"engine engine/delta engine/memory", "engines must not know what entries mean"},
	"engine/bitcask": {`engine engine/delta engine/memory uring`,
		"engines must not know what entries mean; bitcask's index is a memory engine of places"},
	"engine/enginetest": {"engine", "engines must not know what entries mean"},
	"sim": {`clock collection engine membership membership/change record replication replication/coordinator replication/exact
		replication/remote replication/repair replication/replica replication/slotlog replication/task ring sim/coroutine`,
		"a simulated node is what package node makes of its parts, without sockets"},
	"internal/backups": {"internal/objects metrics transfer",
		"back-ups must not know how a node works"},
	"internal/objects": {"system",
		"storage must not know what the bytes mean"},
	"internal/objects/s3test": {"",
		"the storage for tests knows no client"},
	"sim/coroutine":   {"replication/task", "tasks do not know what they do"},
	"integration":     {"", "integration tests drive the real binary from outside"},
	"integration/run": {"", "it runs go test, and knows no test"},
	"bench":           {"", "benchmarks drive real binaries from outside"},
}

// only lists the packages that may import an external package, or one of this module that few may know.
var only = map[string]string{
	"github.com/tidwall/redcon": "resp",
	// bench disturbs clusters, and how long users are without writes depends on the client.
	"github.com/redis/go-redis/v9":     "node internal/cli internal/overview cluster transfer integration bench",
	"golang.org/x/sys/unix":            "resp uring clock engine/memory engine/bitcask engine/lsm integration",
	"github.com/minio/minio-go/v7":     "internal/objects",
	"github.com/spaolacci/murmur3":     "engine record ring",
	"github.com/hashicorp/memberlist":  "membership",
	"github.com/cockroachdb/pebble/v2": "engine/lsm",
	module + "/engine/memory": `node command replication replication/coordinator replication/remote replication/repair
		replication/replica replication/exact cluster engine/bitcask`,
	module + "/conf":                       ". node internal/cli",
	"github.com/johannesboyne/gofakes3":    "internal/objects/s3test",
	"github.com/prometheus/client_golang/": "",
}

type goPackage struct {
	ImportPath                         string
	Imports, TestImports, XTestImports []string
}

func TestLayers(t *testing.T) {
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports,TestImports,XTestImports", "./...").Output()
	if err != nil {
		t.Fatal(err)
	}
	dec := json.NewDecoder(strings.NewReader(string(out)))
	seen := 0
	for {
		var p goPackage
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		seen++
		checkLayer(t, p)
	}
	if seen < 5 {
		t.Fatalf("only %d packages were found", seen)
	}
}

func checkLayer(t *testing.T, p goPackage) {
	name := strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, module), "/")
	layer, known := layers[name]
	if !known {
		t.Errorf("package %q has no place in layers_test.go: say what it may import, and why not more", name)
	}
	for _, imp := range p.Imports {
		own := strings.TrimPrefix(imp, module+"/")
		if own != imp && !slices.Contains(strings.Fields(layer.may), own) {
			t.Errorf("%q imports %q: %s", name, own, layer.why)
		}
	}
	all := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
	for path, packages := range only {
		may := path == p.ImportPath || slices.Contains(strings.Fields(packages), cmp.Or(name, "."))
		if !may && slices.Contains(all, path) {
			t.Errorf("%q imports %s: only %q may", name, path, packages)
		}
	}
}
