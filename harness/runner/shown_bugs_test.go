//go:build slow

package runner

import (
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

type relabeled struct{ oracle.Driver }

func (relabeled) Identity() oracle.Identity { return oracle.RecordedRelease() }

// A build that calls itself Redis 8.6.3 gets the cells of that release's bugs, unless it shows them.
func TestUnrecordedBuildIsAsked(t *testing.T) {
	t.Parallel()
	oracletest.Release(t, "redis", "8.6")
	const held = "* not sent: the reference has bug hsetex-field-twice"
	for want, reference := range map[string]oracle.Driver{held: oracletest.Redis(t), "* !unserved": relabeled{oracletest.Bundled(t)}} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			c := parseCase(t, "node a\n----\nok\n\na columns A=own\n----\nok\n\n"+
				"a row HSETEX\noptions=1 type=hash\nHSETEX @k EX 9 FIELDS 2 f 1 f 1\n----\n"+held+"\n")
			cfg := Config{Oracle: reference, Target: oracletest.Bundled(t), Mode: verdict.Strict, SkipEnd: true, Unrecorded: new(ShownBugs)}
			if res := Run(t.Context(), c, cfg); res.Verdict != verdict.Pass || !slices.Equal(res.Steps[2].Target.Lines, []string{want}) {
				t.Errorf("%s: %s; the last answer is %q", res.Verdict, res.Cause, res.Steps[len(res.Steps)-1].Target.Lines)
			}
			for _, bug := range []string{"auth-behind-unwritten-reply", "client-kill-in-a-transaction", "msetex-in-a-script"} {
				if shown := cfg.Unrecorded.shown.Has(bug); shown != (want == held) {
					t.Errorf("%s is shown: %v", bug, shown)
				}
			}
		})
	}
}
