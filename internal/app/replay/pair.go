package replay

import (
	"os"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/internal/app/exit"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// This file bisects the findings of the swarm that no build shows alone: a changed answer, and a target that cannot take turns.

// pairHeading matches the part of a trace's first line that identifies such a finding.
var pairHeading = lazyre.New(`\A# (two builds differ in [^\r\n]*|` + clock.CannotTakeTurns + `)`)

func pairHeadingOf(text []byte) string {
	if m := pairHeading.FindSubmatch(text); m != nil {
		return strings.TrimSuffix(string(m[1]), ": ")
	}
	return ""
}

// IsOfPair reports whether the file is such a finding.
func (s *Saved) IsOfPair() bool { return s.Bug.Kind == bugs.Trace && pairHeadingOf(s.Bug.Text) != "" }

// hiding are the outcomes under which a difference may have gone unseen.
var hiding = []outcome.Outcome{
	outcome.AfterFailure, outcome.AfterExcuse, outcome.Duplicate, outcome.Unconfirmed, outcome.Undecided, outcome.VirtualOnly, outcome.Stopped,
	outcome.Unfinished,
}

// BisectPair returns the exit code for a campaign that has run the file on two builds, and a line that says why. Its files must still exist.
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
