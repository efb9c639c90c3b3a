package commands

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	calibratefaults "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/calibrate/planted"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// faultsEnv selects the injected faults to look for: "all", which takes minutes, or names separated by commas. The default is a few, and
// .ci/nightly asks for all.
const faultsEnv = "SLOTDIFF_PLANTS"

// faultNames are faults of app/calibrate/faults that commands can show. The first few are quick to find, and each is of another kind.
var faultNames = []string{
	"incr-has-no-key", "no-tryagain", "queue-error-is-no-matter",
	"eval-has-no-keys", "rename-has-one-key", "destination-is-no-key", "ask-for-what-is-here", "no-ask", "asking-does-nothing",
	"asking-stays", "readonly-does-nothing", "replicas-serve-reads", "exec-is-not-routed", "first-key-decides",
	"redirect-names-the-next-slot", "uncovered-slot-is-served", "empty-hash-tag", "last-brace-ends-the-tag", "get-takes-more",
	"getkeys-forgets-one", "watch-does-nothing", "stable-does-nothing", "countkeys-counts-to-two", "getdel-keeps",
	"discard-keeps-the-queue",
}

const quickFaults = 3

// A fault must be found within maxEpisodes, and the median finding must shrink to medianSteps commands.
const (
	maxEpisodes = 120
	medianSteps = 5
)

// Every injected fault is found and shrunk.
func TestFaultsAreFound(t *testing.T) {
	longtest.Skip(t)
	redis := oracletest.Redis(t)
	wanted := faultNames[:quickFaults]
	switch env := os.Getenv(faultsEnv); env {
	case "":
	case "all":
		wanted = faultNames
	default:
		wanted = strings.Split(env, ",")
	}
	faults, err := calibratefaults.Select(calibratefaults.Faults(), wanted)
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := calibratefaults.Combine("../..", faults)
	if err != nil {
		t.Fatal(err)
	}
	exe, err := overlay.Build(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	healthy := newEngine(t, Options{Oracle: redis, Target: open(t, exe, 0), ShrinkBudget: -1})
	var steps []int
	for i := range faults {
		t.Run(faults[i].Name, func(t *testing.T) {
			n := findFault(t, redis, open(t, exe, i+1), healthy)
			t.Logf("%s %d commands", faults[i].Doc, n)
			steps = append(steps, n)
		})
	}
	if len(steps) < len(wanted) {
		t.Fatalf("%d of %d faults were found", len(steps), len(wanted))
	}
	slices.Sort(steps)
	if most := steps[len(steps)-1]; most >= maxTail {
		t.Errorf("a fault was found and did not reproduce")
	}
	if m := steps[len(steps)/2]; m > medianSteps {
		t.Errorf("reduced to %v commands, median %d, want at most %d", steps, m, medianSteps)
	}
}

// open returns a driver for the node with the numbered fault, or with none for 0.
func open(t testing.TB, exe string, fault int) oracle.Driver {
	t.Helper()
	d, err := process.Open(context.Background(), process.Options{
		Binary: process.Binary{Argv: []string{exe}, Env: append(os.Environ(), planted.Choose(fault)...)},
	})
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.CloseAtEnd(t, d)
}

// findFault runs episodes until one shows the fault, and returns the number of commands that it shrank to. A difference that the healthy
// node also shows does not count.
func findFault(t *testing.T, redis, faulty oracle.Driver, healthy *Engine) int {
	ctx := context.Background()
	e := newEngine(t, Options{Oracle: redis, Target: faulty, ShrinkBudget: 30 * time.Second})
	for i := range uint64(maxEpisodes) {
		seed := campaign.EpisodeSeed(1, i)
		_, found, err := e.Episode(ctx, seed)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range found {
			if c.Again {
				continue
			}
			cfg := runner.Config{Oracle: redis, Target: healthy.opts.Target, Seed: nodeSeed, Mode: "strict", Explore: true, SkipEnd: true}
			if res := runner.Run(ctx, casetest.Parse(t, "x.case", string(scenario.Format(c.Case))), cfg); res.Verdict != verdict.Pass {
				t.Logf("episode %d: not the fault: %s", i, c.Note)
				continue
			}
			t.Logf("episode %d: %s", i, c.Note)
			return len(c.Case.Sections[len(c.Case.Sections)-1].Steps)
		}
	}
	t.Fatalf("not found in %d episodes", maxEpisodes)
	return 0
}
