package faults

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
)

// registryFiles has one file for each row of the contract. docs/dev/calibrate.md describes the format.
//
//go:embed faults/*.txt
var registryFiles embed.FS

var registry = sync.OnceValue(func() []Fault {
	all, err := readRegistry(registryFiles)
	if err != nil {
		panic("calibrate: " + err.Error())
	}
	return all
})

// Faults is the registry, by scenario.
func Faults() []Fault {
	return slices.DeleteFunc(slices.Clone(registry()), func(f Fault) bool { return f.Scenario == dataLoss || f.inYardstick() })
}

// These sets of faults stand in place of a scenario.
const (
	dataLoss = "data-loss"
	tuning   = "tuning"
	heldOut  = "held-out"
)

// DataLossFaults returns the faults that lose data in a real cluster and that no case catches. They measure `slotdiff fuzz cluster`, and
// are not among [Faults].
func DataLossFaults() []Fault {
	return slices.DeleteFunc(slices.Clone(registry()), func(f Fault) bool { return f.Scenario != dataLoss })
}

// Yardstick returns faults that `slotdiff run` misses. They measure the fuzzers, and are not among [Faults]. Their scenarios are "tuning",
// which may guide work on a fuzzer, and "held-out", which must not. No two change the same function, so a process can have all of them.
func Yardstick() []Fault {
	return slices.DeleteFunc(slices.Clone(registry()), func(f Fault) bool { return !f.inYardstick() })
}

func (f *Fault) inYardstick() bool { return f.Scenario == tuning || f.Scenario == heldOut }

func readRegistry(files fs.FS) (all []Fault, err error) {
	names, err := fs.Glob(files, "faults/*.txt")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, err
		}
		var p faultParser
		for i, line := range strings.Split(string(text), "\n") {
			if err := p.read(strings.TrimSuffix(line, "\r")); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", name, i+1, err)
			}
		}
		all = append(all, p.faults...)
	}
	slices.SortStableFunc(all, func(a, b Fault) int { return strings.Compare(a.Scenario, b.Scenario) })
	return all, nil
}

// faultParser reads one file of the registry, line by line.
type faultParser struct {
	scenario string
	faults   []Fault
	// removed and added are the lines of the last edit so far.
	removed, added []string
}

func (p *faultParser) read(line string) error {
	if line == "" || line[0] == '#' {
		return nil
	}
	if line[0] == '-' || line[0] == '+' {
		return p.readSource(line)
	}
	key, value, _ := strings.Cut(line, ": ")
	switch {
	case key == "scenario":
		p.scenario = value
		return nil
	case key == "fault":
		p.faults = append(p.faults, Fault{Name: value, Scenario: p.scenario})
		return nil
	case len(p.faults) == 0:
		return fmt.Errorf("%q comes before the first fault; put it after a \"fault: NAME\" line", line)
	}
	switch f := &p.faults[len(p.faults)-1]; key {
	case "doc":
		f.Doc = value
	case "state":
		f.State = State(value)
	case "origin":
		f.Origin = Origin(value)
	case "reference":
		f.Reference = value
	case "edit":
		f.Edits, p.removed, p.added = append(f.Edits, Edit{File: value}), nil, nil
	default:
		return fmt.Errorf("%q: want scenario, fault, doc, state, origin, reference or edit, then a colon and a value", line)
	}
	return nil
}

// readSource reads a line of an edit. A "$" at its end is dropped: it keeps editors from trimming the blanks before it.
func (p *faultParser) readSource(line string) error {
	if len(p.faults) == 0 || len(p.faults[len(p.faults)-1].Edits) == 0 {
		return errors.New(`a "-" or "+" line must follow an "edit: FILE" line; add one above it`)
	}
	text, spaced := strings.CutPrefix(line[1:], " ")
	if !spaced && text != "" {
		return fmt.Errorf("want a space after %q", line[:1])
	}
	text = strings.TrimSuffix(text, "$")
	edits := p.faults[len(p.faults)-1].Edits
	switch e := &edits[len(edits)-1]; {
	case line[0] == '+':
		p.added = append(p.added, text)
		e.New = strings.Join(p.added, "\n")
	case p.added != nil:
		return errors.New("a - line follows a + line; start another edit")
	default:
		p.removed = append(p.removed, text)
		e.Old = strings.Join(p.removed, "\n")
	}
	return nil
}
