package runner

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// mixable is a fake driver that records which nodes it started, and from which files.
type mixable struct {
	*faketest.Driver
	mu      sync.Mutex
	started []string
}

func newMixable(product string, answers map[string]string) *mixable {
	d := &mixable{Driver: faketest.New(answers)}
	d.Product = product
	return d
}

func (d *mixable) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	d.mu.Lock()
	d.started = append(d.started, spec.Name+" "+strings.TrimSpace(string(spec.Files["nodes.conf"])))
	d.mu.Unlock()
	return d.Driver.Start(ctx, spec)
}

// starts lists the starts before the first end-of-case restart.
func (d *mixable) starts() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Join(d.started, ", ")
}

const mixedCase = `node a make=oracle
----
ok

node b
----
ok

agree within=5s
GET foo
----
$-1
`

func TestMixedCluster(t *testing.T) {
	longtest.Slow(t)
	redis, ours := newMixable("redis", nil), newMixable("slotnode", nil)
	proven := new(Proven) // an earlier run ended in the same state, so the restart check is cached
	earlier := Config{Oracle: newMixable("redis", nil), Target: newMixable("slotnode", nil), Seed: 1, Mode: "strict", Proven: proven}
	wantResult(t, Run(t.Context(), parseCase(t, mixedCase), earlier), verdict.Pass, "")
	res := Run(t.Context(), parseCase(t, mixedCase), Config{Oracle: redis, Target: ours, Seed: 1, Mode: "strict", Proven: proven})
	if res.Verdict != verdict.Pass {
		t.Fatalf("verdict is %s: %s", res.Verdict, res.Cause)
	}
	if got := ours.starts(); got != "b " {
		t.Errorf("the target's server ran %q, want b alone", got)
	}
	if n := len(redis.started); n != 3 {
		t.Errorf("real Redis ran %d nodes (%s), want both of its own side and a", n, redis.starts())
	}
	side := res.Sides[verdict.Target]
	if side.Makes["a"] != "redis 8.6.3" || side.Makes["b"] != "slotnode 8.6.3" {
		t.Errorf("makes are %v", side.Makes)
	}
	if side.NodeLogs["a.redis-8.6.3"] == "" || side.NodeLogs["b"] == "" || len(side.NodesConf["a.redis-8.6.3"]) == 0 {
		t.Errorf("logs are %v, files %v", side.NodeLogs, side.NodesConf)
	}
	if res.Sides[verdict.Oracle].Makes != nil {
		t.Errorf("the oracle side is no mix, and says %v", res.Sides[verdict.Oracle].Makes)
	}
	if !strings.Contains(string(side.Transcript), "node a is redis 8.6.3") {
		t.Errorf("the transcript does not say what a is:\n%s", side.Transcript)
	}
}

func TestMixedClusterNeedsTheOracle(t *testing.T) {
	for _, steps := range []string{mixedCase, "node a\n----\nok\n\nrestart a make=other\n----\nok\n\na GET foo\n----\n$-1\n"} {
		wantResult(t, runAlone(t, faketest.New(nil), steps), verdict.Skip, "needs a live reference, because the case mixes")
	}
}

func TestRestartWithOtherServer(t *testing.T) {
	longtest.Slow(t)
	redis, ours := newMixable("redis", nil), newMixable("slotnode", nil)
	steps := "node a\n----\nok\n\na SET foo bar\n----\n+OK\n\nrestart a make=other\n----\nok\n\na GET foo\n----\n\"bar\"\n\nrestart a make=other\n----\nok\n\na GET foo\n----\n$-1\n"
	c := parseCase(t, steps)
	// On the oracle side it is a restart, where the fake node keeps its keys.
	res := Run(t.Context(), c, Config{Oracle: redis, Target: ours, Seed: 1, Mode: "strict"})
	if res.Verdict != verdict.Fail || !strings.Contains(res.Cause, `line 23: target says "$-1", not "\"bar\""`) {
		t.Fatalf("verdict is %s: %s", res.Verdict, res.Cause)
	}
	const from = "a fake nodes.conf"
	if got := ours.starts(); got != "a " {
		t.Errorf("the target's server started as %q", got)
	}
	if got := redis.starts(); !strings.Contains(got, from) {
		t.Errorf("real Redis did not start from the nodes.conf of the other: %q", got)
	}
	side := res.Sides[verdict.Target]
	if side.NodeLogs["a"] == "" || side.NodeLogs["a.redis-8.6.3"] == "" || side.Makes["a"] != "redis 8.6.3" {
		t.Errorf("logs are %v, makes %v", side.NodeLogs, side.Makes)
	}

	refused := newMixable("redis", map[string]string{"(restart)": "corrupt"})
	res = Run(t.Context(), c, Config{Oracle: refused, Target: ours, Seed: 1, Mode: "strict"})
	wantResult(t, res, verdict.Fail, "redis 8.6.3 does not start from the nodes.conf that slotnode 8.6.3 wrote: corrupt")
}
