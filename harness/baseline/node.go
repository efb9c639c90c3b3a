package baseline

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file has the built-in baselines that accept the bundled node's deliberate differences. They apply regardless of --baseline.

// bundledProduct repeats bundled.Product, because the fuzzers use this package and must not link a driver.
const bundledProduct = "slotnode"

// lacksOfNode returns the list of what the bundled node lacks.
func lacksOfNode() (*Differences, error) {
	list, err := Read("fixtures/divergences.txt", fixtures.Divergences)
	if err != nil {
		return nil, err
	}
	for i := range list.Entries {
		if e := &list.Entries[i]; e.Product == "" {
			e.Product = bundledProduct
		}
	}
	return list, nil
}

// differencesOfNode returns the list of differences that the table of bugs declares for the bundled node, where the node does not copy a bug of
// Redis. Where the reference is known not to have a bug, it lists what the node lacks of the fix instead.
func differencesOfNode(reference oracle.Identity) *Differences {
	list := &Differences{File: bugs.File}
	if reference.Product == bundledProduct {
		return list
	}
	for _, bug := range bugs.All() {
		text := entriesOf(bug)
		if bug.FixedIn(reference) && !bug.Affects(reference) { // a series without a patch number stands for releases of both kinds
			text = entriesAgainstFix(bug)
		}
		if text == nil {
			continue
		}
		row, err := Read(bugs.File, text)
		if err != nil {
			panic(fmt.Errorf("bug %s: %w", bug.Name, err)) // the table is embedded, and a test reads it
		}
		for _, e := range row.Entries {
			e.Line, e.Product = bug.Line, bundledProduct
			list.Entries = append(list.Entries, e)
		}
	}
	return list
}

// entriesOf returns the bundled node's differences that the table of known bugs declares for one bug, as lines of a baseline.
func entriesOf(bug *bugs.Bug) (text []byte) {
	for _, cause := range bug.Differs {
		for _, place := range slices.Concat([]string{"case=" + bug.CaseFile()}, bug.Also) {
			place, only, isForOne := strings.Cut(place, " | ")
			if isForOne && !strings.HasPrefix(cause, only) {
				continue
			}
			listing := ""
			if strings.HasPrefix(place, "in ") {
				place, listing = "cases=below", place
			}
			text = fmt.Appendf(text, "ok %s | %s | %s: the node %s\n%s\n", place, cause, bug.Name, bug.Node, listing)
		}
	}
	return text
}

// entriesAgainstFix is entriesOf for a reference that has fixed the bug.
func entriesAgainstFix(bug *bugs.Bug) (text []byte) {
	for _, cause := range bug.Behind {
		text = fmt.Appendf(text, "ok | %s | %s: the node %s\n", cause, bug.Name, bug.Node)
	}
	return text
}

// StaleOfNode describes the stale entries in the built-in baselines for the bundled node. Those baselines are about the recorded release. Any other
// reference may have the same fixes as the node, so a run against such a reference shows no stale entries.
func (b *Baseline) StaleOfNode(fullRun bool) []string {
	if b.ReferenceKind == refkind.OtherBuild || b.reference.Product != "" && !b.reference.SameRelease(oracle.RecordedRelease()) {
		return nil
	}
	stale := b.Stale(b.ofNode, fullRun)
	if b.ofBugs != nil {
		stale = append(stale, b.Stale(b.ofBugs, fullRun)...)
	}
	return stale
}
