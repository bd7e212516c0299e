// Package integration tests the rldb binary with real clients, and compares it with a real redis-server. It knows
// nothing of rldb's packages, only the binary, its flags and its ports. No process outlives the test that started it,
// and a test fails if its process has a data race, panics, or exits with another code than 0.
//
// It needs redis-server, redis-cli and redis-benchmark 7.0, and a C compiler for the race detector. Without them the
// tests fail and say what to install. Some tests also need root, ip and nft, or a Docker engine with docker compose.
// TestDifferentialValkey needs valkey-server 8. Without them these tests are skipped with the words NOT TESTED.
//
// The parts that tests share:
//
//	node_test.go            start a node or a redis-server
//	cluster_test.go         start a cluster, and wait until it is healthy
//	cluster_node_test.go    send commands to a node of a cluster, or through it
//	cluster_copies_test.go  compare the copies of a key on its owners
//	conn_test.go            a connection that speaks RESP
//	wait_test.go            wait for a condition
//	faults_test.go          what can happen to a node; network_linux_test.go cuts connections
//	checked_load_test.go    clients whose acknowledged writes are checked at the end, by write_history_test.go
//	cluster_load_test.go    clients that send all sorts of commands and count errors
//	any_node_load_test.go   clients that know no cluster, and a cluster that undergoes faults beside them
//	gaps_test.go            measure for how long commands fail
//	wall_clock_test.go      set the wall clock of one process
//	fake_servers_test.go    servers and proxies that answer wrongly
//
// Tests whose result does not depend on time call t.Parallel. They run after the others, three at a time in
// CI. Those with clusters use longTimeout, because a busy machine must not make a node look failed.
//
// TestDifferential has the commands in family_*_test.go, and the accepted differences in differences_test.go.
//
//	go test ./integration                            the short form
//	go test ./integration -run TestDifferential      all families of commands
//	go test ./integration -run TestDifferential//bits one family, with each engine
//	RLDB_SOAK=1 go test -timeout 60m ./integration   the long form
//
// Environment:
//
//	RLDB_SOAK=1        the long form: more commands, larger values, all faults with all engines
//	RLDB_SUBJECT=PATH  test this binary instead of a new one; if its name begins with redis-server it is started as
//	                   one, to test the tests
//	RLDB_ARGS="..."    more flags for single nodes
//	RLDB_RACE=0        without the race detector
//	RLDB_SEED=N        another seed for TestDifferential
//	RLDB_SEQUENCE=N    only this sequence of each family
//	RLDB_COMMANDS=N    the number of commands of TestDifferential and TestDifferentialAnyNode for each engine
package integration
