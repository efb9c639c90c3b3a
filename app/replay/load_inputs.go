package replay

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// This file turns the raw inputs of external fuzzers, such as the crash files of AFL++, into cases.

// ofFolder writes the cases of the crashing inputs in a folder, and returns them. If several inputs have the same bytes, only the first becomes a
// case.
func (l *loader) ofFolder(files []string) (cases []*scenario.Case, err error) {
	seen := map[string]bool{}
	for _, file := range files {
		input, err := ReadInput(file)
		if err != nil {
			l.Note("left out: %v", err)
			continue
		}
		if seen[string(input)] {
			continue
		}
		seen[string(input)] = true
		c, err := l.saveInput(file, input)
		if err != nil {
			return nil, err
		}
		cases = append(cases, c)
	}
	if cases == nil {
		return nil, errors.New("replay: no input of the folder can be sent")
	}
	l.Note("%d files, %d different inputs; saved as cases in %s", len(files), len(cases), filepath.Dir(cases[0].Path))
	return cases, nil
}

// ofInput writes the case that sends a raw input, and returns it.
func (l *loader) ofInput(file string) (*scenario.Case, error) {
	input, err := ReadInput(file)
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	c, err := l.saveInput(file, input)
	if err == nil {
		l.Note("%s: %s; saved as %s", file, Describe(input), c.Path)
	}
	return c, err
}

func (l *loader) saveInput(file string, input []byte) (*scenario.Case, error) {
	name := filepath.Base(file)
	// AFL++ instances reuse each other's file names, so the name may get a number.
	saved, err := fileutil.Add(filepath.Join(l.Out, "inputs", SafeName(name[:min(100, len(name))])), scenario.Ext, InputCase(name, input))
	if err != nil {
		return nil, fmt.Errorf("--out: %w", err)
	}
	l.loaded.Inputs[filepath.Base(saved)] = Input{File: file, Size: len(input)}
	return selection.One("replay", saved)
}
