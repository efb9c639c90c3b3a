package vocabulary

import (
	"context"
	_ "embed" // the situations
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
	"github.com/slotdiff/slotdiff/internal/harness/matrix"
	"github.com/slotdiff/slotdiff/oracle"
)

//go:embed streams.txt
var streamsText string

// ForHistories returns the commands and encoding limits that both servers list, or nil if one does not say.
func ForHistories(ctx context.Context, servers [2]oracle.Driver, lacks feature.Set) *cmdgen.Support {
	var both [2]tables
	for i, d := range servers {
		if !d.Capabilities().Has(oracle.CapFresh) {
			return nil
		}
		if both[i] = ask(ctx, d, withCatalog); both[i].commands.err != nil {
			return nil
		}
	}
	sup := cmdgen.PairSupport([2]*cmdgen.Catalog{both[0].catalog, both[1].catalog}, lacks)
	for _, d := range cmdgen.Directives {
		if both[0].directives.names[d.Name] && both[1].directives.names[d.Name] && d.Name != "appendonly" { // it forks, as a migration does
			sup.Directives = append(sup.Directives, d)
		}
	}
	return sup
}

// ForStreams returns the situations of fuzz commands, without their judge. It leaves out those for which runs is false.
func ForStreams(ctx context.Context, builds [2]oracle.Driver, lacks feature.Set, runs func(*scenario.Case) bool) (s commands.Situations) {
	both, ok := askBoth(ctx, builds)
	if !ok {
		return s
	}
	s.Support = cmdgen.PairSupport([2]*cmdgen.Catalog{both[0].catalog, both[1].catalog}, lacks)
	admin, choices := kindsOf(both)[cmdgen.KindAdmin], sharedChoices(both, lacks)
	admin = slices.DeleteFunc(admin, func(r *matrix.Row) bool { return ofClients.MatchString(r.Name) }) // they would show the stream's clients
	for _, t := range matrix.Templates(sheetsText+streamsText, sheetHeader) {
		if !strings.HasPrefix(t.Name, "stream_") {
			continue
		}
		for _, v := range variantsOf(t, both, nil, lacks) {
			draw := func(r *rand.Rand) (*scenario.Case, error) {
				at := make([]int, len(choices))
				for i, c := range choices {
					if r.IntN(2) == 0 && (!c.Costly || r.IntN(8) == 0) {
						at[i] = r.IntN(len(c.Positions))
					}
				}
				own := v.mixed(both, choices, at)
				if len(admin) > 0 {
					own.this = []*matrix.Row{admin[r.IntN(len(admin))]}
				}
				return own.sheet(t, nil)
			}
			if c, err := draw(rand.New(rand.NewPCG(0, 0))); err != nil || runs(c) { // an episode reports the error
				s.Draw = append(s.Draw, draw)
			}
		}
	}
	return s
}
