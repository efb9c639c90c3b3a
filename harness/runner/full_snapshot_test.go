//go:build slow

package runner_test

import (
	"bytes"
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// reported is a case in which one master suspects another. No step looks at the result.
const reported = `puppet p role=master slots=0-99 currentEpoch=4 configEpoch=2 auto=pong offset=7
----
ok

puppet q role=master slots=100-199 currentEpoch=4 configEpoch=3 auto=pong
----
ok

node a
5555555555555555555555555555555555555555 127.0.0.1:0@0 myself,master - 0 0 1 connected 200-16383
$p.id $p.addr@$p.cport master - 0 0 2 connected 0-99
$q.id $q.addr@$q.cport master - 0 0 3 connected 100-199
vars currentEpoch 4 lastVoteEpoch 0
----
ok

p dial a
----
ok

p send PING
gossip $q.id addr=$q.addr@$q.cport flags=master,pfail
----
ok

p fence a within=5s
----
ok
`

func TestFactsOfRedis(t *testing.T) {
	t.Parallel()
	text, _, err := runner.Record(t.Context(), "x.case", []byte(reported+"\nsnapshot\n----\n"), oracletest.Redis(t), 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, fact := range []string{
		"a nodes: $a.id $p.id $q.id", "a failure-reports $p.id: 0", "a failure-reports $q.id: 1", "a announced-offset $p.id: 7",
		"a slots $q.id: 100-199", "a shard-slots $p.id: 0 99", "a current-epoch: 4", "a replication-id: unchanged",
		"a shard-id: unchanged", "a master-offset: unchanged", "a packets auth-ack_sent: 0", "a keys: 0", "a slot-keys: -",
		"a saved slots $q.id: 100-199", "a saved flags $p.id: master", "a saved current-epoch: 4",
	} {
		if !strings.Contains(string(text), "\n"+fact+"\n") {
			t.Errorf("no fact %q in\n%s", fact, text)
		}
	}
}

// named starts Redis with a host name, which no step of the case shows.
type named struct {
	oracle.Driver
	name func() string
}

func (d *named) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	spec.Directives = append(slices.Clip(spec.Directives), [2]string{"cluster-announce-hostname", d.name()})
	return d.Driver.Start(ctx, spec)
}

// forgetful starts Redis, and shows an older epoch in the nodes.conf of some nodes.
type forgetful struct {
	oracle.Driver
	forgets func() bool
}

func (d *forgetful) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	n, err := d.Driver.Start(ctx, spec)
	if err != nil || !d.forgets() {
		return n, err
	}
	return outdatedNode{n}, nil
}

type outdatedNode struct{ oracle.Node }

func (n outdatedNode) ReadFile(name string) ([]byte, error) {
	text, err := n.Node.ReadFile(name)
	return bytes.ReplaceAll(text, []byte("currentEpoch 4"), []byte("currentEpoch 3")), err
}

func TestSavedFacts(t *testing.T) {
	t.Parallel()
	node := oracletest.Bundled(t)
	never := &forgetful{node, func() bool { return true }}
	var started atomic.Bool
	once := &forgetful{node, func() bool { return started.Swap(true) }}
	for name, tc := range map[string]struct {
		oracle, target oracle.Driver
		want           verdict.Verdict
	}{
		"the target does not save":      {node, never, verdict.Fail},
		"the target saves sooner":       {never, node, verdict.Pass},
		"the reference saves by chance": {once, never, verdict.Pass},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := runner.Config{Oracle: tc.oracle, Target: tc.target, Snapshot: true, Mode: verdict.Strict, SkipEnd: true}
			res := runner.Run(t.Context(), casetest.Parse(t, "x.case", reported), cfg)
			if res.Verdict != tc.want || res.Flaky() != "" {
				t.Fatalf("%s: %s; flaky: %q", res.Verdict, res.Cause, res.Flaky())
			}
			got := res.Steps[len(res.Steps)-1].Target.Lines
			if tc.want == verdict.Fail && !slices.Equal(got, []string{"a saved current-epoch: 3 (outdated)"}) {
				t.Errorf("the step shows %q", got)
			}
		})
	}
}

