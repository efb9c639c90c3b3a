package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// mostCases is how many cases the page links for one finding.
const mostCases = 3

// serversPage writes each server's results by contract row.
func serversPage(b *bytes.Buffer) error {
	var all []*outcome
	for _, s := range servers {
		data, err := fixtures.Servers.ReadFile("servers/" + s.name + ".json")
		if err != nil {
			return err
		}
		o := new(outcome)
		if err := json.Unmarshal(data, o); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		all = append(all, o)
	}
	fmt.Fprintf(b, "# Servers against the contract\n\nEach server is compared with %s on every case. `go run ./internal/tools/gendocs -run` "+
		"repeats the runs and "+
		"writes this page.\n\n*Known* cases show only differences that the server's built-in [baseline](baseline.md) accepts; the "+
		"reasons are below.\n", all[0].Oracle)
	profileTable(b, all)
	baselineTable(b, all)
	b.WriteString("\n## Contract rows\n\nA cell gives the cases that pass, out of those that ran.\n\n| row | trigger |")
	for _, o := range all {
		fmt.Fprintf(b, " [%s](#%s) |", o.Server, anchor(o.Server))
	}
	b.WriteString("\n|---|---|" + strings.Repeat("---|", len(all)) + "\n")
	for _, r := range contractRows() {
		fmt.Fprintf(b, "| %s | %s |", cmp.Or(r.ID, "-"), cell(r.Trigger))
		for _, o := range all {
			fmt.Fprintf(b, " %s |", o.cell(r.ID))
		}
		b.WriteString("\n")
	}
	for _, o := range all {
		fmt.Fprintf(b, "\n## %s\n\nFrom %s.\n", o.Server, o.Source)
		o.findings(b)
	}
	return nil
}

// contractRows ends with a row without an ID, which stands for the scenarios that have no row.
func contractRows() []contract.Row {
	return append(slices.Clip(contract.Rows()), contract.Row{Trigger: "other scenarios"})
}

// cell is "41 of 45, 3 known, **1 crash or hang**", or "-" for a row without cases.
func (o *outcome) cell(id string) string {
	counts := o.Rows[id]
	ran := 0
	for v, n := range counts {
		if v != verdict.Skip {
			ran += n
		}
	}
	if ran == 0 {
		return "-"
	}
	text := fmt.Sprintf("%d of %d", counts[verdict.Pass], ran)
	if n := counts[verdict.Known]; n > 0 {
		text += fmt.Sprintf(", %d known", n)
	}
	crashes := map[string]bool{}
	for _, s := range o.Shown {
		if s.Row == id && isFatal(s.Cause) {
			for _, c := range s.Cases {
				crashes[c] = true
			}
		}
	}
	if n := len(crashes); n > 0 {
		text += fmt.Sprintf(", **%d crash or hang**", n)
	}
	return text
}

// isFatal reports whether a cause is a crash or hang of the server.
func isFatal(key string) bool {
	return strings.HasPrefix(key, string(cause.TargetCrash)) || strings.HasPrefix(key, string(cause.TargetHang))
}

// findings lists a server's differences by row: crashes first, then those that are not accepted, then accepted ones by reason.
func (o *outcome) findings(b *bytes.Buffer) {
	if len(o.Shown) == 0 {
		b.WriteString("\nEvery case passes.\n")
	}
	for _, r := range contractRows() {
		var fatal, open, known []string
		cases := map[string][]string{}
		for _, s := range o.Shown {
			if s.Row != r.ID {
				continue
			}
			list, text := &open, "`"+s.Cause+"`"
			switch {
			case isFatal(s.Cause):
				list, text = &fatal, "**"+strings.ReplaceAll(s.Cause, "*", `\*`)+"**"
			case s.Known != "":
				list, text = &known, "known: "+s.Known
			}
			if cases[text] == nil {
				*list = append(*list, text)
			}
			cases[text] = append(cases[text], s.Cases...)
		}
		lines := slices.Concat(fatal, open, known)
		if len(lines) == 0 {
			continue
		}
		title := cmp.Or(r.ID, "Other scenarios")
		fmt.Fprintf(b, "\n### %s\n\n", title)
		for _, text := range lines {
			fmt.Fprintf(b, "- %s: %s\n", text, links(cases[text]))
		}
	}
}

// links links the first cases and counts the rest.
func links(names []string) string {
	slices.Sort(names)
	names = slices.Compact(names)
	var out []string
	for _, n := range names[:min(mostCases, len(names))] {
		file, _, _ := strings.Cut(n, "@") // the mix is not part of the file name
		out = append(out, fmt.Sprintf("[%s](../cases/%s.case)", n, file))
	}
	text := strings.Join(out, ", ")
	if more := len(names) - len(out); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// anchor returns the URL fragment of a heading.
func anchor(title string) string {
	return strings.ReplaceAll(strings.ReplaceAll(strings.ToLower(title), ".", ""), " ", "-")
}
