// Package linecov turns coverage counters into counts by line, with the toolchains' own programs. It writes them as an lcov file, and finds the changed
// lines that did not run. For a build without counters, it looks up the changed lines in the program's DWARF line table, and puts breakpoints on them.
// Collecting the counters and the hits is left to oracle/counters and oracle/breakpoints.
//
// Limits:
//   - An optimizer can make a line count in its neighbor's place, and with -gsplit-dwarf an inlined function gets its neighbor's name.
//   - A line for which the compiler counts nothing counts as run if the nearest statement of its block ran. Blocks are recognized by their
//     indentation.
//   - Code is listed as deleted where a hunk removes more lines of code than it adds. So a check that gives way to as many new lines is not listed,
//     and joined lines are.
//   - Changes without code, such as a macro, cannot be judged. Nor can files that were edited after the build, or submodules whose earlier commit is
//     not fetched.
//   - The checks of slotdiff count toward the lines that ran.
package linecov

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/oracle/counters"
)

// Profile has the source files by absolute path.
type Profile map[string]*File

// File is the coverage of one source file.
type File struct {
	Functions map[string]*Function
	// Lines has the lines with code, by line number.
	Lines map[int]*Line
}

// Function says where a function begins, and how often it was called.
type Function struct {
	Line  int
	Calls int64
}

// Line says how often a line ran. Only gcov's lines have branches.
type Line struct {
	Function string
	Count    int64
	Branches []int64
}

func (p Profile) file(path string) *File {
	if p[path] == nil {
		p[path] = &File{Functions: map[string]*Function{}, Lines: map[int]*Line{}}
	}
	return p[path]
}

// addFunction and addLine add to any earlier count, because headers and generic functions are compiled more than once.
func (f *File) addFunction(name string, line int, calls int64) {
	if f.Functions[name] == nil {
		f.Functions[name] = &Function{Line: line}
	}
	f.Functions[name].Calls += max(calls, 0)
}

func (f *File) addLine(number int, function string, count int64) *Line {
	if f.Lines[number] == nil {
		f.Lines[number] = &Line{Function: function}
	}
	f.Lines[number].Count += max(count, 0)
	return f.Lines[number]
}

// Numbers returns the numbers of the lines in ascending order.
func (f *File) Numbers() []int { return slices.Sorted(maps.Keys(f.Lines)) }

// Read flushes the counters of a store to disk, and returns them as counts by line, with the programs that they came from.
func Read(ctx context.Context, store *counters.Store) (Profile, []counters.Program, error) {
	return read(ctx, store, Gcov{Dir: store.Dir()})
}

// Check returns the error that [Read] would, but is faster, because it gives gcov only one file.
func Check(ctx context.Context, store *counters.Store) error {
	_, _, err := read(ctx, store, Gcov{Dir: store.Dir(), sample: true})
	return err
}

func read(ctx context.Context, store *counters.Store, gcov Gcov) (Profile, []counters.Program, error) {
	programs, err := store.Flush(ctx)
	if err != nil {
		return nil, nil, err
	}
	paths := map[counters.Toolchain][]string{}
	for _, program := range programs {
		paths[program.Toolchain] = append(paths[program.Toolchain], program.Path)
	}
	p := Profile{}
	if paths[counters.Gcov] != nil {
		err = gcov.Read(ctx, p)
	}
	if paths[counters.LLVM] != nil {
		err = errors.Join(err, readLLVM(ctx, p, store.Dir(), paths[counters.LLVM]))
	}
	if paths[counters.Go] != nil {
		err = errors.Join(err, readGo(ctx, p, store.Dir()))
	}
	return p, programs, err
}

// Lcov returns the profile as an lcov tracefile. Paths below root are relative to it.
func (p Profile) Lcov(root string) []byte {
	var b bytes.Buffer
	for _, path := range slices.Sorted(maps.Keys(p)) {
		f := p[path]
		name, _ := Relative(root, path)
		fmt.Fprintf(&b, "SF:%s\n", name)
		for _, name := range slices.Sorted(maps.Keys(f.Functions)) {
			fmt.Fprintf(&b, "FN:%d,%s\nFNDA:%d,%[2]s\n", f.Functions[name].Line, name, f.Functions[name].Calls)
		}
		hit := 0
		for _, n := range f.Numbers() {
			line := f.Lines[n]
			fmt.Fprintf(&b, "DA:%d,%d\n", n, line.Count)
			for i, count := range line.Branches {
				fmt.Fprintf(&b, "BRDA:%d,0,%d,%d\n", n, i, count)
			}
			hit += int(min(line.Count, 1))
		}
		fmt.Fprintf(&b, "LF:%d\nLH:%d\nend_of_record\n", len(f.Lines), hit)
	}
	return b.Bytes()
}

// Relative returns a path relative to root if it is below root, and otherwise unchanged.
func Relative(root, path string) (name string, below bool) {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	if rel, err := filepath.Rel(root, path); err == nil && filepath.IsLocal(rel) {
		return filepath.ToSlash(rel), true
	}
	return path, false
}

// tool returns the program that an environment variable names, or else the usual one.
func tool(variable, usual string) string { return cmp.Or(os.Getenv(variable), usual) }

// output runs a program in dir, and returns what it prints.
func output(ctx context.Context, dir, program string, args ...string) ([]byte, error) {
	return outputWith(ctx, nil, dir, program, args...)
}

// outputWith is [output] with more variables in the environment.
func outputWith(ctx context.Context, env []string, dir, program string, args ...string) ([]byte, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.Output()
	if err != nil {
		said, _, _ := strings.Cut(strings.TrimSpace(stderr.String()), "\n")
		if said != "" {
			return nil, fmt.Errorf("%s: %s", filepath.Base(program), said)
		}
		return nil, fmt.Errorf("%s: %w", filepath.Base(program), err)
	}
	return out, nil
}
