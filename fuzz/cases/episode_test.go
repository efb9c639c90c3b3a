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
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/casetest"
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
	env.Corpus = []*scenario.Case{c}
	var err error
	if env.Quirks, err = quirks.Load(); err != nil {
		t.Fatal(err)
	}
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

// shaky is a driver whose first starts come from another driver.
type shaky struct {
	*faketest.Driver
	first *faketest.Driver
	left  atomic.Int32
}

func (s *shaky) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if s.left.Add(-1) >= 0 {
		return s.first.Start(ctx, spec)
	}
	return s.Driver.Start(ctx, spec)
}

var gets = "node a\n----\n" + strings.Repeat("\na GET foo\n----\n", 8)

// A difference that reproduces is reported. One that does not is counted as flaky.
func TestDifferencesMustReproduce(t *testing.T) {
	wrong := faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"})
	stats, found := episode(t, 1, gets, campaign.Env{Oracle: faketest.New(nil), Target: wrong})
	if len(found) == 0 || stats.Flaky != 0 {
		t.Errorf("a difference: %d candidates, %d flaky", len(found), stats.Flaky)
	}
	once := &shaky{Driver: faketest.New(nil), first: wrong}
	once.left.Store(1)
	stats, found, err := engine(t, gets, 1, campaign.Env{Oracle: faketest.New(nil), Target: once}).Episode(t.Context(), 1)
	if err != nil || len(found) != 0 || stats.Flaky == 0 {
		t.Errorf("a difference in the first run only: %d candidates, %d flaky", len(found), stats.Flaky)
	}
}

// changing is a driver whose servers answer GET foo with a different value each.
type changing struct {
	*faketest.Driver
	starts atomic.Int32
}

func (d *changing) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	return faketest.New(map[string]string{"GET FOO": fmt.Sprintf("$3\r\n%03d\r\n", d.starts.Add(1))}).Start(ctx, spec)
}

// A reply that the oracle itself gives differently in every run is counted as random and not reported.
func TestRandomRepliesAreFiltered(t *testing.T) {
	env := campaign.Env{Oracle: &changing{Driver: faketest.New(nil)}, Target: faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"})}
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

// interrupting cancels a context at its second start.
type interrupting struct {
	*faketest.Driver
	starts atomic.Int32
	cancel context.CancelFunc
}

func (d *interrupting) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if d.starts.Add(1) == 2 {
		d.cancel()
	}
	return d.Driver.Start(ctx, spec)
}

// A difference for which time runs out is reported, not dismissed.
func TestOutOfTimeIsNotFlaky(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	target := &interrupting{Driver: faketest.New(map[string]string{"GET FOO": "$3\r\nbar\r\n"}), cancel: cancel}
	stats, found, _ := engine(t, gets, 1, campaign.Env{Oracle: faketest.New(nil), Target: target}).Episode(ctx, 1)
	if len(found) != 1 || stats.Flaky != 0 {
		t.Errorf("%d candidates, %d flaky", len(found), stats.Flaky)
	}
}

// Mutants that change only plain commands share their servers.
func TestChainsShareServers(t *testing.T) {
	target := &interrupting{Driver: faketest.New(nil), cancel: func() {}}
	stats, _, err := engine(t, gets, 24, campaign.Env{Oracle: faketest.New(nil), Target: target}).Episode(t.Context(), 1)
	if starts := target.starts.Load(); err != nil || stats.Cases != 24 || starts > 12 {
		t.Errorf("%d mutants with %d starts: %v", stats.Cases, starts, err)
	}
}
