package evidence

import (
	"cmp"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Upgrade fills in what the summary of an earlier release lacks, so that other code knows one form. [ReadSummary] calls it. It invents no outcomes,
// because a report would show them as reasons.
func (s *Summary) Upgrade() {
	causes, held := map[string]CauseEntry{}, map[string]int{}
	for i := range s.Cases {
		for _, key := range s.Cases[i].Causes {
			held[key]++
		}
	}
	for i := range s.Causes {
		e := &s.Causes[i]
		e.ReplayCmd = CurrentCommand(e.ReplayCmd, "")
		e.Severity = cmp.Or(e.Severity, causekey.SeverityOf(e.Cause).String())
		if s.Outcomes.Steps == nil { // a merge of such an age may count cases that it does not hold
			e.Absent = max(0, e.Count-max(1, held[e.Cause]))
		}
		causes[e.Cause] = *e
	}
	for i := range s.Cases {
		c := &s.Cases[i]
		c.ReplayCmd = CurrentCommand(c.ReplayCmd, "")
		if c.Differences == nil {
			for _, key := range c.Causes {
				d := verdict.Cause{Key: key, New: causes[key].WrittenTo != ""}
				if causes[key].Known != "" {
					d.Known = verdict.ReasonNotStored
				}
				c.Differences = append(c.Differences, d)
			}
		}
		for j := range c.Differences {
			if d := &c.Differences[j]; d.Title == "" && d.Key != Withheld {
				d.Title, d.Line = causes[d.Key].Title, cmp.Or(d.Line, causes[d.Key].Line)
			}
		}
	}
}
