package campaign

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestNoFindingsIsNotAlwaysAPass(t *testing.T) {
	for name, tc := range map[string]struct {
		sum  Summary
		want int
	}{
		"compared":             {Summary{Totals: Totals{Episodes: 1, Commands: 5}}, outcome.ExitOK},
		"out of time":          {Summary{Totals: Totals{Episodes: 1, Commands: 5, Unconfirmed: 1}}, outcome.ExitInconclusive},
		"interrupted":          {Summary{Totals: Totals{Episodes: 1, Commands: 5}, Interrupted: true}, outcome.ExitNothing},
		"no complete episode":  {Summary{Totals: Totals{Commands: 5}}, outcome.ExitOK},
		"no check was reached": {Summary{Totals: Totals{Packets: 5, Stopped: 5}}, outcome.ExitNothing},
		"a busy machine":       {Summary{Totals: Totals{Episodes: 2, Abandoned: 2, Packets: 5}}, outcome.ExitNothing},
		"all input was held":   {Summary{Totals: Totals{Episodes: 3}}, outcome.ExitNothing},
		"ended by an error":    {Summary{Totals: Totals{Commands: 5}, Error: "disk full"}, outcome.ExitNothing},
	} {
		var text strings.Builder
		if err := tc.sum.WriteText(&text); err != nil {
			t.Fatal(err)
		}
		if code := tc.sum.count().ExitCode(tc.sum.Policy); code != tc.want || strings.Contains(text.String(), "nothing was found") != (code == outcome.ExitOK) {
			t.Errorf("%s: exit code %d, want %d\n%s", name, code, tc.want, &text)
		}
	}
}
