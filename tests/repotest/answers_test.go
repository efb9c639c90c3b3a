package repotest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/runner/compare"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

func referencesAndCases(t *testing.T) (witness.References, []*scenario.Case) {
	t.Helper()
	refs, err := witness.All()
	if err != nil {
		t.Fatal(err)
	}
	all, err := builtInCases()
	if err != nil {
		t.Fatal(err)
	}
	return refs, all
}

// Every case has the answers of every reference that Debian packages, or the reason why they end early. Where that is a crash, a hang or
// a broken invariant, the table of bugs names it.
func TestEveryCaseHasAnswers(t *testing.T) {
	t.Parallel()
	refs, all := referencesAndCases(t)
	for _, w := range provision.Known() {
		release, err := provision.Pin(w)
		if err != nil || release != provision.Baseline && !slices.ContainsFunc(refs, func(s *witness.Set) bool { return s.Server == release.String() }) {
			t.Errorf("%s has no recorded answers (%v)", w, err)
		}
		series := strings.Join(strings.Split(release.Version, ".")[:2], ".")
		if part := "- reference " + w.Product + "-" + series + "\n"; !strings.Contains(read(t, ".github/workflows/nightly.yml"), part) {
			t.Errorf("the nightly workflow does not check the answers of %s: it has no part %q", release, part)
		}
	}
	for _, set := range refs {
		for _, c := range all {
			r := set.Recording(c)
			switch {
			case c.Header.Reference != "":
			case r == nil:
				t.Errorf("%s has no answers of %s: go run ./tools/recordrefs %s", c.Name(), set.Server, c.Name())
			case r.End.Kind == panel.Fails && !slices.ContainsFunc(bugs.Met(set.Lay(c)), func(b *bugs.Bug) bool {
				return b.Effect != bugs.Wrong && b.Affects(r.Server)
			}):
				t.Errorf("%s fails in %s (%s), and no row of %s shows it", set.Server, c.Name(), r.End.Reason, bugs.File)
			}
		}
	}
}

// Each override names a step that the server's recording has.
func TestOverridesAreCurrent(t *testing.T) {
	t.Parallel()
	refs, all := referencesAndCases(t)
	for _, set := range refs {
		for _, o := range set.Overrides {
			if !slices.ContainsFunc(all, func(c *scenario.Case) bool {
				return c.Name() == o.Case && set.OverridesOf(c)[o.Step] == o.Reason && o.Step <= len(c.StepList()) && set.Recording(c).End.Covers(o.Step)
			}) {
				t.Errorf("%s: the override of step %d of %s is out of date", set.Server, o.Step, o.Case)
			}
		}
	}
}

// What the table says of a case agrees with the recordings.
func TestBugsShowWhereTheTableSays(t *testing.T) {
	t.Parallel()
	refs, all := referencesAndCases(t)
	for _, b := range bugs.All() {
		for name, steps := range b.Shows {
			i := slices.IndexFunc(all, func(c *scenario.Case) bool { return c.Name() == name })
			if i < 0 || (len(steps) > 0) != (b.Effect == bugs.Wrong) {
				t.Errorf("%s: %s is no case, or its steps %v do not fit the effect", b.Name, name, steps)
				continue
			}
			recordings := refs.WithRedis(all[i])
			if b.OldConf {
				recordings = refs.WithRedis(all[i].AsWritten())
			}
			if len(steps) == 0 && !slices.ContainsFunc(recordings, func(r *panel.Recording) bool { return b.Affects(r.Server) && r.End.Step != 0 }) {
				t.Errorf("%s: no release that has it fails in %s", b.Name, name)
			}
			for _, step := range steps {
				checkStep(t, b, recordings, all[i], step)
			}
		}
	}
}

// checkStep checks that the fix changes the answer to a step, and that every server which gives the wrong answer is listed. One that is not
// would make recorded:any accept the bug.
func checkStep(t *testing.T, b *bugs.Bug, recordings []*panel.Recording, c *scenario.Case, step int) {
	t.Helper()
	expected := c.StepList()[step-1].Expect
	first := func(is func(oracle.Identity) bool) []string {
		for _, r := range recordings {
			if lines, ok := r.Answer(step, expected); ok && is(r.Server) {
				return lines
			}
		}
		return nil
	}
	buggy, fixed := first(b.Affects), first(b.FixedIn)
	if buggy == nil || fixed == nil || compare.SameDespiteDialect(buggy, fixed) {
		t.Errorf("%s: in step %d of %s, the fix is not recorded or makes no difference", b.Name, step, c.Name())
	}
	for _, r := range recordings {
		if lines, ok := r.Answer(step, expected); ok && !b.Affects(r.Server) && compare.SameDespiteDialect(lines, buggy) {
			t.Errorf("%s: %s gives the wrong answer to step %d of %s too, and is not listed", b.Name, r.Server.Short(), step, c.Name())
		}
	}
}

// A fork that asks which crashes and hangs it has inherited is asked about each.
func TestEveryKnownCrashIsInAProfile(t *testing.T) {
	commands, err := bugs.CommandCases()
	if err != nil {
		t.Fatal(err)
	}
	if files, _ := filepath.Glob(filepath.Join(root, "fixtures", "command-findings", "*.case")); len(files) != len(commands) {
		t.Errorf("fixtures/command-findings has %d cases, and the unsafe profile runs %d of them", len(files), len(commands))
	}
	for _, c := range commands {
		if err := verb.Check(c); err != nil || !c.Header.TargetOnly {
			t.Errorf("%s must be valid and run on the target alone (%v)", c.Path, err)
		}
	}
	for _, b := range bugs.All() {
		folder := filepath.ToSlash(filepath.Dir(b.CaseFile()))
		runs := len(b.Shows) > 0 || strings.HasPrefix(folder, "cases/") ||
			slices.Contains([]string{"fixtures/findings", "fixtures/command-findings", "fixtures/fixes"}, folder)
		if !runs && (b.Effect == bugs.Crash || b.Effect == bugs.Hang) {
			t.Errorf("%s: no profile has a case for this %s", b.Name, b.Effect)
		}
	}
}

func TestBugsHaveTheirCases(t *testing.T) {
	fixes, err := bugs.FixCases()
	if err != nil {
		t.Fatal(err)
	}
	if files, _ := filepath.Glob(filepath.Join(root, "fixtures", "fixes", "*.case")); len(files) != len(fixes) {
		t.Errorf("fixtures/fixes has %d cases, and the table names %d", len(files), len(fixes))
	}
	for _, c := range fixes {
		if b := bugs.InCase(c.Name())[0]; !c.Header.OwnAnswers || !b.FixedIn(oracle.ParseShort(c.Header.Recorded)) {
			t.Errorf("%s must compare with its recording, and come from a release that has fixed %s", c.Path, b.Name)
		}
	}
	for _, b := range bugs.All() {
		if _, err := os.Stat(filepath.Join(root, b.CaseFile())); b.Case != "" && err != nil {
			t.Errorf("%s: %v", b.Name, err)
		}
		if strings.HasPrefix(b.Case, "unsafe/") != (b.Packet != "" && b.Affects(oracle.RecordedRelease())) {
			t.Errorf("%s: the packets that break Redis 8.6.3, and only they, have a case in the unsafe profile", b.Name)
		}
	}
}

var builtInCases = sync.OnceValues(func() ([]*scenario.Case, error) { return scenario.Load(cases.FS) })
