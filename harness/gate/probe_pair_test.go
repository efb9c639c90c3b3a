package gate

import (
	"io/fs"
	"testing"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// The case has a puppet, for which a server without Redis's bus needs a second node.
func TestProbeWaitsForMeetOnlyIfACaseNeedsIt(t *testing.T) {
	const file = "redirect/moved_slot_numbers.case"
	text, err := fs.ReadFile(catalog.FS(), file)
	if err != nil {
		t.Fatal(err)
	}
	cases := []*scenario.Case{casetest.Parse(t, file, string(text))}
	for name, tc := range map[string]struct {
		opts  Options
		lacks feature.Set
		want  bool
	}{
		"it runs as written":     {Options{ProbeFor: cases}, 0, false},
		"the server has no bus":  {Options{ProbeFor: cases}, feature.Bus, true},
		"the bus is left out":    {Options{ProbeFor: cases, Without: feature.Bus}, 0, true},
		"MEET is left out":       {Options{ProbeFor: cases, Without: feature.Meet}, feature.Bus, false},
		"a hook joins the nodes": {Options{ProbeFor: cases, TopologyHook: "hook"}, feature.Bus, false},
		"the cases are unknown":  {Options{}, 0, true},
	} {
		g := &Gate{opts: tc.opts}
		if got := g.needsPair(feature.Server{Lacks: tc.lacks}, faketest.New(nil)); got != tc.want {
			t.Errorf("%s: %t, want %t", name, got, tc.want)
		}
	}
}
