package triage

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// The reference need not fail again in this campaign for its crash to be a secret.
func TestStackThatAnEarlierCampaignInheritedIsNotPublic(t *testing.T) {
	shipped, own := failure.Crash("signal 11 in f"), failure.Crash("signal 11 in g")
	bugs := new(tracker.Collection)
	bugs.File(&tracker.Bug{Signature: shipped, Inherited: tracker.Yes, Status: tracker.Open})
	bugs.File(&tracker.Bug{Signature: own, Inherited: tracker.No, Status: tracker.Open})
	for s, public := range map[failure.Signature]bool{shipped: false, own: true} {
		g := Finding{Kind: causekey.TargetCrash, Signature: s, Confirmed: 3, Times: 3}
		New(Options{Bugs: bugs, ReferenceKind: refkind.OtherBuild}).track(&g, &tracker.Bug{Signature: s})
		if g.Public() != public || g.Outcome() != outcome.Different {
			t.Errorf("%s: %s, public: %v", s, g.Outcome(), g.Public())
		}
	}
}
