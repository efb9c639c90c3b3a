package ratetest

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// serverTrials is the smallest number of trials of which 0.5 % is a whole one.
const serverTrials = 200

// Sides are the watched drivers of a trial.
type Sides struct{ Reference, Target oracle.Driver }

// CheckOnServers is [Check] for an engine that starts servers. They may crash with a memory error on the trigger, which is a command with
// its arguments, and on each write to their bus port. They are reached only through ctx, and time is that of testing/synctest.
func CheckOnServers(t *testing.T, trigger string, blames func(ctx context.Context, t *testing.T, s Sides) bool) {
	t.Helper()
	Check(t, serverTrials, func(t *testing.T, reference, target *Build) (blamed bool) {
		onServers(t, driver{build: reference, trigger: trigger}, driver{build: target, trigger: trigger}, func(ctx context.Context, t *testing.T, s Sides) { blamed = blames(ctx, t, s) })
		return blamed
	})
}

// OnHealthyServers runs a test once, on servers like those of [CheckOnServers] that never crash.
func OnHealthyServers(t *testing.T, test func(ctx context.Context, t *testing.T, s Sides)) {
	t.Helper()
	OnScriptedServers(t, nil, nil, test)
}

// OnScriptedServers is [OnHealthyServers] with a function for each build that returns the script of a new server.
func OnScriptedServers(t *testing.T, reference, target func() Script, test func(ctx context.Context, t *testing.T, s Sides)) {
	t.Helper()
	healthy := &Build{next: func() bool { return false }}
	onServers(t, driver{build: healthy, script: reference}, driver{build: healthy, script: target}, test)
}

func onServers(t *testing.T, reference, target driver, test func(ctx context.Context, t *testing.T, s Sides)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n, r := new(network), register.New()
		reference.network, target.network = n, n
		test(transport.WithDialer(resources.Simulated(t.Context()), n.dial), t, Sides{r.Reference.Watch(&reference), r.Target.Watch(&target)})
	})
}

// Blames ends a campaign in which an engine has found some candidates, and reports whether any finding is new.
func (s Sides) Blames(ctx context.Context, t *testing.T, found []triage.Candidate) bool {
	t.Helper()
	// Runs that overlap would draw their failures in any order.
	tri := triage.New(triage.Options{Oracle: s.Reference, Target: s.Target, ReferenceKind: refkind.OtherBuild, Parallel: 1})
	for _, c := range found {
		if _, err := tri.Add(ctx, c); err != nil {
			t.Fatal(err)
		}
	}
	if err := tri.Close(); err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(tri.Findings(), func(g *triage.Finding) bool { return g.Outcome() == outcome.Different })
}
