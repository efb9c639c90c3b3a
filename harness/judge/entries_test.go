package judge

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestAnOutcomeThatOnlyPostponesClosesNoEntry(t *testing.T) {
	episode := register.Entry{Kind: register.KindEpisode, Input: "swarm", Detail: "7"}
	for o, staysOpen := range map[outcome.Outcome]bool{outcome.Equal: false, outcome.Unavailable: false, outcome.Stopped: true, outcome.Unasked: true} {
		var entries register.Entries
		entries.Open(episode)
		if CloseEntry(&entries, episode, o); (entries.StillOpen() != nil) != staysOpen {
			t.Errorf("%s leaves open: %v", o, entries.StillOpen())
		}
	}
}

func TestAFailedCaseKeepsAnEntryForItsUntriedCounter(t *testing.T) {
	planned := register.Entry{Kind: register.KindCase, Input: "a/one", Detail: "strict"}
	res := &verdict.Result{Case: "a/one", Verdict: verdict.Fail, Facts: outcome.Tally{outcome.Transient: 3}}
	var entries register.Entries
	entries.Open(planned)
	PostponeCounters(res, 1)
	CloseCase(&entries, planned, res)
	if want := []register.Entry{{Kind: register.KindCounter, Input: "a/one", Detail: "strict"}}; !slices.Equal(entries.StillOpen(), want) {
		t.Errorf("open: %v, want %v", entries.StillOpen(), want)
	}
	if res.Facts[outcome.Transient] != 2 || res.Facts[outcome.Stopped] != 1 {
		t.Errorf("the facts do not add up: %v", res.Facts)
	}
}
