# `make check` is what CI runs.

# Everything without the race detector is compiled with the same settings, so that it is compiled once.
export CGO_ENABLED = 0

.PHONY: check api build dist quick test race fuzz integration soak sim sim-long sim-story bench bench-quick bench-compare

check: ## every check and test
	./check.sh

api: ## compares the Go API with those of the releases
	go run -C internal/apicheck .

build: ## ./rldb, one static binary
	go build -o rldb .

dist: ## archives, packages and images in dist/; make dist TARGETS=linux/amd64 IMAGE=no builds less
	packaging/dist.sh

quick: ## the rules of replication in two minutes: versions, rings, quorums, and 30 simulated clusters
	go test -short ./record ./ring ./replication/quorum ./membership/change ./replication/coordinator
	go test ./sim -count=1 -run 'TestSeeds$$' -seeds 30

test: ## all tests except those with real processes
	go test -timeout 30m $$(go list ./... | grep -v /integration$$)

race: ## the same with the race detector
	CGO_ENABLED=1 go test -race -timeout 60m $$(go list ./... | grep -v /integration$$)

integration: ## tests with real processes: redis-cli, redis-benchmark, go-redis
	go test -timeout 60m ./integration

soak: ## the long forms of all tests
	./check.sh --soak

sim: ## one simulated run with its trace: make sim SEED=7, with LOGS=1 for one with logs, CONTEST=1 or GROUPS=1
	go test ./sim -count=1 -v -run 'TestSeed$$' -seed $(SEED) $(if $(LOGS),-logs) $(if $(CONTEST),-contest) $(if $(GROUPS),-groups)

sim-story: ## a change of the ring, as docs/internals/membership.md explains it
	@go test ./sim -count=1 -v -run 'TestStory$$' -story | sed '/^===/d;/^---/,$$d'

sim-long: ## 1,500 simulated runs of each kind; SEEDS and FIRST choose others
	go test ./sim -count=1 -v -timeout 90m -run 'Test(Seeds|SeedsWithLogs|Contests|Groups)$$' -seeds $(or $(SEEDS),1500) -first $(or $(FIRST),0)
	go test ./sim -count=1 -v -timeout 90m -run 'TestSchedules$$' -seeds $$(($(or $(SEEDS),1500) / 20 + 1)) -first $(or $(FIRST),0)

FUZZTIME ?= 60s
fuzz: ## every fuzz test in turn, FUZZTIME each
	@for p in $$(grep -rl '^func Fuzz' --include=*_test.go . | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -h -o '^func Fuzz[A-Za-z0-9]*' $$p/*_test.go | cut -c6-); do \
	    echo "== $$p $$f"; go test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) $$p || exit 1; \
	  done; done

bench: ## measurements beside redis-server and Valkey, which take long
	go run ./bench

bench-quick: ## the same in five minutes: strings, and one row for each other data type
	go run ./bench -quick

BENCH ?= .
bench-compare: ## micro-benchmarks of this and another revision: make bench-compare REF=HEAD~5 [BENCH=Merge]
	bench/compare.sh $(REF) '$(BENCH)'
