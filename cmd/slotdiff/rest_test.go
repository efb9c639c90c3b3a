//go:build linux && slow

package main

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// Two builds with TLS gain the cases about it, which the rest of a stopped shard takes from the first part.
func TestRestOfAShardWithGainedCasesMergesWithIt(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	_, run := withRedis(t)
	const shard = "run --new --oracle cmd:./redis --target cmd:./redis --swarm-episodes 0 --bus-episodes 0 --shard 1000/1000"
	run(shard+" --max-time 1ms --out parts/first", 3, "--rest-of")
	run(shard+" --rest-of parts/first/latest --out parts/rest", 0, "result: passed")
	run("merge parts --out merged", 3, "missing shards: 1/1000")
}

// The servers say which cases a gate gains. If a signal ended those questions, a run directory would list too few cases for --rest-of.
func TestRunThatIsInterruptedBeforeItKnowsItsCasesHasNoRest(t *testing.T) {
	t.Parallel()
	dir, run := withRedis(t)
	const interruptsAtTLS = "#!/bin/sh\ngrep -qs tls-port \"$1\" && kill -TERM $PPID\nexec %q \"$@\"\n"
	setuptest.WriteProgram(t, filepath.Join(dir, "interrupts"), fmt.Sprintf(interruptsAtTLS, filepath.Join(dir, "redis")))
	run("run --new --oracle cmd:./interrupts --target cmd:./redis --shard 1000/1000 --out first", 3, "interrupted before all cases were known")
	run("run --new --oracle cmd:./redis --target cmd:./redis --shard 1000/1000 --rest-of first/latest", 3, "repeat the command without --rest-of")
}