func TestFinalSnapshot(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	always := func(name string) oracle.Driver { return &named{redis, func() string { return name }} }
	var starts atomic.Int32
	varying := &named{redis, func() string { return []string{"two", "one"}[starts.Add(1)%2] }}
	var started atomic.Bool
	wrongOnce := &named{redis, func() string { return map[bool]string{false: "two", true: "one"}[started.Swap(true)] }}
	for name, tc := range map[string]struct {
		cfg    runner.Config
		want   verdict.Verdict
		masked bool
	}{
		"wrong once":           {runner.Config{Oracle: always("one"), Target: wrongOnce, Snapshot: true}, verdict.Pass, false},
		"the same state":       {runner.Config{Oracle: always("one"), Target: always("one"), Snapshot: true}, verdict.Pass, false},
		"another state":        {runner.Config{Oracle: always("one"), Target: always("two"), Snapshot: true}, verdict.Fail, false},
		"without a snapshot":   {runner.Config{Oracle: always("one"), Target: always("two")}, verdict.Pass, false},
		"the reference varies": {runner.Config{Oracle: varying, Target: always("two"), Snapshot: true}, verdict.Pass, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tc.cfg.Mode, tc.cfg.SkipEnd = verdict.Strict, true
			res := runner.Run(t.Context(), casetest.Parse(t, "x.case", reported), tc.cfg)
			last := res.Steps[len(res.Steps)-1]
			if res.Verdict != tc.want || slices.Contains(last.Target.Masks, mask.SnapshotVaries) != tc.masked {
				t.Errorf("%s: %s; masks %q", res.Verdict, res.Cause, last.Target.Masks)
			}
			if flaky := res.Flaky() != ""; flaky != (tc.cfg.Target == wrongOnce) {
				t.Errorf("flaky: %t", flaky)
			}
			if tc.want == verdict.Fail && !slices.Equal(last.Target.Lines, []string{"a address $a.id: $a.addr@$a.cport,two"}) {
				t.Errorf("the step shows %q", last.Target.Lines)
			}
		})
	}
}

// The target always shows a state that the reference shows at one start only. The retry asks the reference often enough to see it, and
// excuses that very state and no other. The excuse is a known limit: a state that has only become more frequent does not fail the run.
func TestRareStateOfTheReference(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	redis := oracletest.Redis(t)
	const rareStart = 24
	for name, tc := range map[string]struct {
		rare      string // the reference's host name at that start
		want, not outcome.Outcome
		exit      int
	}{
		"the target's state": {"two", outcome.Varies, outcome.Different, outcome.ExitOK},
		"in a replay":        {"two", outcome.Varies, outcome.Different, outcome.ExitOK},
		"a third state":      {"three", outcome.Different, outcome.Varies, outcome.ExitDifferent},
		"no rare state":      {"one", outcome.Different, outcome.Varies, outcome.ExitDifferent},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var starts atomic.Int32
			cfg := runner.Config{
				Oracle:   &named{redis, func() string { return map[bool]string{false: "one", true: tc.rare}[starts.Add(1) == rareStart] }},
				Target:   &named{redis, func() string { return "two" }},
				Snapshot: true, Mode: verdict.Strict, SkipEnd: true, Again: &suite.Retry{Plays: 3},
			}
			if name == "in a replay" {
				cfg.Again = nil
			}
			res := runner.RunAll(t.Context(), []*scenario.Case{casetest.Parse(t, "x.case", reported)}, cfg, 1, runner.Events{})[0]
			if n := starts.Load(); n < rareStart {
				t.Errorf("the reference was started %d times, want at least %d", n, rareStart)
			}
			if counts := res.Counts(); !counts.Has(tc.want) || counts.Has(tc.not) || counts.ExitCode(outcome.Policy{}) != tc.exit {
				t.Errorf("%s: %s; %+v, want %s and exit code %d", res.Verdict, res.Cause, counts, tc.want, tc.exit)
			}
		})
	}
}

