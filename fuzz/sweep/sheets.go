package sweep

import (
	"cmp"
	"math/rand/v2"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Matrix holds the sheets that are generated from the command and directive tables of two builds.
type Matrix struct {
	Sheets []func() (*scenario.Case, error)
	// Choices are the directives to combine. Mixture returns the sheet in which Choices[i] has the position with index at[i].
	Choices []Choice
	Mixture func(at []int) (*scenario.Case, error)
}

// These are the numbers of mixtures (see [Matrix]) and of other sheets in each episode.
const (
	mixturesPerEpisode = 3
	sheetsPerEpisode   = 4
)

// DrawFrom adds sheets to the episodes of a sweep of two builds. It must be called before the first episode. reference holds the probed
// features of the reference.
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

// underDirectives returns a sheet under randomly drawn settings. It uses only settings that add no step and keep the answers comparable.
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
