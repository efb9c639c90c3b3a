package noise

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// A field in which the slower build only lags is no change, however often it does.
func TestFieldThatCatchesUp(t *testing.T) {
	run := func(target string) *verdict.Result {
		answer := func(value string) *verdict.Answer {
			return &verdict.Answer{Lines: []string{"role:slave"}, Filtered: &verdict.Filtered{Command: "INFO", Lines: []string{"link:" + value}}}
		}
		return &verdict.Result{Steps: []verdict.Step{{Line: 1, Verdict: verdict.Pass, Oracle: answer("up"), Target: answer(target)}}}
	}
	for later, changed := range map[string]bool{"up": false, "down": true} {
		var f Fields
		res := run("down")
		f.Confirm(res, func(_ []int, late bool) *verdict.Result {
			if late {
				return run(later)
			}
			return run("down")
		})
		if differing := f.Show(res); (differing != nil) != changed || (res.Facts[outcome.Transient] == 1) == changed {
			t.Errorf("%s after a pause: %d steps differ, and the facts are %v", later, len(differing), res.Facts)
		}
	}
}