// A fact that always differs does not bring one with it that varies on the reference, unless the target's value is none of the reference's.
func TestSteadyFactBesideAVaryingOne(t *testing.T) {
	t.Parallel()
	node := oracletest.Bundled(t)
	const epoch = "a saved current-epoch: 3 (outdated)"
	for hostname, want := range map[string][]string{
		"two": {epoch},
		"":    {"a address $a.id: $a.addr@$a.cport", epoch},
	} {
		t.Run("hostname="+hostname, func(t *testing.T) {
			t.Parallel()
			var starts atomic.Int32
			cfg := runner.Config{
				Oracle:   &named{node, func() string { return []string{"two", "one"}[starts.Add(1)%2] }},
				Target:   &forgetful{&named{node, func() string { return cmp.Or(hostname, `""`) }}, func() bool { return true }},
				Snapshot: true, Mode: verdict.Strict, SkipEnd: true,
			}
			res := runner.Run(t.Context(), casetest.Parse(t, "x.case", reported), cfg)
			got := res.Steps[len(res.Steps)-1].Target
			if res.Verdict != verdict.Fail || !slices.Equal(got.Lines, want) || slices.Contains(got.Masks, mask.SnapshotVaries) != (len(want) == 1) {
				t.Errorf("%s with the facts %q and the masks %q", res.Verdict, got.Lines, got.Masks)
			}
		})
	}
}

// A target that cannot be given a directive is not blamed for the flag that the oracle has from it.
func TestNoSnapshotWithoutADirectiveThatShows(t *testing.T) {
	t.Parallel()
	node := oracletest.Bundled(t)
	other := &named{node, func() string { return "other" }} // a snapshot would show it
	noConf, refuses := feature.Server{Lacks: feature.RedisConf}, feature.Server{Refused: []string{"cluster-replica-no-failover"}}
	for _, tc := range []struct {
		directive string
		server    feature.Server
		snapshot  bool
	}{
		{"cluster-replica-no-failover=yes", noConf, false},
		{"cluster-replica-no-failover=yes", refuses, false},
		{"cluster-replica-no-failover=yes", feature.Server{}, true},
		{"cluster-node-timeout=60000", noConf, true},
	} {
		t.Run(tc.directive, func(t *testing.T) {
			t.Parallel()
			cfg := runner.Config{Oracle: node, Target: other, Probed: &runner.Probed{Server: tc.server}, Snapshot: true, Mode: verdict.Strict, SkipEnd: true}
			res := runner.Run(t.Context(), casetest.Parse(t, "x.case", "node a "+tc.directive+"\n----\nok\n\na PING\n----\n+PONG\n"), cfg)
			if res.Verdict != map[bool]verdict.Verdict{true: verdict.Fail, false: verdict.Pass}[tc.snapshot] {
				t.Errorf("%+v: %s after %d steps: %s", tc, res.Verdict, len(res.Steps), res.Cause)
			}
		})
	}
}

