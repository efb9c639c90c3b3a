package cluster

import (
	"context"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/live"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// spacingCase asks a master for a second vote at once, in its only step that expects nothing.
const spacingCase = "failover/vote_again_too_soon"

// probeSpacing waives the spacing of votes if the server that sets the policies has none.
func (e *Engine) probeSpacing(ctx context.Context, env campaign.Env, d oracle.Driver) {
	if env.Oracle = d; grantsEarlyVote(ctx, env) {
		e.waivers.Add(votesTooSoon)
	}
}

var votesTooSoon = &record.Violation{Check: record.Votes, Cause: check.VotesTooSoon}

// waiversFor returns the waivers for a run that seeks a failure. A target that has set its own policies cannot waive a bug that was found against a
// reference.
func (e *Engine) waiversFor(sought failure.Signature) *live.Waivers {
	if e.referenceKind == refkind.None && sought == votesTooSoon.Signature() {
		return nil
	}
	return &e.waivers
}

// grantsEarlyVote reports whether the reference grants that vote. Real elections are too rarely that close together to reveal this while a violation is
// being confirmed.
func grantsEarlyVote(ctx context.Context, env campaign.Env) bool {
	at := slices.IndexFunc(env.Corpus, func(c *scenario.Case) bool { return c.Name() == spacingCase })
	if at < 0 {
		return false
	}
	c := env.Corpus[at].Clone()
	last := slices.IndexFunc(c.StepList(), func(st *scenario.Step) bool { return slices.Equal(st.Expect, []string{"nothing"}) })
	c.Keep(func(i int, _ *scenario.Step) bool { return i <= last })
	res := runner.Run(ctx, c, runner.Config{Oracle: env.Oracle, Mode: verdict.Strict, Explore: true, SkipEnd: true})
	return len(res.Steps) == last+1 && strings.HasPrefix(strings.Join(res.Steps[last].Oracle.Given(), "\n"), "FAILOVER_AUTH_ACK")
}
