package bus

import (
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/buscase"
	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// caseOf renders the case for a failure, which may be nil.
func caseOf(e *busgen.Episode, f *failure, h state.Hidden, g *gaps) *scenario.Case {
	focus := buscase.Focus{Hidden: h}
	if h[state.ConfAddress] { // a snapshot cannot leave out a part of the file
		focus.Hidden = with(h, "conf")
	}
	if f != nil {
		focus.Note, focus.View, focus.Answers = f.text, f.view, f.answers
	}
	return buscase.Compared(e, g.forCases(), focus)
}

// soloCase renders an outcome as a case that runs on the target alone.
func soloCase(out *outcome, seed uint64, g *gaps) *scenario.Case {
	return buscase.Solo(buscase.SoloInput{Seed: seed, Dialect: g.Dialect, Met: out.met, Unanswered: out.unanswered, Steps: out.steps}, g.forCases())
}

// forCases returns what a case must take into account.
func (g *gaps) forCases() buscase.Target {
	t := buscase.Target{Gaps: g.forEpisodes(), Directives: g.sharedDirectives(), NoMeet: g.Lacks.Has(feature.Admin)}
	if g.StartsFull && !g.Lacks.Has(feature.NodesConf) {
		conf := feature.LoneConf(feature.NodeID(0, "a")) // without the file, the server takes all slots
		t.Conf = strings.Split(strings.TrimSpace(conf), "\n")
	}
	return t
}
