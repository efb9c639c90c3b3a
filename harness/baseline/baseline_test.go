package baseline

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

var ours = oracle.Identity{Product: "ours", Version: "1.0"}

func load(t *testing.T, update bool, names ...string) *Baseline {
	t.Helper()
	b, err := Load(names, update)
	if err != nil {
		t.Fatal(err)
	}
	b.Bind(ours, verdict.Strict)
	return b
}

func file(t *testing.T, text string) string {
	t.Helper()
	return setuptest.Write(t, filepath.Join(t.TempDir(), "baseline.txt"), text)
}

// hit is a cause in a step of a case, with the fingerprint of its values.
type hit struct{ name, key, step, value string }

func (h hit) accepted(b *Baseline) bool {
	c := &scenario.Case{Path: h.name + scenario.Ext}
	return b.AcceptCause(c, verdict.Cause{Key: h.key, Step: h.step, Value: h.value, Title: "a title"}).Known != ""
}

const wrongSlot, wrongType = "divergence any redirect: slot", "divergence GET: nil, not bulk"

// An update accepts exactly what the run saw, however many cases show it.
func TestUpdateAcceptsOnlyWhatWasSeen(t *testing.T) {
	name := file(t, "")
	b := load(t, true, name)
	hits := []hit{{"x/once", wrongType, "aaaaaa", "11111111"}}
	for c := range strings.FieldsSeq("x/a x/b x/c x/d x/e x/f x/g") {
		hits = append(hits, hit{c, wrongSlot, "aaaaaa", "11111111"})
	}
	sum := &evidence.Summary{Causes: []evidence.CauseEntry{{Cause: wrongSlot}, {Cause: wrongType}}}
	for _, h := range hits {
		if !h.accepted(b) {
			t.Errorf("an update does not accept %v", h)
		}
		sum.Cases = append(sum.Cases, evidence.CaseEntry{
			Case: h.name, Mode: verdict.Strict, Differences: []verdict.Cause{{Key: h.key, Step: h.step, Value: h.value, New: true}},
		})
	}
	if notes, err := b.Write(sum); err != nil || len(notes) != 1 || !strings.HasPrefix(notes[0], "2 new entries in ") {
		t.Fatalf("%q, %v", notes, err)
	}
	b = load(t, false, name)
	for h, want := range map[hit]bool{
		{"x/a", wrongSlot, "aaaaaa", "11111111"}:     true,
		{"x/a", wrongSlot, "aaaaaa", "22222222"}:     false,
		{"x/a", wrongSlot, "bbbbbb", "11111111"}:     false,
		{"x/other", wrongSlot, "aaaaaa", "11111111"}: false,
		hits[0]: true,
	} {
		if h.accepted(b) != want {
			t.Errorf("%v: want accepted to be %v", h, want)
		}
	}
}

// An entry for a snapshot accepts the values that were seen. One of an earlier release accepts any, and is reported as wide.
func TestSnapshotEntries(t *testing.T) {
	const key = "divergence snapshot: address"
	name := file(t, "")
	_, err := load(t, true, name).Write(&evidence.Summary{Causes: []evidence.CauseEntry{{Cause: key}}, Cases: []evidence.CaseEntry{{
		Case: "x/a", Mode: verdict.Strict, Differences: []verdict.Cause{{Key: key, Step: "aaaaaa", Value: "11111111", New: true}},
	}}})
	if err != nil {
		t.Fatal(err)
	}
	b, other := load(t, false, name), hit{"x/a", key, "aaaaaa", "22222222"}
	if !(hit{"x/a", key, "aaaaaa", "11111111"}).accepted(b) || other.accepted(b) {
		t.Error("the entry does not accept exactly the value that was seen")
	}
	if old := load(t, false, file(t, "format 2\nok | "+key+" | a host name\n")); !other.accepted(old) ||
		!strings.Contains(strings.Join(old.Notes(false), ""), "1 wide entry") {
		t.Errorf("an old entry: %q", old.Notes(false))
	}
}

// The format line decides nothing: an entry accepts the same with any number or none, and no check is turned off.
func TestEveryFormatIsReadAlike(t *testing.T) {
	for format := range Format + 1 {
		text := fmt.Sprintf("ok | %s | kept\n", wrongSlot)
		if format > 0 {
			text += fmt.Sprintf("format %d\n", format)
		}
		b := load(t, false, file(t, text))
		if !(hit{name: "x/a", key: wrongSlot}).accepted(b) || (hit{name: "x/a", key: wrongType}).accepted(b) {
			t.Errorf("format %d does not accept exactly its entry", format)
		}
		if b.AllowsUnrecorded() {
			t.Errorf("format %d leaves out the snapshots", format)
		}
	}
}

// A crash is not written as accepted. Its case gets a skip line, which has no effect until the user enables it.
func TestCrashIsOnlyOfferedAsSkip(t *testing.T) {
	const crash = "target-crash signal 11"
	name := file(t, "ok | "+crash+" | wishful\n")
	_, err := load(t, true, name).Write(&evidence.Summary{
		Causes: []evidence.CauseEntry{{Cause: crash, Kind: "target-crash", Title: "it crashed"}},
		Cases:  []evidence.CaseEntry{{Case: "x/a", Causes: []string{crash}}},
	})
	text, _ := os.ReadFile(name)
	if err != nil || !strings.HasSuffix(string(text), "\n# skip | x/a | it crashed\n") {
		t.Fatalf("%v\n%s", err, text)
	}
	if b := load(t, false, name); b.Skip("x/a") != "" || (hit{name: "x/a", key: crash}).accepted(b) {
		t.Error("the case is skipped, or its crash is accepted")
	}
}

