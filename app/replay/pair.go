package replay

import (
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file bisects the findings of the swarm that show only when two builds are compared: a changed answer, and a target that cannot run in virtual
// time.

// pairHeading matches the start of a trace's first line if the trace is a finding that shows only when two builds are compared. The submatch
// identifies the finding.
var pairHeading = lazyre.New(`\A# (two builds differ in [^\r\n]*|` + clock.CannotTakeTurns + `)`)

func pairHeadingOf(text []byte) string {
	if m := pairHeading.FindSubmatch(text); m != nil {
		return strings.TrimSuffix(string(m[1]), ": ")
	}
	return ""
}

// IsOfPair reports whether the saved file is a finding of the swarm that shows only when two builds are compared.
func (s *Saved) IsOfPair() bool {
	return s.Bug.Kind == tracker.Trace && pairHeadingOf(s.Bug.Text) != ""
}

// hiding lists the outcomes that mean that a step or an input was not fully compared, so that a difference may have gone unseen.
var hiding = []outcome.Outcome{
	outcome.AfterFailure, outcome.AfterExcuse, outcome.Duplicate, outcome.Unconfirmed, outcome.Undecided, outcome.VirtualOnly, outcome.Stopped,
	outcome.Unfinished,
}

// BisectPair returns the exit code for git bisect run after a campaign has run the saved file on two builds, and a line that says why. The files of
// the campaign's findings must still exist, because their headings are read.
func (s *Saved) BisectPair(sum *campaign.Summary) (code int, line string) {
	heading := pairHeadingOf(s.Bug.Text)
	for _, g := range sum.Findings {
		if text, err := os.ReadFile(g.Path); err == nil && pairHeadingOf(text) == heading {
			return exit.BisectBad, "the finding reproduces: " + g.Title
		}
	}
	if slices.ContainsFunc(hiding, sum.Outcomes.Has) {
		return exit.BisectSkip, "the finding could not be tested, because another failure or difference may hide it: " + heading
	}
	return exit.BisectGood, "the finding does not reproduce: " + heading
}
