package linecov

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/oracle/breakpoints"
)

// This file measures which changed lines run in an ordinary build, which has no instrumentation for coverage, by means of breakpoints.

// Armed has the changed lines on which [Base.Arm] has put breakpoints.
type Armed struct {
	set *breakpoints.Set
	// changes lists every changed line as not yet run. [Armed.Coverage] removes the lines that have run.
	changes   evidence.Changes
	addresses map[place][]uint64
	// Places has the lines with breakpoints, in the order in which the set knows them.
	Places []Place
}

// place is a line of a file, whose path is relative to the top of the repository.
type place struct {
	file string
	line int
}

// Arm puts breakpoints into set for the lines that differ from the base commit. Some servers must already have started with set, because that is how
// set learns which programs they run.
func (b *Base) Arm(ctx context.Context, set *breakpoints.Set) (*Armed, error) {
	program, table, err := b.ownProgram(ctx, set.Programs())
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(program)
	if err != nil {
		return nil, err
	}
	c, err := b.compare(ctx, table.Profile, info.ModTime())
	if err != nil {
		return nil, err
	}
	p := &Armed{set, c.Changes, map[place][]uint64{}, c.places}
	var lines []breakpoints.Line
	for _, at := range c.places {
		own := table.addresses[c.files[at.File].Lines[at.Line]]
		p.addresses[place{at.File, at.Line}] = own
		lines = append(lines, breakpoints.Line{Addresses: own})
	}
	return p, set.Arm(program, lines)
}

// Measure calls work, and returns the places that the servers have run which work has started in its context.
func (p *Armed) Measure(ctx context.Context, work func(context.Context)) (ran []Place, _ error) {
	ctx, watch, err := p.set.Watch(ctx)
	if err != nil {
		return nil, err
	}
	work(ctx)
	lines, err := watch.End()
	for _, i := range lines {
		ran = append(ran, p.Places[i])
	}
	return ran, err
}

// ownProgram finds the server among programs, which may include wrappers. It returns the program that has the most source files in the work tree, and
// a line table of those files.
func (b *Base) ownProgram(ctx context.Context, programs []string) (best string, table *lineTable, _ error) {
	if programs == nil {
		return "", nil, errors.New("the target is no dynamically linked program that slotdiff starts on this machine")
	}
	sources, err := b.names(ctx, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return "", nil, err
	}
	var unreadable error
	table = &lineTable{}
	for _, program := range programs {
		own, err := readLineTable(program)
		if err != nil {
			unreadable = fmt.Errorf("%s: %w", program, err)
		} else if own.keep(b.Root, sources); len(own.Profile) > len(table.Profile) {
			best, table = program, own
		}
	}
	switch {
	case best != "":
		return best, table, nil
	case unreadable != nil:
		return "", nil, unreadable
	}
	return "", nil, errors.New("the target has no line table for this work tree; build C, C++ or Rust with -g1 or more, and do not strip it, " +
		"or keep its separate debug file next to it")
}

// keep drops all files but those of the work tree at root, and renames each to its path in that tree. A program that was built in another directory
// has other paths, so a file outside root is matched with the source whose name is the longest suffix of the file's path: /build/src/db.c is
// src/db.c.
func (t *lineTable) keep(root string, sources []string) {
	slices.Sort(sources)
	kept := Profile{}
	for path, f := range t.Profile {
		name, below := Relative(root, path)
		for rest := filepath.ToSlash(path); !below && rest != "" && !strings.HasPrefix(path, systemHeaders); {
			if _, listed := slices.BinarySearch(sources, rest); listed {
				name, below = Relative(root, filepath.Join(root, rest))
			}
			_, rest, _ = strings.Cut(rest, "/")
		}
		if below && len(f.Lines) > 0 {
			t.join(kept.file(filepath.Join(root, name)), f)
		}
	}
	for _, f := range kept {
		f.nameFunctions()
	}
	t.Profile = kept
}

// systemHeaders is the directory whose files never belong to the work tree, even if a source has the same name.
const systemHeaders = "/usr/include/"

// join adds the lines and functions of from to to. One source file can occur twice, because compilation units may reach it by different paths.
func (t *lineTable) join(to, from *File) {
	for name, fn := range from.Functions {
		to.addFunction(name, fn.Line, 0)
	}
	for n, line := range from.Lines {
		own := to.addLine(n, "", 0)
		t.addresses[own] = append(t.addresses[own], t.addresses[line]...)
	}
}

// Coverage says which of the changed lines have not run so far.
func (p *Armed) Coverage() *evidence.Coverage {
	hit, servers, err := p.set.Hits()
	if err == nil && servers == 0 {
		err = errors.New("no server has taken them, perhaps because the system forbids writing to a program's code")
	}
	if err := cmp.Or(p.set.Harm(), err); err != nil {
		return &evidence.Coverage{Probes: true, Error: err.Error()}
	}
	changes := p.changes
	changes.Gaps = nil
	for _, gap := range p.changes.Gaps {
		gap.Lines = slices.DeleteFunc(slices.Clone(gap.Lines), func(n int) bool {
			return slices.ContainsFunc(p.addresses[place{gap.File, n}], func(address uint64) bool { return hit[address] })
		})
		if len(gap.Lines) > 0 {
			changes.Gaps = append(changes.Gaps, gap)
		}
	}
	return &evidence.Coverage{Probes: true, Servers: servers, Changes: &changes}
}
