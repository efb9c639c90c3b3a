package commands

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// DefaultLarge is the value of [Options.Large] on the command line.
const DefaultLarge = 128

const largeDeadline = 3 * time.Minute

// isLarge reports whether the episode of a seed is one with large sizes. Such an episode starts nodes of its own.
func (e *Engine) isLarge(seed uint64) bool {
	o := &e.opts
	due := o.Large > 0 && (seed+1)%uint64(o.Large) == 0 && len(o.Only) == 0
	return due && e.bed.can(oracle.CapMany|oracle.CapConf) && e.bed.layout <= cmdgen.LayoutOpenSlots && !e.bed.server.Lacks.Has(feature.Admin)
}

// targetRuns reports whether the target has a command and runs it as the oracle does.
func (e *Engine) targetRuns(name string) bool {
	c := cmdgen.LoadCatalog().ByName[strings.ToLower(name)]
	return !e.target.Absent[c.ID] && (!e.target.Skipped[c.ID] || c.Handling.Reason != "") // streams skip a command with a Reason for any target
}

// largeEpisode writes one large value, moves it to another node and reads it. It is a case from the start, because it needs real peers and
// has too few commands to be worth shrinking.
func (e *Engine) largeEpisode(ctx context.Context, seed uint64) (campaign.Stats, error) {
	c, tokens := largeCase(seed, e.targetRuns)
	if c == nil {
		return campaign.Stats{Held: map[string]uint64{"target-lacks-command": 1}}, nil
	}
	res := runner.Run(ctx, c, runner.Config{
		Oracle: e.opts.Oracle, Target: e.opts.Target, Probed: e.opts.Probed, Seed: nodeSeed, Mode: "strict", Explore: true, SkipEnd: true,
	})
	stats := campaign.Stats{Digest: sha256.Sum256([]byte(res.InputDigest))}
	if ctx.Err() != nil {
		return stats, ctx.Err()
	}
	endedEarly, why := res.Verdict == verdict.Unknown || res.Verdict == verdict.Skip, res.Cause
	for _, step := range res.Steps {
		if step.Verdict == verdict.Pass && unanswered(step.Oracle) { // neither side replied, so nothing was compared
			endedEarly, why = true, "no readable reply to "+oneLine(step.Text)
			break
		}
		if !strings.HasSuffix(step.Text, recvReply) {
			stats.Commands++
		}
	}
	if endedEarly {
		e.opts.Progress(c.Comments[0] + " It ended early: " + printable(oneLine(why)))
		stats.Cut++
		return stats, nil
	}
	slices.Sort(tokens)
	stats.Tokens = slices.Compact(tokens)
	if causes := cause.Of(c, res); causes != nil {
		first := causes[0]
		e.queued = append(e.queued, triage.Candidate{Case: c, Kind: first.Kind, Note: "large " + first.Core, Key: first.Key(), Small: true, Result: res})
	}
	return stats, nil
}

func unanswered(a *verdict.Answer) bool {
	return len(a.Lines) == 1 && (a.Lines[0] == "nothing" || a.Lines[0] == "closed" || strings.HasPrefix(a.Lines[0], "malformed reply"))
}
