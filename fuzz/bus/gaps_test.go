//go:build slow

package bus

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// Redis without the commands that young servers lack is compared with Redis, on the lanes and as a case, and does not differ.
func TestMissingCommandsAreLeftOut(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	const user = "default on nopass ~* &* +@all -psubscribe -debug -config -role -cluster|reset -cluster|links -cluster|shards " +
		"-cluster|forget -cluster|addslotsrange -cluster|saveconfig"
	target := fuzztest.Configured(redis, [2]string{"user", user})
	server, err := feature.Probe(t.Context(), target, nil)
	if err != nil {
		t.Fatal(err)
	}
	env := campaign.Env{Oracle: redis, Target: target, Server: *server}
	e := openEngine(t, env, 1)
	if notes := strings.Join(e.Notes(), "\n"); !strings.Contains(notes, "CLUSTER RESET") ||
		!strings.Contains(notes, "conf,links,messages,role,shards") {
		t.Errorf("notes: %s", notes)
	}
	var packets uint64
	for seed := range uint64(3) {
		ep := busgen.Options{Gaps: e.gaps.forEpisodes()}.Episode(seed)
		r := e.compareOn(t.Context(), e.lanes[0], ep)
		if r.err != nil || r.candidate != nil {
			t.Fatalf("seed %d: %v %+v", seed, r.err, r.candidate)
		}
		packets += r.Packets
	}
	if packets < 500 {
		t.Errorf("%d packets were compared", packets)
	}
	c, err := verb.Validate(caseOf(busgen.Options{Gaps: e.gaps.forEpisodes()}.Shortest(1), nil, e.hidden, &e.gaps))
	if err != nil {
		t.Fatal(err)
	}
	// Gossip can make the node drop a link, which its next cron tick reopens. The view at the end may see the sides on different ticks.
	res := runner.Run(t.Context(), c, runner.Config{Oracle: redis, Target: target, Explore: true, Probed: env.Probed()})
	if res.Verdict != verdict.Pass && !differsInLinkState(res) {
		t.Errorf("as a case: %s: %s", res.Verdict, res.Cause)
	}
}

// differsInLinkState reports whether a run ended at a view of the nodes that differs only in which links are connected.
func differsInLinkState(res *verdict.Result) bool {
	if res.Verdict != verdict.Fail || len(res.Steps) == 0 {
		return false
	}
	last := res.Steps[len(res.Steps)-1]
	text := func(a *verdict.Answer) string {
		return strings.ReplaceAll(strings.Join(a.Lines, "\n"), " disconnected", " connected")
	}
	return last.Text == "snapshot a nodes" && text(last.Oracle) == text(last.Target)
}

// A difference in every packet of Redis 7.0 is reported once, and does not end later episodes.
func TestPersistentDifferenceIsReportedOnce(t *testing.T) {
	t.Parallel()
	e := openEngine(t, campaign.Env{Oracle: oracletest.Redis(t), Target: oracletest.Server(t, "redis", "7.0")}, 1)
	ep := busgen.Generate(3, false, nil)
	first := e.compareOn(t.Context(), e.lanes[0], ep)
	if first.candidate == nil || first.candidate.Case.Header.Omit != "" || e.omitted().IsZero() {
		t.Fatalf("%v, %+v, then without %q", first.err, first.candidate, e.omitted())
	}
	ln := e.lanes[0]
	ln.omit, ln.settle = e.omitted(), retrySettleTime
	if f, err := ln.run(t.Context(), ep, false); err != nil || ln.sent <= first.Packets {
		t.Errorf("%d packets, and %d without %q: %v, %v", first.Packets, ln.sent, ln.omit, f, err)
	}
}

// With --new, a target cannot have a view left out by refusing its command.
func TestLostCommandIsALack(t *testing.T) {
	t.Parallel()
	redis := oracletest.Redis(t)
	without := func() oracle.Driver {
		return fuzztest.Configured(redis, [2]string{"user", "default on nopass ~* &* +@all -cluster|links"})
	}
	for reference, want := range map[oracle.Driver]string{redis: "lacks CLUSTER LINKS", without(): ""} {
		var got string
		for _, l := range openEngine(t, campaign.Env{Oracle: reference, Target: without(), ReferenceKind: refkind.OtherBuild}, 1).Lacks() {
			got += l.Cause + l.Known
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
