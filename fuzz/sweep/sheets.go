package sweep

import (
	"cmp"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/caserun"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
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
	e.run.EnableSheets(reference)
	var rows [][]int // they depend on the campaign's seed alone
	others := e.run.Draw
	e.run.Draw = func(ep campaign.Episode) (out []*caserun.Chain) {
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
			out = append(out, &caserun.Chain{Mutants: []*scenario.Case{c}, Err: err, Sheet: true, Token: campaign.PairsToken(row, sizes)})
		}
		order := rand.New(rand.NewPCG(ep.CampaignSeed, 0x736865657473)).Perm(len(m.Sheets))
		r := rand.New(rand.NewPCG(ep.Seed, 0x736865657473))
		for i := range uint64(min(sheetsPerEpisode, len(order))) {
			c, err := m.Sheets[order[(ep.Index*sheetsPerEpisode+i)%uint64(len(order))]]()
			if err == nil {
				c, err = e.underDirectives(r, c)
			}
			out = append(out, &caserun.Chain{Mutants: []*scenario.Case{c}, Err: err, Sheet: true})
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
