package repotest

import (
	"go/ast"
	"maps"
	"slices"
	"strings"
	"testing"
)

// referenceFlags are names for booleans that say what the reference is. refkind.Kind says that instead. Only OnlyNew is released.
var referenceFlags = []string{"OnlyNew", "onlyNew", "TwoBuilds", "twoBuilds", "Paired", "HasReference", "hasReference"}

// onlyNewBoundaries has the files that may name OnlyNew, each with the released field or method that makes it necessary.
var onlyNewBoundaries = map[string]string{
	"harness/verdict/refkind/refkind.go": "it converts the released fields",
	"harness/verdict/outcome/exit.go":    "it declares outcome.Policy, which is a part of summary.json",
	"harness/baseline/baseline.go":       "it declares Baseline.OnlyNew",
	"harness/runner/config.go":           "it declares and converts runner.Config",
	"harness/runner/all.go":              "it fills in suite.Config",
	"harness/runner/suite/suite.go":      "it declares suite.Config",
	"fuzz/campaign/engine.go":            "it declares campaign.Env",
	"fuzz/campaign/run.go":               "it converts triage.Options",
	"fuzz/campaign/public.go":            "it converts the policy of a stored summary",
	"fuzz/campaign/merge.go":             "it merges the policies of stored summaries",
	"fuzz/commands/engine.go":            "it declares and converts commands.Options",
	"fuzz/bus/open.go":                   "it converts campaign.Env",
	"fuzz/cluster/engine.go":             "it converts campaign.Env",
	"fuzz/swarm/probe.go":                "it converts campaign.Env",
	"fuzz/sweep/sweep.go":                "it converts campaign.Env",
	"fuzz/triage/triage.go":              "it declares and converts triage.Options",
	"fuzz/triage/pair.go":                "it fills in runner.Config",
	"tests/ratetest/sides.go":            "it fills in triage.Options",
	"harness/verdict/outcome/doubt.go":   "it reads outcome.Policy, which refkind imports",
	"harness/evidence/merge.go":          "it merges the policies of stored summaries",
	"harness/evidence/outcomes.go":       "it applies the policy of a summary",
	"harness/gate/gate.go":               "it fills in outcome.Policy, and calls Baseline.OnlyNew",
	"harness/gate/pair.go":               "it fills in runner.Config",
	"harness/gate/suite.go":              "it fills in runner.Config",
	"app/running/crashsteps.go":          "it fills in runner.Config",
	"app/replay/finding.go":              "it fills in runner.Config",
	"app/fuzzing/setup.go":               "it fills in and converts campaign.Env and triage.Options",
	"app/running/fuzzphase/swarm.go":     "it fills in campaign.Env",
	"app/running/execute.go":             "it fills in triage.Options",
	"cmd/slotdiff/fuzz_commands.go":      "it fills in commands.Options",
}

// The kind of reference is a refkind.Kind. Tests are exempt, because they fill in the released types as a user does.
func TestOneTypeSaysWhatTheReferenceIs(t *testing.T) {
	unused := maps.Clone(onlyNewBoundaries)
	for _, f := range goFiles(t) {
		if f.isTest() {
			continue
		}
		for n := range ast.Preorder(f.ast) {
			id, ok := n.(*ast.Ident)
			switch {
			case !ok || !slices.Contains(referenceFlags, id.Name):
			case strings.EqualFold(id.Name, "OnlyNew") && onlyNewBoundaries[f.path] != "":
				delete(unused, f.path)
			default:
				t.Errorf("%s: use a refkind.Kind instead of %s, and convert a released field only where it enters the package", f.at(id), id.Name)
			}
		}
	}
	for name := range unused {
		t.Errorf("%s does not name OnlyNew; remove it from onlyNewBoundaries", name)
	}
}
