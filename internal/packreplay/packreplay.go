// Package packreplay runs a replay command of the contract's evidence pack, and checks its log. harness/pack checks the pack's files.
package packreplay

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Run runs one replay command, checks that every unit test and scenario passed in its modes, and prints the totals.
func Run(ctx context.Context, w io.Writer, line string) error {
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
	t, err := readContractLog(after[0])
	if err != nil {
		return err
	}
	for _, mode := range []string{"strict", "hardened"} {
		if other := map[string]string{"strict": "HARDENED", "hardened": "STRICT"}[mode]; strings.HasSuffix(line, other) {
			continue
		}
		if err := t.check(mode); err != nil {
			return fmt.Errorf("%s: %w", after[0], err)
		}
		fmt.Fprintf(w, "  %s: %s\n", mode, t.text(mode))
	}
	return nil
}

func contractLogs() ([]string, error) {
	return filepath.Glob(filepath.Join(filepath.FromSlash(evidence.DefaultDir), "*-contract-*", "log.jsonl"))
}

// tally counts the outcomes of a log by mode and by test or scenario.
type tally map[string]map[string]map[verdict.Verdict]int

func readContractLog(name string) (tally, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	t := tally{}
	for s := bufio.NewScanner(f); s.Scan(); {
		var l evidence.Line
		if err := json.Unmarshal(s.Bytes(), &l); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if t[l.Mode] == nil {
			t[l.Mode] = map[string]map[verdict.Verdict]int{}
		}
		id := contract.Short(l.TestOrScenarioID)
		if t[l.Mode][id] == nil {
			t[l.Mode][id] = map[verdict.Verdict]int{}
		}
		t[l.Mode][id][l.Outcome]++
	}
	return t, nil
}

// check reports the unit tests and scenarios that have no pass in a mode.
func (t tally) check(mode string) error {
	var absent []string
	for _, r := range contract.Rows() {
		for _, id := range []string{r.Unit, r.Scenario} {
			if c := t[mode][id]; c[verdict.Pass]+c[verdict.Known] == 0 {
				absent = append(absent, id)
			}
		}
	}
	if absent != nil {
		return fmt.Errorf("no test of %s passed in %s mode", strings.Join(absent, ", "), mode)
	}
	return nil
}

func (t tally) text(mode string) string {
	all := map[verdict.Verdict]int{}
	for _, counts := range t[mode] {
		for v, n := range counts {
			all[v] += n
		}
	}
	var parts []string
	for _, v := range verdict.All() {
		if all[v] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", all[v], v))
		}
	}
	return strings.Join(parts, ", ")
}
