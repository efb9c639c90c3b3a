package replay

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/cluster"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// scheduleFile is the reduced schedule in the folder of a finding of fuzz cluster.
const scheduleFile = "repro.schedule"

// Schedule returns the schedule of a finding of fuzz cluster, or of a failure in a run, and the flags of its command. ok is false for any other
// record.
func (r Record) Schedule(defined *pflag.FlagSet) (file string, flags []Flag, ok bool) {
	words, err := shellquote.Split(r.Command)
	at := slices.Index(words, "--replay")
	isSchedule := func(word string) bool { return filepath.Base(word) == scheduleFile }
	if at < 0 && r.File != "" && (isSchedule(r.File) || slices.ContainsFunc(words, isSchedule)) {
		flags, _, err = r.Flags(defined)
		return filepath.Join(filepath.Dir(r.File), scheduleFile), flags, err == nil
	}
	// The command of a control, or of a stored finding, names the fuzzer instead.
	if err != nil || at < 2 || at+1 == len(words) || words[at-2] != "fuzz" || words[at-1] != "cluster" || r.File == "" {
		return "", nil, false
	}
	flags, err = parseFlags(defined, words[at+2:])
	return filepath.Join(filepath.Dir(r.File), scheduleFile), flags, err == nil
}

// Trace returns the trace of a finding of fuzz swarm that has no case, and the flags of its command. file is empty for any other record.
func (r Record) Trace(defined *pflag.FlagSet) (file string, flags []Flag) {
	file = filepath.Join(filepath.Dir(r.File), tracker.Trace.File())
	flags, _, err := r.Flags(defined)
	if replaysCase := exists(r.File) && !strings.Contains(r.Command, tracker.Trace.File()); r.File == "" || replaysCase {
		return "", nil
	} else if err != nil || !exists(file) {
		return "", nil
	}
	return file, flags
}

// ReadSchedule reads the file of a schedule.
func ReadSchedule(file string) (*sim.Schedule, error) {
	text, err := textfile.ReadFile(file)
	if err != nil {
		return nil, err
	}
	s := new(sim.Schedule)
	if err := s.UnmarshalText(text); err != nil {
		return s, fmt.Errorf("%s: %w", file, err)
	}
	return s, nil
}

func isForSimulator(s *sim.Schedule, hasTarget bool) bool {
	return s.Engine == sim.Simulator || s.Engine == "" && !hasTarget && cluster.Validate(s) != nil
}

// findSchedule returns the file of the simulator's schedule that the arguments of replay select, or "" if they select something else. A schedule that
// names no engine is taken for the simulator's if real clusters cannot run it and the user has named no target. The simulator's findings may also lie
// directly in a directory that has campaigns; if the arguments name no finding, the campaigns have priority.
func findSchedule(args []string, hasTarget bool) (string, error) {
	dir, name := args[0], strings.Join(args[1:], "")
	if len(args) == 1 && tracker.KindOfFile(dir) == tracker.Schedule {
		s, err := ReadSchedule(dir)
		if schedule.IsFinding(dir) || err == nil && isForSimulator(s, hasTarget) {
			return dir, err
		}
	}
	if IsEvidence(dir) {
		record, err := Find(dir, name)
		if file := filepath.Join(filepath.Dir(record.File), "repro"+schedule.Ext); err == nil && schedule.IsFinding(file) {
			return file, nil
		}
	}
	var files []string
	entries, _ := os.ReadDir(dir) // the argument need not be a directory
	for _, e := range entries {
		file := filepath.Join(dir, e.Name())
		if !strings.HasPrefix(e.Name(), name) || !schedule.IsFinding(file) {
			continue
		}
		if e.Name() == name+schedule.Ext {
			return file, nil
		}
		files = append(files, file)
	}
	if files == nil {
		return "", nil
	}
	if _, err := Find(dir, name); name == "" && !errors.Is(err, ErrNoEvidence) {
		return "", nil
	}
	if len(files) > 1 {
		return "", fmt.Errorf("replay: %s has %d schedules; name one:\n  %s", dir, len(files), strings.Join(files, "\n  "))
	}
	return files[0], nil
}