func TestStaleEntriesNeedAFullRun(t *testing.T) {
	b := load(t, false, file(t, "ok | "+wrongSlot+" | used\nok | "+wrongType+" | fixed\n"))
	b.Account(&evidence.Summary{Cases: []evidence.CaseEntry{
		{Case: "x/a", Mode: verdict.Strict, Verdict: verdict.Known, Differences: []verdict.Cause{{Key: wrongSlot}}},
	}})
	if part, full := b.StaleCount(false), b.StaleCount(true); part != 0 || full != 1 || !strings.Contains(b.Notes(true)[1], ":2: "+wrongType) {
		t.Errorf("%d stale after some cases, %d after all: %q", part, full, b.Notes(true))
	}
}

func TestBuiltInListOfAnotherServer(t *testing.T) {
	b := load(t, false, "valkey-9.1")
	if notes := b.OtherServers(ours); len(notes) != 1 || !strings.Contains(notes[0], "valkey 9.1") {
		t.Errorf("for another server: %q", notes)
	}
	if notes := b.OtherServers(oracle.Identity{Product: "valkey", Version: "9.1.2"}); notes != nil {
		t.Errorf("for its own server: %q", notes)
	}
}

// An update must not accept a difference of a snapshot before the judge has confirmed it, or it would write noise into the file.
func TestListsAllIgnoresWhatAnUpdateAdds(t *testing.T) {
	b := load(t, true, file(t, "format 2\nok | divergence snapshot: role | we promote sooner\n"))
	c, res := &scenario.Case{Path: "x" + scenario.Ext}, &verdict.Result{}
	differing := func(facts ...string) *verdict.Step {
		step := &verdict.Step{Text: "snapshot", Verdict: verdict.Fail, Target: &verdict.Answer{}}
		for _, fact := range facts {
			step.Want, step.Target.Lines = append(step.Want, fact+": 1"), append(step.Target.Lines, fact+": 2")
		}
		step.Oracle = &verdict.Answer{Lines: step.Want}
		return step
	}
	if added := b.Causes(c, res, differing("a keys")); len(added) != 1 || added[0].Known == "" {
		t.Fatalf("the update has added %+v", added)
	}
	if !b.ListsAll(c, res, differing("a role")) {
		t.Error("a difference in the file is not listed")
	}
	if b.ListsAll(c, res, differing("a keys")) || b.ListsAll(c, res, differing("a role", "a keys")) {
		t.Error("a difference that only the update accepts is listed")
	}
}

// One change is one entry, also if it has causes that no text names together. It accepts those only in the steps that it lists.
func TestEntryOfSeveralCauses(t *testing.T) {
	const refused = "divergence SET: -ERR syntax error, not +OK"
	name := file(t, "")
	notes, err := load(t, true, name).Write(&evidence.Summary{
		Live: true, Oracle: &ours, Target: &ours, Causes: []evidence.CauseEntry{{Cause: wrongType, Kind: "divergence"}, {Cause: refused}},
		Cases: []evidence.CaseEntry{{
			Case: "x/a", Mode: verdict.Strict,
			Phases: []evidence.Phase{{Bad: []evidence.StepEntry{{Line: 1, Text: "a SET k v NX"}, {Line: 2, Text: "a GET k"}}}},
			Differences: []verdict.Cause{
				{Key: refused, Title: "the write", Line: 1, Subject: "SET", Want: "+OK", Step: "aaaaaa", Value: "11111111", New: true},
				{Key: wrongType, Title: "the read", Line: 2, Origin: 1, Subject: "GET", Step: "bbbbbb", Value: "22222222", New: true},
			},
		}},
	})
	if err != nil || !strings.HasPrefix(notes[0], "1 new entry") || !strings.Contains(string(setuptest.Read(t, name)), "the read") {
		t.Fatalf("%q, %v", notes, err)
	}
	b := load(t, false, name)
	for h, want := range map[hit]bool{
		{"x/a", refused, "aaaaaa", "11111111"}:   true,
		{"x/a", wrongType, "bbbbbb", "22222222"}: true,
		{"x/a", wrongType, "bbbbbb", "33333333"}: false,
		{"x/a", wrongSlot, "bbbbbb", "22222222"}: false,
	} {
		if h.accepted(b) != want {
			t.Errorf("%v: want accepted to be %v", h, want)
		}
	}
}

// One cell stands for all that differ alike, so the entry has to name the options of the others.
func TestEntryNamesItsOptions(t *testing.T) {
	d := verdict.Cause{Key: wrongType, Title: "a cell", New: true}
	d.Cell.Call, d.Cell.Options = "SET k v IFEQ v", "IFNE IFEQ"
	name := file(t, "")
	_, err := load(t, true, name).Write(&evidence.Summary{
		Causes: []evidence.CauseEntry{{Cause: wrongType}},
		Cases:  []evidence.CaseEntry{{Case: "x/a", Mode: verdict.Strict, Differences: []verdict.Cause{d}}},
	})
	if text := string(setuptest.Read(t, name)); err != nil || !strings.Contains(text, "differ: IFEQ IFNE") {
		t.Errorf("%v:\n%s", err, text)
	}
}
