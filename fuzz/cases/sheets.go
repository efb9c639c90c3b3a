package cases

import (
	"cmp"
	"context"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// Matrix has the sheets that are made from the tables of two builds.
type Matrix struct {
	Sheets []func() (*scenario.Case, error)
	// Mixture makes the sheet in which each of the Choices has the position with an index.
	Choices []Choice
	Mixture func(at []int) (*scenario.Case, error)
}

// An episode of the sweep has so many mixtures, and so many other sheets.
const (
	mixturesPerEpisode = 3
	sheetsPerEpisode   = 4
)

// DrawFrom adds sheets to the episodes of a sweep of two builds. reference is what the probe has found out about that side. It must be
// called before the first episode.
func (e *Engine) DrawFrom(m Matrix, reference feature.Server) {
	e.pair = triage.NewPair(e.env.Pair(reference).StartingThrough(e.admission.Starts()), e.env.Baseline, e.env.Unrecorded)
	var rows [][]int // they depend on the campaign's seed alone
	others := e.draw
	e.draw = func(ep campaign.Episode) (out []*chain) {
		if rows == nil {
			rows = coveringRows(rand.New(rand.NewPCG(ep.CampaignSeed, 0x7061697273)), m.Choices)
		}
		for i := range uint64(min(mixturesPerEpisode, len(rows))) {
			row := rows[(ep.Index*mixturesPerEpisode+i)%uint64(len(rows))]
			sizes := make([]int, len(row))
			for c := range row {
				sizes[c] = len(m.Choices[c].Positions)
			}
			c, err := m.Mixture(row)
			out = append(out, &chain{mutants: []*scenario.Case{c}, err: err, sheet: true, token: campaign.PairsToken(row, sizes)})
		}
		order := rand.New(rand.NewPCG(ep.CampaignSeed, 0x736865657473)).Perm(len(m.Sheets))
		r := rand.New(rand.NewPCG(ep.Seed, 0x736865657473))
		for i := range uint64(min(sheetsPerEpisode, len(order))) {
			c, err := m.Sheets[order[(ep.Index*sheetsPerEpisode+i)%uint64(len(order))]]()
			if err == nil {
				c, err = e.underDirectives(r, c)
			}
			out = append(out, &chain{mutants: []*scenario.Case{c}, err: err, sheet: true})
		}
		return append(out, others(ep)...)
	}
}

// underDirectives returns a sheet under those of the drawn settings that add no step, and leave its answers to be compared.
func (e *Engine) underDirectives(r *rand.Rand, c *scenario.Case) (*scenario.Case, error) {
	v := &variant{c: c.Clone()}
	v.c.Sections = []scenario.Section{{}}
	for _, st := range c.Steps() {
		v.insert(len(v.steps()), st.Clone())
	}
	for _, set := range e.settings {
		if set.add == nil && r.IntN(set.oneIn) == 0 {
			for directive := range strings.FieldsSeq(set.directives) {
				v.configure(directive)
			}
		}
	}
	v.c.Comments = []string{c.Name() + " with " + cmp.Or(strings.Join(v.directives, ", "), "no setting") + "."}
	return v.c.Reparse()
}

// runSheet has a sheet judged, and reports the steps that are findings. A sheet that has begun may take the campaign's last seconds, because
// its differences say nothing until its noise is learned.
func (e *Engine) runSheet(ctx context.Context, ep campaign.Episode, ch *chain) (stats campaign.Stats, err error) {
	c := ch.mutants[0]
	if ctx.Err() != nil {
		return stats, ctx.Err()
	}
	if !e.runs(c) || e.env.Baseline != nil && e.env.Baseline.Skip(c.Name()) != "" {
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
	if ch.token != "" && counts.Steps.Of(outcome.KindNotCompared) == counts.Steps[outcome.Unavailable] { // those have a condition
		stats.Tokens = []string{ch.token}
	}
	return stats, ctx.Err()
}
