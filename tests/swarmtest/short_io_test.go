//go:build slow

package swarmtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

func TestOnlyShortIOFindsAnIgnoredShortWrite(t *testing.T) {
	t.Parallel()
	var steps strings.Builder
	for i := range 30 {
		fmt.Fprintf(&steps, "master/c do ECHO @bytes:%d\n", 100+i)
	}
	p := virtualPool(t, redisPreloading(t, "testdata/hasty.c"))
	for suffix, fails := range map[string]bool{"\n": false, " short-io\n": true} {
		res, err := p.Run(t.Context(), parse(t, lone+"clock virtual seed 1"+suffix+steps.String()), drive.Options{})
		if err != nil || (res.Of(record.Replies) != nil) != fails || !fails && !res.Complete {
			t.Errorf("with %q: %v, %v", suffix, res.Violations, err)
		}
	}
}

// The cluster forms, syncs and fails over although its packets come in parts. The check of votes must see each of them all the same.
func TestRedisRepeatsUnderShortIO(t *testing.T) {
	t.Parallel()
	const steps = count + "master/c do SET {b}k @bytes:100000\nreplica/c do CLUSTER FAILOVER\nsleep 1000\nall/c do INFO everything\n"
	p := virtualPool(t, oracletest.Redis(t))
	for seed := range 4 {
		tr := parse(t, fmt.Sprintf("%sclock virtual seed %d short-io\n%s", pair, seed, steps))
		var texts [2]string
		for i := range texts {
			res, err := p.Run(t.Context(), tr, drive.Options{Transcribe: true})
			if texts[i] = res.Transcript.Text(); err != nil || !res.Complete || res.Violations != nil {
				t.Fatalf("seed %d: %v, %v", seed, res.Violations, err)
			}
		}
		if texts[0] != texts[1] || !strings.Contains(texts[0], "slave_read_repl_offset") {
			t.Errorf("seed %d has two transcripts, or one without INFO", seed)
		}
	}
}
