//go:build slow

package runner_test

import (
	"context"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// withBarrier starts servers that have one setting changed, and counts them.
type withBarrier struct {
	oracle.Driver
	barrier string
	starts  int
}

func (d *withBarrier) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	d.starts++
	spec.Directives = [][2]string{{"cluster-migration-barrier", d.barrier}}
	return d.Driver.Start(ctx, spec)
}

// State that an earlier case left in a reused oracle changes no verdict.
func TestReusedOracle(t *testing.T) {
	server := oracletest.Redis(t)
	c := casetest.Parse(t, "reuse.case", casetest.PacketHeader+`recorded: `+server.Identity().Short()+`

node a
----
ok

a CONFIG GET cluster-*-barrier
----
*2
  "cluster-migration-barrier"
  "1"
`)
	for _, tt := range []struct {
		reused, target string
		want           verdict.Verdict
		freshStarts    int
	}{
		{"1", "1", verdict.Pass, 0},
		{"1", "2", verdict.Fail, 0},
		{"2", "1", verdict.Pass, 1},
		{"2", "2", verdict.Fail, 1},
	} {
		fresh := &withBarrier{Driver: server, barrier: "1"}
		res := runner.Run(t.Context(), c, runner.Config{
			Oracle: fresh, Reused: &withBarrier{Driver: server, barrier: tt.reused}, Target: &withBarrier{Driver: server, barrier: tt.target},
			Mode: verdict.Strict, TrustRecording: true, SkipEnd: true,
		})
		if res.Verdict != tt.want || fresh.starts != tt.freshStarts {
			t.Errorf("%+v: got %s (%s) with %d fresh starts", tt, res.Verdict, res.Cause, fresh.starts)
		}
	}
}
