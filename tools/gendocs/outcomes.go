package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

func outcomes(b *bytes.Buffer) error {
	fmt.Fprint(b, "# Outcomes\n\nThe terminal, summary.md and report.html describe a result with seven words. A [bug](../reference/fuzzing.md#follow-bugs) is also new or open.\n\n"+
		"| word | meaning |\n|---|---|\n")
	for _, w := range outcome.Words() {
		fmt.Fprintf(b, "| [%s](#%s) | %s |\n", w, strings.ReplaceAll(string(w), " ", "-"), w.Meaning())
	}
	fmt.Fprint(b, "\n## Exit codes\n\n| code | meaning |\n|--:|---|\n")
	for code, meaning := range outcome.ExitMeanings {
		fmt.Fprintf(b, "| %d | %s |\n", code, meaning)
	}
	fmt.Fprint(b, "\nThey are the same for `run`, `replay`, `control`, `merge` and the fuzzers. If several apply, 1 wins over 2 and 2 over 3. "+
		"A shard that is missing or did not finish gives 3, and with `--fail-stale` a stale entry of a baseline gives 1. "+
		"If slotdiff itself runs out of files or memory, or panics, it always exits with 3.\n")
	fmt.Fprint(b, "\nEach step, final state, [fact of a snapshot](../reference/runs.md#snapshots) and input of a fuzzer has one of the outcomes below, "+
		"which `outcomes` in summary.json counts. The last three columns give the exit code that an outcome asks for; see [Verdicts](../reference/verdicts.md).\n")
	for _, w := range outcome.Words() {
		fmt.Fprintf(b, "\n## %s\n\n| outcome | meaning | kind | exit | `--new` | `--fail-flaky` |\n|---|---|---|--:|--:|--:|\n", strings.ToUpper(string(w[:1]))+string(w[1:]))
		for _, r := range outcome.All() {
			if r.Word == w {
				fmt.Fprintf(b, "| `%s` | %s | %s | %d | %d | %d |\n", r.Outcome, r.Meaning, r.Kind, r.Exit,
					outcome.PolicyFor(refkind.OtherBuild).Exit(r.Outcome), outcome.Policy{FailFlaky: true}.Exit(r.Outcome))
			}
		}
	}
	fmt.Fprint(b, "\n## Why an outcome may pass\n\nWith a live reference, an excuse that only the target needs is not enough. "+
		"Each outcome that can exit with 0 has one of these grounds.\n\n| ground | outcomes |\n|---|---|\n")
	for _, g := range judge.Grounds() {
		var names []string
		for _, o := range g.Outcomes {
			names = append(names, "`"+string(o)+"`")
		}
		fmt.Fprintf(b, "| %s | %s |\n", g.Reason, strings.Join(names, ", "))
	}
	return nil
}
