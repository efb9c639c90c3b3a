package caserun

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// EnableSheets lets the engine run the sheets of two builds. reference holds the probed features of the reference.
func (e *Engine) EnableSheets(reference feature.Server) {
	cfg := e.env.Pair(reference)
	cfg.Starts = e.admission.Starts()
	e.pair = triage.NewPair(cfg, e.env.Baseline, e.env.Unrecorded)
}

// runSheet judges a sheet, and reports the steps that are findings. Once started, a sheet may run into the campaign's last seconds, because
// its differences mean nothing until its noise has been measured.
func (e *Engine) runSheet(ctx context.Context, ep campaign.Episode, ch *Chain) (stats campaign.Stats, err error) {
	c := ch.Mutants[0]
	if ctx.Err() != nil {
		return stats, ctx.Err()
	}
	if !e.Runs(c) || e.env.Baseline != nil && e.env.Baseline.Skip(c.Name()) != "" {
		stats.Ruled.Add(outcome.Skipped, 1)
		return stats, nil
	}
	if !campaign.Allows(ctx, e.pair.Needs()) {
		stats.Ruled.Add(outcome.Stopped, 1)
		return stats, nil
	}
	ctx = campaign.Overtime(ctx)
	counts, found := e.pair.Judge(ctx, c, ep.Seed)
	for _, candidate := range found {
		ep.Report(candidate)
	}
	stats = campaign.StatsOf(counts, len(found))
	e.commands.Add(int64(stats.Commands))
	if ch.Token != "" && counts.Steps.Of(outcome.KindNotCompared) == counts.Steps[outcome.Unavailable] { // unavailable steps are conditional
		stats.Tokens = []string{ch.Token}
	}
	return stats, ctx.Err()
}
