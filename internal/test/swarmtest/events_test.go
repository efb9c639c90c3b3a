package swarmtest

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/internal/app/vocabulary"
	"github.com/slotdiff/slotdiff/internal/base/longtest"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Redis lists fewer links right after the step that the event cut-bus draws.
func TestCutBusCutsALink(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	s := vocabulary.ForSwarm(t.Context(), oracletest.Redis(t))[0]
	var cuts atomic.Int64
	s = behindProxy(t, s, fault{"DEBUG", func(s *session, args []string) [][]string {
		if args[1] == "CLUSTERLINK" {
			links := []string{"CLUSTER", "LINKS"}
			got := s.directly([]string{"MULTI"}, links, args, links, []string{"EXEC"})[4].Elems
			cuts.Add(int64(len(got[0].Elems) - len(got[2].Elems)))
		}
		return [][]string{ping}
	}})
	menu := draw.NewMenu(draw.Offer{Target: s, Shapes: trace.Shapes[:2]})
	for seed := range uint64(1000) {
		if tr, tokens := menu.Trace(seed); slices.Contains(tokens, "event:cut-bus") {
			tr = tr.Without(func(s trace.Step) bool { return !s.Is("DEBUG", "CLUSTERLINK") })
			if res, err := poolOf(t, s, nil).Run(t.Context(), tr, drive.Options{}); err != nil || res.Violations != nil || cuts.Load() == 0 {
				t.Errorf("%d links were cut; %v, %v\n%s", cuts.Load(), res.Violations, err, tr.Text())
			}
			return
		}
	}
	t.Error("no trace has the event")
}
