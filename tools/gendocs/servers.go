package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// serversPage writes each server's results.
func serversPage(b *bytes.Buffer) error {
	var all []*serverRun
	for _, s := range servers {
		data, err := fixtures.Servers.ReadFile("servers/" + s.name + ".json")
		if err != nil {
			return err
		}
		o := new(serverRun)
		if err := json.Unmarshal(data, o); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		all = append(all, o)
	}
	fmt.Fprintf(b, "# Servers against the contract\n\nEach server is compared with the recorded answers of Redis %s, under its built-in "+
		"[baseline](../reference/baseline.md). Mixed clusters need a live Redis, and are skipped. `go run ./tools/gendocs -run` repeats the runs, "+
		"writes this page, and leaves a report with every difference in `%s`.\n", references.DefaultVersion, runsDir)
	profileTable(b, all)
	baselineTable(b, all)
	rowTable(b, all)
	return nil
}

// profileTable writes the score of each server in each profile.
func profileTable(b *bytes.Buffer, all []*serverRun) {
	b.WriteString("\n## Profiles\n\nA *known* case shows only differences that the baseline accepts. A case is *not run* if it needs a feature " +
		"that the server lacks, or if its set-up fails; see [porting](../reference/porting.md). It is *skipped* for a reason that is not the server's.\n\n" +
		"| server | profile | passed | known | failed | not run | skipped |\n|---|---|--:|--:|--:|--:|--:|\n")
	for _, o := range all {
		name := o.Server
		for _, s := range o.Profiles {
			fmt.Fprintf(b, "| %s | %s | %d | %d | %d | %d | %d |\n", name, s.Profile, s.Passed, s.Known, s.Failed, s.NotRun, s.Skipped)
			name = ""
		}
	}
}

// baselineTable writes what each built-in baseline leaves unaccepted. all is in the order of [servers].
func baselineTable(b *bytes.Buffer, all []*serverRun) {
	b.WriteString("\n## Built-in baselines\n\nNo baseline accepts a crash or a hang. Those of [known bugs](findings.md) fail a run until you " +
		"fix them, or put them aside with `skip | bugs=NAME | REASON`.\n\n| baseline | cases that fail for a known bug | other failures |\n" +
		"|---|--:|---|\n")
	for i, o := range all {
		if name := servers[i].baseline; name != "" {
			fmt.Fprintf(b, "| `%s` | %d | %s |\n", name, o.KnownBugs, cmp.Or(strings.Join(o.Unaccepted, ", "), "none"))
		}
	}
}

func rowTable(b *bytes.Buffer, all []*serverRun) {
	b.WriteString("\n## Contract rows\n\nA cell gives the cases that pass, out of those that ran.\n\n| row | trigger |")
	for _, o := range all {
		fmt.Fprintf(b, " %s |", o.Server)
	}
	b.WriteString("\n|---|---|" + strings.Repeat("---|", len(all)) + "\n")
	for _, r := range append(slices.Clip(contract.Rows()), contract.Row{Trigger: "other scenarios"}) {
		fmt.Fprintf(b, "| %s | %s |", cmp.Or(r.ID, "-"), cell(r.Trigger))
		for _, o := range all {
			fmt.Fprintf(b, " %s |", o.Rows[r.ID])
		}
		b.WriteString("\n")
	}
}

// String is "41 of 45, 3 known", or "-" for a row in which no case ran.
func (r row) String() string {
	ran := -r[verdict.Skip]
	for _, n := range r {
		ran += n
	}
	if ran == 0 {
		return "-"
	}
	text := fmt.Sprintf("%d of %d", r[verdict.Pass], ran)
	if n := r[verdict.Known]; n > 0 {
		text += fmt.Sprintf(", %d known", n)
	}
	return text
}