// A difference that the baseline accepts does not make a case flaky if it comes only once. Another one beside it still does.
func TestAcceptedFactNeedsNoProof(t *testing.T) {
	t.Parallel()
	node := oracletest.Bundled(t)
	once := func() func() bool {
		var started atomic.Bool
		return func() bool { return !started.Swap(true) }
	}
	for _, forgets := range []bool{false, true} {
		const accepted = "format 2\nok | divergence snapshot: address | we announce a name\n"
		b, err := baseline.Load([]string{setuptest.Write(t, filepath.Join(t.TempDir(), "baseline.txt"), accepted)}, false)
		if err != nil {
			t.Fatal(err)
		}
		b.Bind(node.Identity(), verdict.Strict)
		renamed, outdated := once(), once()
		target := &named{node, func() string { return map[bool]string{true: "two", false: "one"}[renamed()] }}
		res := runner.Run(t.Context(), casetest.Parse(t, "x.case", reported), runner.Config{
			Oracle: &named{node, func() string { return "one" }}, Target: &forgetful{target, func() bool { return forgets && outdated() }},
			Snapshot: true, Mode: verdict.Strict, SkipEnd: true, Causes: b.Causes, Listed: b.ListsAll,
		})
		if flaky := res.Flaky(); forgets && !strings.Contains(flaky, "saved current-epoch") || !forgets && (flaky != "" || res.Verdict != verdict.Known) {
			t.Errorf("forgets: %t; %s: %s; flaky: %q", forgets, res.Verdict, res.Cause, flaky)
		}
	}
}

// relabeled is a driver that claims another identity.
type relabeled struct {
	oracle.Driver
	id oracle.Identity
}

func (d *relabeled) Identity() oracle.Identity { return d.id }

// Nothing says whether Redis has changed the final state. That excuses only the bundled node, and the result shows the difference.
func TestSnapshotOfASubstitute(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	later := &relabeled{&named{redis, func() string { return "later" }}, oracle.Identity{Product: "redis", Version: "8.6.99"}}
	for how, want := range map[oracle.How]verdict.Verdict{oracle.Bundled: verdict.Pass, oracle.Command: verdict.Fail} {
		t.Run(string(how), func(t *testing.T) {
			t.Parallel()
			target := &relabeled{redis, oracle.Identity{Product: "slotnode", How: how}}
			cfg := runner.Config{
				Oracle: later, Target: target, Substitute: true, Snapshot: true, Mode: verdict.Strict, SkipEnd: true, Proven: runner.Differing("address"),
			}
			res := runner.Run(t.Context(), casetest.Parse(t, "x.case", "recorded: redis 8.6.3\n\nnode a\n----\nok\n"), cfg)
			if res.Verdict != want || strings.Contains(res.Changed, "later") != (want == verdict.Pass) {
				t.Errorf("%s (%s), changed %q", res.Verdict, res.Cause, res.Changed)
			}
		})
	}
}

func TestDeniedInvariantsAreCounted(t *testing.T) {
	t.Parallel()
	cfg := runner.Config{Target: oracletest.Redis(t), Mode: verdict.Strict}
	for rule, want := range map[string]int{"-role": 1, "-cluster|saveconfig": 1, "-echo": 0} {
		text := "node a\n----\nok\n\na ACL SETUSER default \"" + rule + "\"\n----\n+OK\n"
		res := runner.Run(t.Context(), casetest.Parse(t, "x.case", text), cfg)
		if got := res.Counts().Facts[outcome.Denied]; res.Verdict != verdict.Pass || got != want {
			t.Errorf("%s: %s %s; %d denied, want %d", rule, res.Verdict, res.Cause, got, want)
		}
	}
}

// A node that refuses one probe is checked again after the next step.
func TestRefusedProbeDoesNotEndTheChecks(t *testing.T) {
	t.Parallel()
	cfg := runner.Config{Target: oracletest.Redis(t), Mode: verdict.Strict}
	const text = `node a rename-command="ROLE r" user="default on nopass ~* +@all -ping"
----
ok
`
	for rule, want := range map[string]verdict.Verdict{"+ping": verdict.Fail, "-echo": verdict.Pass} {
		res := runner.Run(t.Context(), casetest.Parse(t, "x.case", text+"\na ACL SETUSER default \""+rule+"\"\n----\n+OK\n"), cfg)
		if res.Verdict != want || res.Counts().Facts[outcome.Denied] != 1 || strings.Contains(res.Cause, "ROLE") != (want == verdict.Fail) {
			t.Errorf("%s: %s %s; facts %s", rule, res.Verdict, res.Cause, res.Counts().Facts)
		}
	}
}
