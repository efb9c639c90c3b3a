//go:build slow

package runner_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// overdue has a script that runs for as many seconds as maxclients exceeds 100.
const overdue = `node a
----

a EVAL "local n = redis.call('INFO', 'clients'):match('maxclients:(%d+)') local t = redis.call('TIME')[1] + n % 100 while redis.call('TIME')[1] + 0 < t do end return 1" 0
----
`

// limited starts Redis with a value of maxclients.
type limited struct {
	oracle.Driver
	clients string
}

func (d *limited) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	spec.Directives = append(slices.Clip(spec.Directives), [2]string{"maxclients", d.clients})
	return d.Driver.Start(ctx, spec)
}

// A script may outlast the timeout on the reference, but not on the target alone.
func TestOverdueScript(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	fast, slow := &limited{redis, "100"}, &limited{redis, "107"}
	for want, cfg := range map[verdict.Verdict]runner.Config{
		verdict.Pass: {Oracle: slow, Target: fast},
		verdict.Fail: {Oracle: fast, Target: slow},
	} {
		t.Run(string(want), func(t *testing.T) {
			t.Parallel()
			cfg.Mode, cfg.Explore, cfg.Patience, cfg.SkipEnd = verdict.Strict, true, 10*time.Second, true
			if res := runner.Run(t.Context(), casetest.Parse(t, "x.case", overdue), cfg); res.Verdict != want {
				t.Errorf("%s: %s", res.Verdict, res.Cause)
			}
		})
	}
}
