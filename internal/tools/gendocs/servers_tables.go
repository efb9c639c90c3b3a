package main

import (
	"bytes"
	"fmt"
)

// profileTable writes the score of each server in each profile.
func profileTable(b *bytes.Buffer, all []*outcome) {
	b.WriteString("\n## Profiles\n\nA case is *not run* if it needs a feature that the server lacks, or if its set-up fails; see " +
		"[porting](porting.md). " +
		"It is *skipped* for a reason that is not the server's.\n\n" +
		"| server | profile | passed | known | failed | not run | skipped |\n|---|---|--:|--:|--:|--:|--:|\n")
	for _, o := range all {
		name := fmt.Sprintf("[%s](#%s)", o.Server, anchor(o.Server))
		for _, s := range o.Profiles {
			fmt.Fprintf(b, "| %s | %s | %d | %d | %d | %d | %d |\n", name, s.Profile, s.Passed, s.Known, s.Failed, s.NotRun, s.Skipped)
			name = ""
		}
	}
}

// baselineTable writes how much each built-in baseline leaves unaccepted. all is in the order of [servers].
func baselineTable(b *bytes.Buffer, all []*outcome) {
	b.WriteString("\n## Built-in baselines\n\nA baseline is *complete* if it accepts every difference of its server. No baseline " +
		"accepts a crash or a hang, " +
		"so a run still exits with 1 until you fix or skip those cases.\n\n| baseline | state | cases with a crash or hang |\n" +
		"|---|---|--:|\n")
	for i, o := range all {
		if name := servers[i].baseline; name != "" {
			fmt.Fprintf(b, "| `%s` | %s | %d |\n", name, o.baselineState(), len(o.Crashed))
		}
	}
}

func (o *outcome) baselineState() string {
	if len(o.Unaccepted) == 0 {
		return "complete"
	}
	return "incomplete, does not accept " + links(o.Unaccepted)
}
