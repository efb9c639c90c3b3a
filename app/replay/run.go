package replay

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// This file divides the failures of a run into the replays that repeat them all.

// Part is what is replayed at once, with one set of flags: the input that some arguments of slotdiff replay name, or several cases of a run.
type Part struct {
	Args []string
	// cases are the cases of the run that Args names. It is nil for a single input.
	cases []Record
}

// HasCases reports whether the part is several cases of a run.
func (p Part) HasCases() bool { return p.cases != nil }

// Failures returns the number of failures that the part repeats.
func (p Part) Failures() int { return max(1, len(p.cases)) }

// PartsOfRun returns the parts that repeat all failures of the run in a directory, a log or a summary. Cases with the same flags share a part, and each
// finding of a fuzzer has its own. It returns nil for a run without a failure and for any other argument, which are left to [Find].
func PartsOfRun(source string) (parts []Part) {
	if !IsEvidence(source) || HasFlags(source) {
		return nil
	}
	source, err := filepath.EvalSymlinks(source) // each part moves the link "latest"
	if err != nil {
		return nil
	}
	for _, records := range byFlags(failuresOfRun(source)) {
		if len(records) == 1 {
			parts = append(parts, Part{Args: []string{records[0].where}})
		} else {
			parts = append(parts, Part{Args: []string{source}, cases: records})
		}
	}
	return parts
}

// failuresOfRun returns the cases of one run that have neither passed nor been accepted, or that the target lacks a feature for.
func failuresOfRun(source string) (failed []Record) {
	if own := filepath.Join(source, logFile); isFile(own) { // a replay in the folder of a failure may have left its own results below
		source = own
	}
	records, _ := recordsOf(source) // Find reports the error
	isOther := func(r Record) bool { return r.Finding || r.log != records[0].log || r.where == "" }
	if records == nil || slices.ContainsFunc(records, isOther) {
		return nil
	}
	lacking := map[[2]string]bool{}                                                 // by case and mode
	if sum, err := evidence.ReadSummary(filepath.Dir(records[0].log)); err == nil { // a killed run has only its log
		for i := range sum.Cases {
			c := &sum.Cases[i]
			lacking[[2]string{c.Case, c.Mode}] = c.Outcomes.Has(outcome.TargetLacks)
		}
	}
	seen := map[string]bool{} // --times repeats a case
	for _, r := range records {
		fails := r.failed && r.line.Outcome != verdict.Known || lacking[[2]string{r.Name, r.line.Mode}]
		if fails && !seen[r.Command] {
			seen[r.Command], failed = true, append(failed, r)
		}
	}
	return failed
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// byFlags groups the records whose commands differ only in the name of their case. A command that names a fuzzer's file stays alone.
func byFlags(records []Record) (groups [][]Record) {
	index := map[string]int{}
	for _, r := range records {
		flags := r.Command
		if evidence.WithCase(r.Command, r.Name) == r.Command {
			flags = evidence.WithCase(r.Command, "") + r.Seal
		}
		at, found := index[flags]
		if !found {
			at, groups = len(groups), append(groups, nil)
			index[flags] = at
		}
		groups[at] = append(groups[at], r)
	}
	return groups
}
