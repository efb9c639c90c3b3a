package main

import (
	"bytes"
	"fmt"
	"strings"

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
	fmt.Fprint(b, forScripts)
	for _, w := range outcome.Words() {
		fmt.Fprintf(b, "\n## %s\n\n| outcome | meaning | kind | exit | `--new` | `--fail-flaky` |\n|---|---|---|--:|--:|--:|\n", strings.ToUpper(string(w[:1]))+string(w[1:]))
		for _, r := range outcome.All() {
			if r.Word == w {
				fmt.Fprintf(b, "| `%s` | %s | %s | %d | %d | %d |\n", r.Outcome, r.Meaning, r.Kind, r.Exit,
					refkind.OtherBuild.ExitPolicy().Exit(r.Outcome), outcome.Policy{FailFlaky: true}.Exit(r.Outcome))
			}
		}
	}
	return nil
}

const forScripts = "\n## Counts for scripts\n\n" +
	"These lines follow the result, under the heading `counts for scripts:`. They are printed into a file or a pipe, and on a terminal only with `-v`. " +
	"A line such as `9 pass, 1 known in 3s` and the table of profiles count cases by the verdicts of summary.json: `pass`, `fail`, " +
	"`known` (it differs, but passes), `skip`, `unknown` and `oracle-fault` (the reference has failed). " +
	"A `flaky` case has passed only when it was retried.\n\n" +
	"Each step, final state, [fact of a snapshot](../reference/runs.md#snapshots) and input of a fuzzer has one of the outcomes below. " +
	"The lines `steps:`, `final states:`, `facts:` and `inputs:` count them by kind; `-v` and summary.json name them. " +
	"The last three columns give the exit code that an outcome asks for; see [Verdicts](../reference/verdicts.md).\n"
