//go:build slow

package vocabulary

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const steps = `node a hz=20
----
ok

puppet p
----
ok

p send UPDATE
----
ok

a config set Port 1 timeout dir
----
+OK

a send GET k
DEL k
----
ok

wait a within=1s
CLUSTER INFO | cluster_state
----
cluster_state:ok
`

func TestCompare(t *testing.T) {
	entry := func(name string) string { return "*1\r\n+" + name + "\r\n" }
	const gap = ":0\r\n:0\r\n:0\r\n:0\r\n:0\r\n:0\r\n:0\r\n:0\r\n"
	cluster := "*10\r\n+cluster\r\n" + gap + "*2\r\n" + entry("cluster|info") + entry("cluster|links")
	reference := faketest.New(map[string]string{"COMMAND": "*2\r\n" + entry("get") + cluster, "CONFIG GET *": "-ERR no\r\n"})
	target := faketest.New(map[string]string{
		"COMMAND":      "*4\r\n" + entry("get") + entry("del") + entry("update") + cluster,
		"CONFIG GET *": "*8\r\n+hz\r\n+1\r\n+port\r\n+1\r\n+timeout\r\n+1\r\n+dir\r\n+x\r\n",
	})
	cases := []*scenario.Case{casetest.Parse(t, "x.case", steps)}
	var results []*verdict.Result
	check := func(reference, target oracle.Driver, want ...*evidence.Names) {
		t.Helper()
		commands, directives := Compare(t.Context(), reference, target, cases, results)
		if diff := cmp.Diff(want, []*evidence.Names{commands, directives}); diff != "" {
			t.Error(diff)
		}
	}
	check(reference, target,
		&evidence.Names{Compared: true, New: []string{"DEL", "UPDATE"}, Unused: []string{"CLUSTER LINKS", "UPDATE"}},
		&evidence.Names{Unused: []string{"dir"}})
	check(nil, reference, &evidence.Names{Unused: []string{"CLUSTER LINKS"}}, &evidence.Names{Error: "CONFIG GET * answers -ERR no"})

	// The run adds a row for a directive that only the live servers have.
	target = faketest.New(map[string]string{"COMMAND": "*1\r\n" + entry("get"), "CONFIG GET *": "*2\r\n+brand-new\r\n+1\r\n"})
	check(nil, target, &evidence.Names{}, &evidence.Names{Unused: []string{"brand-new"}})
	results = []*verdict.Result{{Steps: []verdict.Step{{Text: "a row brand-new", Target: &verdict.Answer{Lines: []string{"+OK"}}}}}}
	check(nil, target, &evidence.Names{}, &evidence.Names{})
}
