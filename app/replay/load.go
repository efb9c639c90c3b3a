package replay

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/app/setup/servers"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// Source has the input and the settings with which the arguments of slotdiff replay are turned into cases.
type Source struct {
	Stdin io.Reader
	// Out is the directory below which raw inputs, such as the crash files of AFL++, are saved as cases.
	Out string
	// Adopt takes over the flags of the recorded run, except those that the user has given. It may change Rules and Servers.
	Adopt   func(Record) error
	Rules   *gate.Options
	Servers *servers.Flags
	Note    func(format string, args ...any)
}

// Loaded has the cases of a replay.
type Loaded struct {
	Cases []*scenario.Case
	// Live selects a sheet that is generated from the two builds' own tables of commands and directives. That sheet is not in Cases, because the
	// run can make it only after both builds are open.
	Live selection.Filter
	// Inputs has the raw inputs, such as the crash files of AFL++, by the file name of the case that sends each.
	Inputs map[string]Input
	// Earlier is the result that the case had in the run that is replayed, or nil.
	Earlier *evidence.CaseEntry
	// Line is the line of log.jsonl that was read from standard input, or empty.
	Line string
	// Missing joins the errors of a run's failed cases that could not be loaded. It may be nil.
	Missing error
}

type loader struct {
	Source
	loaded Loaded
}

// Load returns the cases of a part.
func (s Source) Load(p Part) (_ Loaded, err error) {
	l := loader{s, Loaded{Inputs: map[string]Input{}}}
	if p.cases != nil {
		err = l.loadCases(p)
	} else {
		err = l.load(p.Args)
	}
	if err != nil {
		return Loaded{}, err
	}
	for _, c := range l.loaded.Cases {
		if file := filepath.FromSlash(c.Path); tracker.IsOfFuzzer(c) || FindingOf(file) != nil || IsOfBug(file) {
			tracker.MarkUnanswered(c)
		}
	}
	return l.loaded, nil
}

// loadCases loads failed cases of one run, which were recorded with the same flags.
func (l *loader) loadCases(p Part) error {
	if err := l.Adopt(Record{Name: p.Args[0], Command: p.cases[0].Command, Seal: p.cases[0].Seal}); err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	for _, record := range p.cases {
		c, err := l.caseOf(record)
		if err != nil {
			l.loaded.Missing = errors.Join(l.loaded.Missing, err)
			continue
		}
		l.loaded.Cases = append(l.loaded.Cases, c)
	}
	if l.loaded.Cases == nil {
		return l.loaded.Missing
	}
	return nil
}

// load loads the cases that the arguments name.
func (l *loader) load(args []string) (err error) {
	if len(args) == 1 && selection.IsLive(args[0]) && !scenario.IsFile(args[0]) {
		l.loaded.Live = selection.Filter{Patterns: args, Sheets: l.Rules.New}
		l.loaded.Cases, _, err = l.loaded.Live.Stored(scenario.MixesListed)
		return err
	}
	c, err := l.find(args)
	l.loaded.Cases = []*scenario.Case{c}
	if errors.Is(err, ErrNoEvidence) && len(args) == 1 {
		if files := InputFiles(args[0]); files != nil {
			l.loaded.Cases, err = l.ofFolder(files)
		}
	}
	return err
}

func (l *loader) find(args []string) (*scenario.Case, error) {
	first, last := args[0], args[len(args)-1]
	var record Record
	var err error
	switch {
	case last == "-" || IsLine(last):
		line, dir := []byte(last), "."
		if len(args) == 2 {
			dir = first
		}
		if last == "-" {
			if line, err = io.ReadAll(l.Stdin); err != nil {
				return nil, err
			}
			l.loaded.Line = string(line)
		}
		record, err = FindLine(line, dir)
	case IsEvidence(first):
		record, err = Find(first, strings.Join(args[1:], ""))
		if errors.Is(err, ErrNoEvidence) && len(args) == 1 {
			if c, err := selection.One("replay", first); err == nil { // a directory happens to have the name of a case
				return c, nil
			}
		}
	case len(args) == 2:
		return nil, fmt.Errorf("replay: %s is not a directory or a log.jsonl, so it cannot be followed by a name", first)
	default:
		return l.findPlain(first)
	}
	if err == nil {
		err = l.Adopt(record)
	}
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	l.loaded.Earlier = record.Result(l.Rules.Mode)
	return l.caseOf(record)
}

// findPlain returns the case for a name, a .case file or a raw input.
func (l *loader) findPlain(arg string) (*scenario.Case, error) {
	file, _ := scenario.SplitMix(arg)
	if _, err := os.Stat(arg); err == nil && !scenario.IsFile(file) {
		return l.ofInput(arg)
	}
	c, err := selection.One("replay", arg)
	if _, statErr := os.Stat(file); err == nil || !errors.Is(statErr, fs.ErrNotExist) {
		return c, err
	}
	moved, noCopy := savedCopy(arg, strings.Replace(l.Rules.Mode, "both", verdict.Strict, 1), ".")
	switch {
	case noCopy == nil:
		l.Note(movedNote, arg, moved)
		return l.caseOf(Record{Name: arg, File: moved})
	case scenario.IsFile(file):
		return nil, fmt.Errorf("replay: %w", noCopy)
	case filepath.IsAbs(arg) || strings.HasPrefix(arg, "."):
		return nil, fmt.Errorf("replay: %s does not exist", arg)
	}
	return nil, err
}

// caseOf loads the case that an earlier run's record names. The copy that the run saved has priority, because this version of slotdiff may have a
// different case of that name, or none.
func (l *loader) caseOf(record Record) (*scenario.Case, error) {
	_, missing := os.Stat(record.File)
	if record.Finding {
		if missing != nil {
			return nil, fmt.Errorf("replay: the case of the finding %s is missing: want %s", record.Name, record.File)
		}
		return selection.One("replay", record.File)
	}
	named, err := selection.One("replay", record.Name)
	switch {
	case missing != nil && err != nil && record.File == "":
		return nil, fmt.Errorf("replay: the run saved no copy of %s, because it did not fail, and that case is not here", record.Name)
	case missing != nil && err != nil:
		return nil, fmt.Errorf("replay: %s is not here, and the run's copy of it is missing: want %s", record.Name, record.File)
	case missing != nil:
		return named, nil //nolint:nilerr // without a saved copy, the case of that name is used
	}
	saved := catalog.LoadFile(record.File)
	if err == nil && saved.Err == nil && slices.Equal(scenario.Format(saved), scenario.Format(named)) {
		return named, nil
	}
	pattern := record.File
	if _, mix := scenario.SplitMix(record.Name); mix != "" && len(saved.Header.Mixes) > 0 {
		pattern += "@" + mix
	}
	if saved, err = selection.One("replay", pattern); err != nil {
		return nil, err
	}
	if len(l.Rules.Baselines) > 0 || strings.HasPrefix(l.Servers.Oracle, string(oracle.SpecRecorded)+":") {
		// Give the saved copy the name of the original case, because baselines and recorded answers know it by that name.
		name, _ := scenario.SplitMix(record.Name)
		if saved.Path, saved.Loose = name, scenario.IsFile(name); !saved.Loose {
			saved.Path += scenario.Ext
		}
	}
	return saved, nil
}
