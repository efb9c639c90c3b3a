package repotest

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// unrecordable has the bugs of which Redis cannot give a recording, with the reason.
var unrecordable = map[string]string{
	"slot-stats-of-a-sub-replica": "the reply comes from uninitialized memory",
	"full-socket-closes-link":     "the kernel decides where a socket becomes full",
	"slot-info-out-of-range":      "what happens depends on the memory beyond the array",
	"publish-of-four-gigabytes":   "it takes more than 8 GB of memory",
	"unix-socket-is-taken-over":   "the nodes of a case share no path",
	"setslot-is-not-synced":       "only a power failure shows it",
	"vote-before-save":            "only a power failure shows it",
}

func TestEveryDifferenceOfTheNodeHasACase(t *testing.T) {
	t.Parallel()
	for _, b := range bugs.All() {
		if b.NodeDiffers() && (b.Case == "") != (unrecordable[b.Name] != "") {
			t.Errorf("%s: the node differs, so the bug needs either a case or a reason why it cannot have one", b.Name)
		}
		if hasBug := below(b.Case, "fixtures/differences") || below(b.Case, "fixtures/unreplicated") || b.Also != nil; hasBug != (b.Differs != nil) {
			t.Errorf("%s: the cases that are recorded with a bug, and only they, need differs", b.Name)
		}
		if strings.Contains(read(t, "fixtures/divergences.txt"), b.Name) {
			t.Errorf("%s: only its row may declare the difference, not fixtures/divergences.txt", b.Name)
		}
	}
}

// The node passes a case that demands the fix of a bug, and differs as the row says from one that is recorded with the bug. The cases of crashes,
// hangs and packets are those of the unsafe profile, which the gate runs.
func TestNodeDiffersAsTheTableSays(t *testing.T) {
	t.Parallel()
	longtest.Slow(t)
	var list []*scenario.Case
	bugOf := map[string]*bugs.Bug{}
	for _, b := range bugs.All() {
		if !b.NodeDiffers() || b.Differs == nil && !below(b.Case, "fixes") {
			continue
		}
		c, err := scenario.Parse(b.CaseFile(), []byte(read(t, b.CaseFile())))
		if err != nil {
			t.Fatal(err)
		}
		c.Loose = true
		list, bugOf[c.Name()] = append(list, c), b
	}
	rules, err := gate.New(gate.Options{})
	if err != nil {
		t.Fatal(err)
	}
	results := rules.On(oracletest.Bundled(t)).Run(t.Context(), list, gate.Run{Seed: 1}).Results
	if len(results) == 0 || len(results) != len(list) {
		t.Fatalf("%d of %d cases ran", len(results), len(list))
	}
	for _, r := range results {
		checkDifference(t, bugOf[r.Case], r)
	}
}

func checkDifference(t *testing.T, b *bugs.Bug, r *verdict.Result) {
	t.Helper()
	var causes []string
	end := r.Steps[len(r.Steps)-max(1, len(b.Differs))].Line // each cause has one of the last steps
	for _, v := range r.Causes {
		if strings.Contains(string(v.Known), b.Name) && v.Line >= end {
			causes = append(causes, v.Key)
		}
	}
	passes := r.Verdict == verdict.Pass || r.Verdict == verdict.Known
	want := b.Differs
	if below(b.Case, "fixes") { // a fix's case must not differ; the row's causes belong to the cases in its also field
		want = nil
	}
	if !passes || len(causes) != len(r.Causes) || !slices.Equal(causes, want) {
		t.Errorf("%s: %s (%s), %+v; want only the causes %q, in the last steps", r.Case, r.Verdict, r.Cause, r.Causes, want)
		return
	}
	if below(b.Case, "fixtures/unreplicated") { // such a case ends with the same read on a master and on its replica
		master, replica := r.Steps[len(r.Steps)-2].Target.Given(), r.Steps[len(r.Steps)-1].Target.Given()
		if !slices.Equal(master, replica) {
			t.Errorf("%s: the master answers %q, and the replica %q", r.Case, master, replica)
		}
	}
}
