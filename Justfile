# Each recipe is a single command that also works without just.

# The main job: every case on real Redis and on the bundled node.
run *ARGS:
    go run ./cmd/slotdiff run {{ARGS}}

# The node's gate: the main job, the packets that break Redis, the node's own cases and a share of the swarm. It needs Redis 8.6.3, which runs in containers if there is an engine.
gate *ARGS:
    go run ./cmd/slotdiff run --oracle live --profile routing,server,migration,failover,bus,unsafe,node --swarm-episodes 60 {{ARGS}}

# Two minutes of new bus packets for the node, and for Redis as in the gate.
fuzz-bus *ARGS:
    go run ./cmd/slotdiff fuzz bus --max-time 2m --seed random {{ARGS}}

# Replays the failure in the folder of a run, a campaign or a finding. If it has several, add the name of one.
replay DIR *ARGS:
    go run ./cmd/slotdiff replay {{quote(DIR)}} {{ARGS}}

# Starts the case <area>/<what>, or records and checks it once it is written. See "Add a case" in CONTRIBUTING.md.
add-case NAME *ARGS:
    go run ./tools/addcase {{ARGS}} {{quote(NAME)}}

# The tests. SLOTDIFF_REQUIRE_ORACLE=1 makes a missing real Redis a failure.
test:
    go test ./...

# The same with the slow tests. .ci/run takes only a sixth of the rotating ones, as SLOTDIFF_TEST_SIXTH=1 does here.
test-slow:
    go test -tags slow -timeout 30m ./...

# The same with the long tests too: campaigns, client libraries under failover, reproducible releases.
test-long:
    SLOTDIFF_LONG=1 go test -tags slow -timeout 60m ./...

race:
    go test -tags slow -timeout 60m -race ./...

# The harness's own noise: must report nothing.
control *ARGS:
    go run ./cmd/slotdiff control {{ARGS}}

bench:
    go test -tags slow -run '^$' -bench . -benchmem ./...

# Pages and data that are generated from registries.
generate:
    go generate ./...

lint:
    .ci/lint

# The binaries of a release, for Linux and macOS, into bin/release.
release *PLATFORMS:
    .ci/release {{PLATFORMS}}

ci:
    .ci/run
