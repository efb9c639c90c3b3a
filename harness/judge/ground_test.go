package judge

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func TestWhatPassesHasOneGround(t *testing.T) {
	for _, r := range outcome.All() {
		want := 0
		if r.Outcome != outcome.Equal && outcome.PolicyFor(refkind.OtherBuild).Exit(r.Outcome) == outcome.ExitOK {
			want = 1
		}
		others := func(g Ground) bool { return !slices.Contains(g.Outcomes, r.Outcome) }
		if got := len(slices.DeleteFunc(Grounds(), others)); got != want {
			t.Errorf("%s has %d grounds, want %d", r.Outcome, got, want)
		}
	}
}
