//go:build slow

package lawtest

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

const sheet = `needs:    data
probe:    end
recorded: redis 8.6.3

node a cluster-node-timeout=60000 save= cluster-require-full-coverage=no
----
ok

puppet p role=master slots=8192-16383 currentEpoch=1 configEpoch=1 auto=pong
----
ok

a CLUSTER ADDSLOTSRANGE 0 8191
----
+OK

a CLUSTER MEET $p.ip $p.port $p.cport
----
+OK

wait a within=20s
CLUSTER INFO | cluster_state cluster_slots_ok
----
cluster_state:ok
cluster_slots_ok:16384

a columns A=foreign
----
ok

a row APPEND
----
A2-4 !arity
* -MOVED 15495 $p.addr

a row GETDEL
----
* -MOVED 15495 $p.addr
`

// The matrix goes on with its next row after either side has crashed. An empty baseline does not turn it off.
func TestMatrixGoesOnAfterACrash(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	for name, swaps := range map[string][2]map[string]string{
		"reference": {{"APPEND": "crash"}, {"GETDEL": "ECHO"}},
		"target":    {nil, {"APPEND": "crash", "GETDEL": "ECHO"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var baselines []string
			if name == "target" {
				baselines = []string{writeFile(t, t.TempDir(), "empty.txt", nil)}
			}
			p := open(t, faulty.Server{Swaps: swaps[0]}, faulty.Server{Swaps: swaps[1]}, baselines...)
			if r := p.run(t, casetest.Parse(t, "sheet.case", sheet)); r.exit() != outcome.ExitDifferent || !r.blames("GETDEL") {
				t.Errorf("the later row is hidden: %s", r)
			}
		})
	}
}

// A known wrong answer is fixed only in the step that the table of bugs names, whatever the reference calls itself.
func TestOnlyTheNamedFixIsFixed(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	const twoSlots, one = "MSETEX 2 a 1 b 2", "EVAL return(1) 0"
	unrouted := map[string]string{twoSlots: one} // the answer of the bug msetex-is-not-routed, which the node lacks
	for name, row := range map[string]struct {
		reference, target faulty.Server
		fixed             bool
	}{
		"recorded release": {faulty.Server{Swaps: unrouted}, faulty.Server{}, true},
		"other product":    {faulty.Server{Label: otherProduct, Swaps: unrouted}, faulty.Server{Label: otherProduct}, true},
		"lost fix":         {faulty.Server{}, faulty.Server{Swaps: unrouted}, false},
		"other answer":     {faulty.Server{Swaps: unrouted}, faulty.Server{Swaps: map[string]string{twoSlots: "EVAL return(2) 0"}}, false},
		"other step":       {faulty.Server{Swaps: unrouted}, faulty.Server{Swaps: map[string]string{twoSlots: one, "MSET a 1 b 2": one}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "other product" && name != "other step" {
				longtest.Skip(t)
			}
			t.Parallel()
			r := open(t, row.reference, row.target).run(t, builtIn(t, "keys/msetex_in_two_slots")...)
			if r.hasFixed() != row.fixed || r.exit() != map[bool]int{true: outcome.ExitOK, false: outcome.ExitDifferent}[row.fixed] {
				t.Errorf("want fixed: %t, got %s", row.fixed, r)
			}
		})
	}
}

// Waits for an answer that neither build gives do not run out, and the case goes on.
func TestWaitForAnotherServersAnswer(t *testing.T) {
	t.Parallel()
	text := "recorded: redis 8.6.3\ndeadline: 15m\n\nnode a\n----\nok\n"
	for _, limit := range []string{"6s", "10m"} {
		text += "\nwait a within=" + limit + "\nECHO wrong:AB:0\n----\n\"wrong:AB:0\"\n"
	}
	p := open(t, faulty.Server{Label: development}, faulty.Server{Label: development})
	// The waits take nine seconds, and longer on a busy machine. The second would take ten minutes to run out.
	out := p.Run(t.Context(), []*scenario.Case{casetest.Parse(t, "x.case", text)}, gate.Run{Seed: 1, MaxTime: 3 * time.Minute})
	if r := resultOf(out); out.NotRun != nil || r.exit() != outcome.ExitOK || r.Steps[outcome.Equal] != 3 {
		t.Errorf("not run: %s; %s", out.NotRun, r)
	}
}

// A run without names does not drop a case because its recording is silent for long at some step.
func TestSlowStepDropsNoCase(t *testing.T) {
	t.Parallel()
	const text = "deadline: 2m\n\nnode a\n----\nok\n\na/c send PING\n----\nok\n\na/c recv within=40s\n----\nnothing\n"
	out := open(t, faulty.Server{}, faulty.Server{}).Run(t.Context(), []*scenario.Case{casetest.Parse(t, "x.case", text)}, gate.Run{Seed: 1, SkipSlow: true})
	if r := resultOf(out); r.Steps[outcome.Equal] != 3 {
		t.Errorf("want 3 equal steps, got %s", r)
	}
}

