package campaign_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/setuptest"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// dyingOf is a server that dies of some commands, all with one symptom.
func dyingOf(commands ...string) *faketest.Driver {
	answers := map[string]string{}
	for _, c := range commands {
		answers[c+" FOO"] = "die"
	}
	return faketest.New(answers)
}

// nightWith runs a campaign with a collection, in which the engine meets the crashes of some commands.
func nightWith(t *testing.T, dir string, reference, target *faketest.Driver, met ...string) (*campaign.Summary, string) {
	t.Helper()
	var found finding
	for _, command := range met {
		c := parse(t, strings.Replace(getFoo, "a GET foo\n", "a ECHO x\n----\n\na "+command+" foo\n", 1))
		found = append(found, triage.Candidate{Case: c, Kind: triage.TargetCrash, Note: "target: gone at " + command})
	}
	bugs, err := tracker.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	out := quiet()
	o := options(t, out)
	o.Execs, o.Triage = 1, triage.Options{Oracle: reference, Target: target, OnlyNew: true, Bugs: bugs}
	sum := run(t, found, o)
	if err := errors.Join(sum.OmitShipped(), bugs.Reported()); err != nil {
		t.Fatal(err)
	}
	return sum, out.String()
}

func TestLifeOfBugsInCases(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for i, night := range []struct {
		has, met []string
		want     string
		exit     int
	}{
		{[]string{"GET"}, []string{"GET"}, "1 new, 0 fixed, 0 open", 1},
		{[]string{"GET"}, []string{"GET"}, "0 new, 0 fixed, 1 open", 0},
		{[]string{"GET", "TTL"}, []string{"GET", "TTL"}, "1 new, 0 fixed, 1 open", 1},
		{[]string{"TTL"}, nil, "0 new, 1 fixed, 1 open", 0},
		{[]string{"GET", "TTL"}, nil, "0 new, 1 back, 0 fixed, 1 open", 1},
	} {
		sum, out := nightWith(t, dir, dyingOf(), dyingOf(night.has...), night.met...)
		page := string(setuptest.Read(t, filepath.Join(sum.Dir, "summary.md")))
		if !strings.HasPrefix(page, "## slotdiff fuzz finding: "+night.want+"\n") || sum.ExitCode != night.exit {
			t.Fatalf("night %d: want %q and exit code %d, got %d\n%s\n%s", i+1, night.want, night.exit, sum.ExitCode, out, page)
		}
	}
}

// An old bug gets its folder, and fails nothing until it is back. No upload names it.
func TestCollectionIsOnlyCountedInPublic(t *testing.T) {
	t.Setenv(evidence.ShippedVariable, "omit")
	const secret = "GETDEL"
	dir := t.TempDir()
	for i, night := range []struct {
		has, met []string
		want     string
		exit     int
	}{
		{[]string{secret}, []string{secret}, "0 new, 0 fixed, 1 open", 0},
		{nil, nil, "0 new, 1 fixed, 0 open", 0},
		{[]string{secret}, nil, "0 new, 1 back, 0 fixed, 0 open", 1},
	} {
		sum, out := nightWith(t, dir, dyingOf(secret), dyingOf(night.has...), night.met...)
		files := slices.Concat(setuptest.FilesWith(t, sum.Dir, secret), setuptest.FilesWith(t, sum.Dir, strings.ToLower(secret)))
		if len(files) > 0 || strings.Contains(strings.ToUpper(out), secret) {
			t.Errorf("night %d names the bug in %v\n%s", i+1, files, out)
		}
		merged, _, err := campaign.Merge([]string{sum.Dir}, t.TempDir(), time.Now())
		if err != nil || !strings.Contains(out, night.want) || sum.ExitCode != night.exit || merged.ExitCode != night.exit {
			t.Fatalf("night %d: want %q and exit code %d, got %d; %v\n%s", i+1, night.want, night.exit, sum.ExitCode, err, out)
		}
	}
}

// An engine asks what to leave out once the bugs have been replayed.
func TestOnlyOpenBugsAreAvoided(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if sum, out := nightWith(t, dir, dyingOf(), dyingOf("GET", "TTL"), "GET", "TTL"); len(sum.Bugs.Bugs) != 2 {
		t.Fatal(out)
	}
	bugs, err := tracker.Load(dir)
	o := options(t, quiet())
	o.Execs, o.Triage.Target, o.Triage.Bugs = 1, dyingOf("TTL"), bugs
	run(t, finding{}, o)
	if got := bugs.Avoided("finding", 1); err != nil || !slices.Equal(got, []string{"TTL"}) {
		t.Error(got, err)
	}
}
