package cases_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/fuzz/internal/fuzztest"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// episode runs eight mutants of a case with these steps.
func episode(t *testing.T, seed uint64, steps string, env campaign.Env) (campaign.Stats, []triage.Candidate) {
	t.Helper()
	stats, found, err := engine(t, steps, 8, env).Episode(t.Context(), seed)
	if err != nil {
		t.Fatal(err)
	}
	return stats, found
}

func engine(t *testing.T, steps string, batch int, env campaign.Env) *cases.Engine {
	t.Helper()
	c := casetest.Parse(t, "x.case", "# A case.\n\n"+casetest.PacketHeader+"\n"+steps)
	env.Corpus, env.Quirks = []*scenario.Case{c}, fuzztest.Quirks(t)
	e, err := cases.New(env, batch)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// A mutant that is unsafe for the oracle or cannot be compared is counted by reason and not run.
func TestHeldBack(t *testing.T) {
	const (
		own  = "p send PING replicaof=$p.id flags=slave,myself\n----\n\n"
		zero = "p send PING cport=0\n----\n\n"
	)
	for _, tc := range []struct{ steps, want string }{
		{own + own + own, "replica-of-itself"},
		{zero + zero + zero, quirks.PortZero},
		{"a CLUSTER MEET 10.0.0.1 7000\n----\n\n", loopback.Held},
	} {
		steps := "puppet p\n----\n\nnode a\n5555555555555555555555555555555555555555 :0@0 myself,master - 0 0 1 connected\n$p.id $p.addr@$p.cport master - 0 0 0 connected\n" +
			"vars currentEpoch 1 lastVoteEpoch 0\n----\n\np dial a\n----\n\n" + tc.steps
		stats, _ := episode(t, 1, steps, campaign.Env{Oracle: faketest.New(nil), Target: faketest.New(nil)})
		if stats.Held[tc.want] == 0 {
			t.Errorf("%s: held back %v, want %s", steps, stats.Held, tc.want)
		}
	}
}

var gets = "node a\n----\n" + strings.Repeat("\na GET foo\n----\n", 8)

// A difference that reproduces is reported. One that does not is counted as flaky.
func TestDifferencesMustReproduce(t *testing.T) {
	wrong := faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"})
	stats, found := episode(t, 1, gets, campaign.Env{Oracle: faketest.New(nil), Target: wrong})
	if len(found) == 0 || stats.Flaky != 0 {
		t.Errorf("a difference: %d candidates, %d flaky", len(found), stats.Flaky)
	}
	right := faketest.New(nil)
	once := fuzztest.StartWith(right, func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		if n == 1 {
			return wrong.Start(ctx, spec)
		}
		return right.Start(ctx, spec)
	})
	stats, found, err := engine(t, gets, 1, campaign.Env{Oracle: faketest.New(nil), Target: once}).Episode(t.Context(), 1)
	if err != nil || len(found) != 0 || stats.Flaky == 0 {
		t.Errorf("a difference in the first run only: %d candidates, %d flaky", len(found), stats.Flaky)
	}
}

// A reply that the oracle itself gives differently in every run is counted as random and not reported.
func TestRandomRepliesAreFiltered(t *testing.T) {
	changing := fuzztest.StartWith(faketest.New(nil), func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		return faketest.New(map[string]string{"GET FOO": fmt.Sprintf("$3\r\n%03d\r\n", n)}).Start(ctx, spec)
	})
	env := campaign.Env{Oracle: changing, Target: faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"})}
	stats, found, err := engine(t, gets, 1, env).Episode(t.Context(), 1)
	if err != nil || len(found) != 0 || stats.Flaky != 0 || stats.Held["random-in-redis"] != 1 {
		t.Errorf("%d candidates, %d flaky, held %v: %v", len(found), stats.Flaky, stats.Held, err)
	}
}

// An episode mutates the cases that the campaign has kept, not only the seeds.
func TestKeptCasesAreMutated(t *testing.T) {
	kept := casetest.Parse(t, "kept.case", strings.ReplaceAll(gets, "GET foo", "ECHO kept"))
	e := engine(t, gets, 48, campaign.Env{Oracle: faketest.New(nil), Target: faketest.New(nil)})
	for _, corpus := range [][]*scenario.Case{nil, {kept}} {
		stats, _, err := campaign.Collect(t.Context(), e, 1, corpus)
		if used := slices.Contains(stats.Tokens, "command:ECHO"); err != nil || used != (corpus != nil) {
			t.Errorf("with %d kept cases: ECHO was sent: %t, %v", len(corpus), used, err)
		}
	}
}

// A difference for which time runs out is reported, not dismissed.
func TestOutOfTimeIsNotFlaky(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	target := fuzztest.BeforeStart(faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"}), func(_ context.Context, n int) {
		if n == 2 {
			cancel()
		}
	})
	stats, found, _ := engine(t, gets, 1, campaign.Env{Oracle: faketest.New(nil), Target: target}).Episode(ctx, 1)
	if len(found) != 1 || stats.Flaky != 0 {
		t.Errorf("%d candidates, %d flaky", len(found), stats.Flaky)
	}
}

// Mutants that change only plain commands share their servers.
func TestChainsShareServers(t *testing.T) {
	var starts atomic.Int32
	target := fuzztest.BeforeStart(faketest.New(nil), func(context.Context, int) { starts.Add(1) })
	stats, _, err := engine(t, gets, 24, campaign.Env{Oracle: faketest.New(nil), Target: target}).Episode(t.Context(), 1)
	if err != nil || stats.Cases != 24 || starts.Load() > 12 {
		t.Errorf("%d mutants with %d starts: %v", stats.Cases, starts.Load(), err)
	}
}