const replica = `node a cluster-node-timeout=60000 save=
----
ok

puppet p role=master slots=0-16383 currentEpoch=1 configEpoch=1 auto=pong
----
ok

p listen
----
ok

a CLUSTER MEET $p.ip $p.port $p.cport
----
+OK

wait a within=20s
CLUSTER INFO | cluster_slots_ok
----
cluster_slots_ok:16384

a CLUSTER REPLICATE $p.id
----
+OK

p/m accept within=2s
----
ok

p/m recv within=2s
----
*1
  "PING"

p/m answer +PONG
----
ok
`

// If no connection comes, that is the build's answer.
func TestNoConnectionComes(t *testing.T) {
	t.Parallel()
	idle := faulty.Server{Label: development, Swaps: map[string]string{"CLUSTER REPLICATE": "CLIENT SETNAME"}}
	for name, row := range map[string]struct {
		reference, target faulty.Server
		exit              int
	}{
		"neither":        {idle, idle, outcome.ExitOK},
		"only reference": {faulty.Server{}, idle, outcome.ExitDifferent},
		"only target":    {idle, faulty.Server{}, outcome.ExitDifferent},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "neither" {
				longtest.Skip(t)
			}
			t.Parallel()
			open(t, row.reference, row.target).run(t, casetest.Parse(t, "x.case", replica)).want(t, row.exit)
		})
	}
}

const ping = `node a cluster-node-timeout=60000
----
ok

puppet p role=master
----
ok

p dial a
----
ok

p send PING
----
ok

p recv PONG within=5s link=out
----
<any>

p send PING
----
ok

p recv PONG within=5s link=out show=extensions
`

// Packets of a type and with an extension that slotdiff does not know are answers like any other.
func TestUnknownPackets(t *testing.T) {
	t.Parallel()
	newer := faulty.Server{Label: development, NewPackets: true}
	c := casetest.Parse(t, "x.case", ping+"----\n")
	if r := open(t, newer, newer).run(t, c); r.exit() != outcome.ExitOK || r.Steps.Of(outcome.KindNotCompared) > 0 {
		t.Errorf("against itself: %s", r)
	}
	if r := open(t, faulty.Server{}, newer).run(t, c); r.exit() != outcome.ExitDifferent || !r.blames("show=extensions") {
		t.Errorf("only the target sends them: %s", r)
	}
}

// A regression that shows in most runs, but not in all, is no rare difference.
func TestIntermittentRegression(t *testing.T) {
	t.Parallel()
	if r := open(t, faulty.Server{}, faulty.Server{}).run(t, draw(t, rand.New(rand.NewPCG(1, 1)), "often:B")); !r.blames("often:B") {
		t.Errorf("it is hidden: %s", r)
	}
}

// A difference whose retries the time limit cuts off is not shown as new.
func TestMaxTimeBlamesNothingUnconfirmed(t *testing.T) {
	t.Parallel()
	c := draw(t, rand.New(rand.NewPCG(1, 1)), "stall:AB")
	out := open(t, faulty.Server{}, faulty.Server{}).Run(t.Context(), []*scenario.Case{c}, gate.Run{Seed: 1, MaxTime: 4 * time.Second})
	if r := resultOf(out); r.exit() == outcome.ExitDifferent || r.blamed != nil || out.NotRun == nil && r.exit() == outcome.ExitOK {
		t.Errorf("not run: %s; %s", out.NotRun, r)
	}
}

// Against a recording no reference was slow, so a reply that never comes is not late.
func TestLostReplyIsNotLate(t *testing.T) {
	t.Parallel()
	c := draw(t, rand.New(rand.NewPCG(1, 1)), "drop:B")
	r := openWith(t, gate.Options{}, gate.Recorded, spec(t, faulty.Server{}, "B")).run(t, c)
	if code := r.ExitCode(outcome.Policy{}); r.Has(outcome.Late) || code != outcome.ExitDifferent && code != outcome.ExitInconclusive {
		t.Errorf("exit %d without --new; with it, %s", code, r)
	}
}

// A node that the other build replaces keeps the same files on both sides.
func TestOtherBuildTakesOverAlike(t *testing.T) {
	t.Parallel()
	steps := []string{"node a", "node b make=oracle", "a DEBUG POPULATE 1", "a SAVE", "restart a make=other", "a DBSIZE", ""}
	r := open(t, faulty.Server{}, faulty.Server{}).run(t, casetest.Parse(t, "x.case", strings.Join(steps, "\n----\n\n")))
	if r.exit() != outcome.ExitOK || r.Steps[outcome.Equal] != 6 {
		t.Error(r)
	}
}
