package excusetest

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/ratetest"
)

// slowCase begins with a wait for the cluster to be up. The step allows fifteen seconds, and Redis needs two.
const slowCase, stepsUpToItsWait = "client/unknown_offer_is_refused", 3

const never = time.Hour

// upAfter returns the script of a build that needs so long for that wait.
func upAfter(d time.Duration) func() ratetest.Script {
	return func() ratetest.Script {
		started := time.Now()
		return func(line string) string {
			if line == "CLUSTER INFO" && time.Since(started) < d {
				return ratetest.Bulk("cluster_state:fail\r\n")
			}
			return ""
		}
	}
}

func TestLimitOfTheTargetFollowsTheReference(t *testing.T) {
	t.Parallel()
	const s = time.Second
	cases, _, err := catalog.Select([]string{slowCase}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	cases[0].Sections[0].Steps = cases[0].Sections[0].Steps[:stepsUpToItsWait]
	for name, row := range map[string]struct {
		kind              refkind.Kind
		reference, target time.Duration
		baseline          string
		passes            bool
	}{
		"a slow build loses the event":             {kind: refkind.OtherBuild, reference: 10 * s, target: never},
		"the old one takes nearly the whole limit": {kind: refkind.OtherBuild, reference: 14 * s, target: never},
		"both builds are slow":                     {kind: refkind.OtherBuild, reference: 10 * s, target: 14 * s, passes: true},
		"only the old build is slow":               {kind: refkind.OtherBuild, reference: 14 * s, passes: true},
		"only the new build is slow":               {kind: refkind.OtherBuild, target: 14 * s},
		"the same with an old baseline":            {kind: refkind.OtherBuild, target: 14 * s, baseline: "format 7\n"},
		"neither build gets there":                 {kind: refkind.OtherBuild, reference: never, target: never, passes: true},
		"a trusted reference is slow too":          {kind: refkind.Trusted, reference: 10 * s, target: 14 * s, passes: true},
		"a trusted reference is slow":              {kind: refkind.Trusted, reference: 10 * s, target: never},
		"slower than a recording":                  {kind: refkind.Recorded, target: 14 * s},
		"slower, with an old baseline":             {kind: refkind.Recorded, target: 14 * s, baseline: "format 7\n"},
		"a lost event, with an old baseline":       {kind: refkind.Recorded, target: never, baseline: "format 7\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			options := gate.Options{New: row.kind == refkind.OtherBuild, Retries: gate.DefaultRetries}
			if row.baseline != "" {
				options.Baselines = []string{setuptest.Write(t, filepath.Join(t.TempDir(), "baseline.txt"), row.baseline)}
			}
			g, err := gate.New(options)
			if err != nil {
				t.Fatal(err)
			}
			ratetest.OnScriptedServers(t, upAfter(row.reference), upAfter(row.target), func(ctx context.Context, t *testing.T, sides ratetest.Sides) {
				res := open(g, row.kind, sides).Run(ctx, cases, gate.Run{Seed: 1, Parallel: 1}).Results[0]
				want := map[bool]int{true: outcome.ExitOK, false: outcome.ExitDifferent}[row.passes]
				if counts := res.Counts(); counts.RunExitCode(options.Policy()) != want {
					t.Errorf("want exit code %d, got %s: %s\n%+v", want, res.Verdict, res.Cause, counts)
				}
			})
		})
	}
}
