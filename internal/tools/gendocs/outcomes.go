package main

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

func outcomes(b *bytes.Buffer) error {
	fmt.Fprint(b, "# Outcomes\n\nEach step, final state, fact of a snapshot and input of a fuzzer has one of these outcomes. "+
		"The columns give the exit code that it asks for; see [Verdicts](verdicts.md).\n")
	fmt.Fprint(b, "\n## Exit codes\n\n| code | meaning |\n|--:|---|\n")
	for code, meaning := range outcome.ExitMeanings {
		fmt.Fprintf(b, "| %d | %s |\n", code, meaning)
	}
	fmt.Fprint(b, "\nThey are the same for `run`, `replay`, `control`, `merge` and the fuzzers. If several apply, 1 wins over 2 and 2 over 3. "+
		"A missing or failed shard gives 3, and with `--fail-stale` a stale entry of a baseline gives 1. "+
		"If slotdiff itself runs out of files or memory, it always exits with 3.\n")
	for _, kind := range outcome.Kinds() {
		fmt.Fprintf(b, "\n## %s\n\n| outcome | meaning | exit | `--new` | `--fail-flaky` |\n|---|---|--:|--:|--:|\n", strings.ToUpper(string(kind[:1]))+string(kind[1:]))
		for _, r := range outcome.All() {
			if r.Kind == kind {
				fmt.Fprintf(b, "| `%s` | %s | %d | %d | %d |\n", r.Outcome, r.Meaning, r.Exit,
					outcome.Policy{OnlyNew: true}.Exit(r.Outcome), outcome.Policy{FailFlaky: true}.Exit(r.Outcome))
			}
		}
	}
	return nil
}
