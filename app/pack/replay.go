package pack

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Replay runs one replay command, checks that every unit test and scenario passed in its modes, and prints the totals.
func Replay(ctx context.Context, w io.Writer, line string) error {
	fmt.Fprintf(w, "%s ...\n", line)
	before, err := contractLogs()
	if err != nil {
		return err
	}
	words := strings.Fields(line)
	if out, err := exec.CommandContext(ctx, words[0], words[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", line, err, out)
	}
	after, err := contractLogs()
	if err != nil {
		return err
	}
	after = slices.DeleteFunc(after, func(l string) bool { return slices.Contains(before, l) })
	if len(after) != 1 {
		return fmt.Errorf("%s: it wrote %d logs in %s, want one", line, len(after), evidence.DefaultDir)
	}
	lines, err := readContractLog(after[0])
	if err != nil {
		return err
	}
	for _, mode := range []string{"strict", "hardened"} {
		if other := map[string]string{"strict": "HARDENED", "hardened": "STRICT"}[mode]; strings.HasSuffix(line, other) {
			continue
		}
		totals, err := checkReplay(lines, mode)
		if err != nil {
			return fmt.Errorf("%s: %w", after[0], err)
		}
		fmt.Fprintf(w, "  %s: %s\n", mode, totals)
	}
	return nil
}

func contractLogs() ([]string, error) {
	return filepath.Glob(filepath.Join(filepath.FromSlash(evidence.DefaultDir), "*-contract-*", "log.jsonl"))
}

func readContractLog(name string) (lines []evidence.Line, err error) {
	text, err := os.ReadFile(name)
	for line := range bytes.Lines(text) {
		var l evidence.Line
		if err := json.Unmarshal(line, &l); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		lines = append(lines, l)
	}
	return lines, err
}

// checkReplay returns the number of each outcome in a mode as text. The error lists the unit tests and scenarios that have no pass in it.
func checkReplay(lines []evidence.Line, mode string) (totals string, err error) {
	outcomes, passed := map[verdict.Verdict]int{}, map[string]bool{}
	for _, l := range lines {
		if l.Mode != mode {
			continue
		}
		if outcomes[l.Outcome]++; l.Outcome == verdict.Pass || l.Outcome == verdict.Known {
			passed[contract.Short(l.TestOrScenarioID)] = true
		}
	}
	var absent, parts []string
	for _, r := range contract.Rows() {
		absent = append(absent, slices.DeleteFunc([]string{r.Unit, r.Scenario}, func(id string) bool { return passed[id] })...)
	}
	if absent != nil {
		return "", fmt.Errorf("no test of %s passed in %s mode", strings.Join(absent, ", "), mode)
	}
	for _, v := range verdict.All() {
		if outcomes[v] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", outcomes[v], v))
		}
	}
	return strings.Join(parts, ", "), nil
}
