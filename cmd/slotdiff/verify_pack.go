package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/contract"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/pack"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/checkout"
)

func verifyPackCommand() *cobra.Command {
	replay := true
	cmd := &cobra.Command{
		Use:   "verify-pack",
		Short: "Verify and replay the contract's evidence pack",
		Long: `Checks the files in ` + pack.Dir + `: their digests, their schemas, and whether they still match the source. The lever's
measurements are stale once the route cache's code has changed, or the number of cases by
more than a tenth.

It then runs the contract's replay commands and checks in their logs that every unit test
and scenario ran in both modes. Needs a checkout and the go command, but not Redis.`,
		Example: "slotdiff verify-pack --replay=false",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !checkout.Here() {
				return errors.New("verify-pack: no checkout of slotdiff here; start it where go.mod is")
			}
			faults, err := pack.Check(".")
			if err != nil {
				return fmt.Errorf("verify-pack: %w", err)
			}
			w := cmd.OutOrStdout()
			if len(faults) > 0 {
				return &exitError{verdict.ExitDivergence, errors.New("verify-pack:\n  " + strings.Join(faults, "\n  "))}
			}
			fmt.Fprintf(w, "%d files are whole, and belong to this source\n", len(contract.PackFiles()))
			if !replay {
				return nil
			}
			for _, line := range contract.ReplayCommands() {
				if err := replayContract(cmd.Context(), w, line); err != nil {
					return &exitError{verdict.ExitDivergence, fmt.Errorf("verify-pack: %w", err)}
				}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&replay, "replay", replay, "run the replay commands, which compiles every test")
	return cmd
}

// replayContract runs one replay command and says what its log has.
func replayContract(ctx context.Context, w io.Writer, line string) error {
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
		return fmt.Errorf("%s: it leaves %d logs in %s, want one", line, len(after), evidence.DefaultDir)
	}
	t, err := readContractLog(after[0])
	if err != nil {
		return err
	}
	for _, mode := range []string{"strict", "hardened"} {
		if other := map[string]string{"strict": "HARDENED", "hardened": "STRICT"}[mode]; strings.HasSuffix(line, other) {
			continue
		}
		if err := t.whole(mode); err != nil {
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

// whole reports what of the packet did not run in a mode.
func (t tally) whole(mode string) error {
	var absent []string
	for _, r := range contract.Rows() {
		for _, id := range []string{r.Unit, r.Scenario} {
			if c := t[mode][id]; c[verdict.Pass]+c[verdict.Known] == 0 {
				absent = append(absent, id)
			}
		}
	}
	if absent != nil {
		return fmt.Errorf("nothing of %s has passed in %s mode", strings.Join(absent, ", "), mode)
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
