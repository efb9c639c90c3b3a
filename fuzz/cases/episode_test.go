//go:build slow

package cases_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/fuzz/hazard/twin"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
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
		{zero + zero + zero, twin.PortZero},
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

// A difference is reported with the run that has shown it, even if no other run would.
func TestEveryDifferenceIsReported(t *testing.T) {
	right, wrong := faketest.New(nil), faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"})
	once := fuzztest.StartWith(right, func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		if n == 1 {
			return wrong.Start(ctx, spec)
		}
		return right.Start(ctx, spec)
	})
	_, found, err := engine(t, gets, 1, campaign.Env{Oracle: faketest.New(nil), Target: once}).Episode(t.Context(), 1)
	if err != nil || len(found) != 1 || found[0].Result == nil || found[0].Key != "divergence GET: bulk, not nil" {
		t.Errorf("%+v, %v", found, err)
	}
}

// Redis answers twice to SET with GET and a malformed digest. A mutant that sends it is held back only from a reference with that bug.
func TestBugOfTheReferenceIsHeldBack(t *testing.T) {
	t.Parallel()
	steps := "node a\n----\n" + strings.Repeat("\na SET s x IFDNE other GET\n----\n", 8)
	for product, held := range map[string]bool{"redis": true, "other": false} {
		reference := faketest.New(nil)
		reference.Product = product
		stats, _ := episode(t, 1, steps, campaign.Env{Oracle: reference, Target: faketest.New(nil)})
		if got := stats.Held["set-get-hash-ill-formed"] > 0; got != held {
			t.Errorf("%s: held back %v", product, stats.Held)
		}
	}
}

// An episode mutates the cases that the campaign has kept, not only the seeds.
func TestKeptCasesAreMutated(t *testing.T) {
	t.Parallel()
	kept := casetest.Parse(t, "kept.case", strings.ReplaceAll(gets, "GET foo", "ECHO kept"))
	for name, corpus := range map[string][]*scenario.Case{"without": nil, "with": {kept}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := engine(t, gets, 48, campaign.Env{Oracle: faketest.New(nil), Target: faketest.New(nil)})
			stats, _, err := campaign.Collect(t.Context(), e, 1, corpus)
			if used := slices.Contains(stats.Tokens, "command:ECHO"); err != nil || used != (corpus != nil) {
				t.Errorf("ECHO was sent: %t, %v", used, err)
			}
		})
	}
}

// Mutants that change only plain commands share their servers. The test is not parallel: the fake servers run in this process, where the
// tests that only compute can starve a chain until its deadline.
func TestChainsShareServers(t *testing.T) {
	var starts atomic.Int32
	target := fuzztest.BeforeStart(faketest.New(nil), func(context.Context, int) { starts.Add(1) })
	stats, _, err := engine(t, gets, 24, campaign.Env{Oracle: faketest.New(nil), Target: target}).Episode(t.Context(), 1)
	if err != nil || stats.Cases != 24 || starts.Load() > 12 {
		t.Errorf("%d mutants with %d starts: %v", stats.Cases, starts.Load(), err)
	}
}
