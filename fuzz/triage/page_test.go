//go:build slow

package triage

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// takesFlags is a driver whose servers have a command line of their own.
type takesFlags struct{ oracle.Driver }

func (d takesFlags) Identity() oracle.Identity {
	id := d.Driver.Identity()
	id.How, id.Argv = oracle.Command, []string{"./server", "--port", "{port}"}
	return id
}

func TestPageOfACaseHasTheServersArguments(t *testing.T) {
	tri := New(Options{Oracle: faketest.New(nil), Target: takesFlags{faketest.New(map[string]string{"GET FOO": "die"})}})
	failures, _ := tri.Bench().Show(t.Context(), tracker.OfText([]byte("node a\n----\nok\n\na GET foo\n----\n")), 0)
	if len(failures) != 1 {
		t.Fatalf("%d failures, want 1", len(failures))
	}
	if page := string(failures[0].Files()[0].Data); !strings.Contains(page, "repro.case --oracle recorded --target 'cmd:./my-server --port {port}'") {
		t.Errorf("the page lacks the arguments:\n%s", page)
	}
}

func TestTitleOfABrokenInvariantHasItsOwnWords(t *testing.T) {
	for detail, want := range map[string]string{
		`ROLE says "*3\n \"master\"", CLUSTER NODES says slave`:    `ROLE says "…", CLUSTER NODES says slave`,
		`CLUSTER NODES: "a b" has 2 fields, want at least 8`:       `CLUSTER NODES: "a b" has 2 fields, want at least 8`,
		"it does not start again: node a: wait for readiness\nlog": "it does not start again",
	} {
		if got := symptomOf(named{fault: &verdict.Fault{Kind: verdict.FaultInvariant, Detail: detail}}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
