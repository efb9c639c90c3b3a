package campaign

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
)

func TestNoFindingsIsNotAlwaysAPass(t *testing.T) {
	for name, tc := range map[string]struct {
		sum  Summary
		want int
	}{
		"compared":             {Summary{Totals: Totals{Episodes: 1, Commands: 5}}, verdict.ExitOK},
		"out of time":          {Summary{Totals: Totals{Episodes: 1, Commands: 5, Unconfirmed: 1}}, verdict.ExitUnknown},
		"interrupted":          {Summary{Totals: Totals{Episodes: 1, Commands: 5}, Interrupted: true}, verdict.ExitUsage},
		"no complete episode":  {Summary{Totals: Totals{Commands: 5}}, verdict.ExitOK},
		"no check was reached": {Summary{Totals: Totals{Packets: 5, Stopped: 5}}, verdict.ExitUsage},
		"a busy machine":       {Summary{Totals: Totals{Episodes: 2, Abandoned: 2, Packets: 5}}, verdict.ExitUsage},
		"all input was held":   {Summary{Totals: Totals{Episodes: 3}}, verdict.ExitUsage},
		"ended by an error":    {Summary{Totals: Totals{Commands: 5}, Error: "disk full"}, verdict.ExitUsage},
	} {
		var text strings.Builder
		if err := tc.sum.WriteText(&text); err != nil {
			t.Fatal(err)
		}
		if code := tc.sum.count().ExitCode(tc.sum.Policy); code != tc.want || strings.Contains(text.String(), "nothing was found") != (code == verdict.ExitOK) {
			t.Errorf("%s: exit code %d, want %d\n%s", name, code, tc.want, &text)
		}
	}
}
