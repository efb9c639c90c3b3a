package cases

import (
	"math/rand/v2"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cases/caserun"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// longDeadline bounds the running time of a long history.
const longDeadline = 2 * time.Minute

// longHistories returns the histories that an episode generates from scratch, omitting any that the target cannot run. Contests are the most
// frequent kind, because they cost the least CPU time.
func (e *Engine) longHistories(episodeSeed uint64) (out []*caserun.Chain) {
	r := rand.New(rand.NewPCG(episodeSeed, 0x6c6f6e67))
	for n := range e.Histories {
		c := &scenario.Case{Path: "history" + scenario.Ext, Loose: true, Sections: []scenario.Section{{}}}
		c.Header = scenario.Header{Source: "slotdiff fuzz cases", Deadline: longDeadline, ProbeAtEnd: true, NativeConf: true}
		ch := &caserun.Chain{}
		switch steps, kind := &c.Sections[0].Steps, n%10; {
		case kind == 1 || kind == 8:
			*steps = streamHistory(r)
		case kind == 2:
			*steps = transferHistory(r, e.env.Server.Lacks)
		case (kind == 3 || kind == 5) && e.Support != nil:
			*steps = e.drawnHistory(r, &ch.Held)
		default:
			*steps = newContest(r)
		}
		e.run.Omit(c)
		c, err := verb.Validate(c)
		if err != nil {
			panic("cases: a generated history is invalid: " + err.Error())
		}
		if e.run.Runs(c) && e.run.AsWritten(c) {
			ch.Mutants = []*scenario.Case{c}
			out = append(out, ch)
		}
	}
	return out
}
