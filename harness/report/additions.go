package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/plural"
)

// This file shows the new commands, redis.conf directives and fields of a build, apart from its changes.

func (f *finding) isAddition() bool { return f.hits != nil && f.hits[0].Added != "" }

// splitAdded returns the kind and the names in [verdict.Cause].Added.
func splitAdded(added string) (kind string, names []string) {
	kind, list, _ := strings.Cut(added, " ")
	return kind, strings.Split(list, ",")
}

// novelty says what an addition is, such as "HFOO is a new command". quote formats each name.
func novelty(added string, quote func(string) string) string {
	kind, names := splitAdded(added)
	if len(names) == 1 {
		return quote(names[0]) + " is a new " + kind
	}
	return strings.Join(firstItems(names, maxAlso, quote), ", ") + " are new " + kind + "s"
}

// additions returns the new names that a run has shown, by kind, such as "command". It leaves out those that a baseline accepts. fails is set if any
// of them fails the run, because --allow-additions was not given.
func additions(s *evidence.Summary) (byKind map[string][]string, fails bool) {
	byKind = map[string][]string{}
	for i := range s.Cases {
		for _, d := range s.Cases[i].Differences {
			if kind, names := splitAdded(d.Added); kind != "" && (d.Known == "" || s.Cases[i].Outcomes.Has(outcome.Added)) {
				byKind[kind], fails = append(byKind[kind], names...), fails || d.Known == ""
			}
		}
	}
	for kind, names := range byKind {
		byKind[kind] = slices.Compact(slices.Sorted(slices.Values(names)))
	}
	return byKind, fails
}

// additionLines has a line for each kind of addition, and one on how to let them pass.
func additionLines(s *evidence.Summary, quote func(string) string) (lines []string) {
	byKind, fails := additions(s)
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		lines = append(lines, fmt.Sprintf("%s: %s.", plural.Of(len(byKind[kind]), "new "+kind), strings.Join(firstItems(byKind[kind], maxAlso, quote), ", ")))
	}
	if fails && s.Policy.ReferenceKind == refkind.OtherBuild {
		lines = append(lines, quote("--allow-additions")+" lets new commands, directives and fields pass.")
	}
	return lines
}

// countAdditions counts the distinct new commands, redis.conf directives and fields in some findings.
func countAdditions(list []finding) int {
	seen := map[[2]string]bool{}
	for i := range list {
		if f := &list[i]; f.isAddition() {
			kind, names := splitAdded(f.hits[0].Added)
			for _, name := range names {
				seen[[2]string{kind, name}] = true
			}
		}
	}
	return len(seen)
}
