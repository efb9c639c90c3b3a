package rediscov

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/app/setup/linecov"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
)

// Report says how much of Redis's cluster code has run.
type Report struct {
	SchemaVersion int    `json:"schema_version"`
	Server        string `json:"server"`
	// Files are the cluster files without the module API, and Total is their sum.
	Files []Part `json:"files"`
	Total Part   `json:"total"`
	// ModuleAPI is the coverage of the module API's functions in the cluster files. Nothing else in those files is left out of Total.
	ModuleAPI Part `json:"module_api"`
	// Anchors has one part for each anchor, which counts all lines of the functions that the anchor points to.
	Anchors []Part `json:"anchors"`
	// Functions are those of the cluster files and of the anchors.
	Functions []Function `json:"functions"`
}

// Part is the coverage of some functions. A branch is one way out of a condition, and is covered once it was taken.
type Part struct {
	Name      string         `json:"name"`
	Lines     contract.Share `json:"lines"`
	Branches  contract.Share `json:"branches"`
	Functions contract.Share `json:"functions"`
	// NeverRun names the functions that were not called.
	NeverRun []string `json:"never_run,omitempty"`
}

// Function is the coverage of one function.
type Function struct {
	Part
	File      string `json:"file"`
	ModuleAPI bool   `json:"module_api,omitempty"`
	// MissedLines did not run. PartialLines ran, but have a branch that was not taken.
	MissedLines  []int `json:"missed_lines,omitempty"`
	PartialLines []int `json:"partial_lines,omitempty"`
}

func (p *Part) add(q Part) {
	p.Lines, p.Branches, p.Functions = sum(p.Lines, q.Lines), sum(p.Branches, q.Branches), sum(p.Functions, q.Functions)
	p.NeverRun = append(p.NeverRun, q.NeverRun...)
}

func sum(a, b contract.Share) contract.Share {
	return contract.Share{Covered: a.Covered + b.Covered, Of: a.Of + b.Of}
}

// count adds one item to s and reports whether it is covered.
func count(s *contract.Share, hits int64) bool {
	s.Of++
	if hits > 0 {
		s.Covered++
	}
	return hits > 0
}

// Report reads the counters.
func (d Dir) Report(ctx context.Context) (*Report, error) {
	dir, err := filepath.Abs(string(d))
	if err != nil {
		return nil, err
	}
	data, err := Dir(dir).dataFiles(ctx)
	if err != nil {
		return nil, err
	}
	profile := linecov.Profile{}
	if err := (linecov.Gcov{Dir: data, Notes: dir}).Read(ctx, profile); err != nil {
		return nil, err
	}
	files := map[string]*linecov.File{}
	for path, f := range profile {
		files[filepath.Base(path)] = f
	}
	return newReport(files)
}

// functionsOf returns the functions of a file in the order of their lines.
func functionsOf(name string, f *linecov.File) []Function {
	var out []Function
	index := map[string]int{}
	for _, number := range f.Numbers() {
		line := f.Lines[number]
		i, ok := index[line.Function]
		if !ok {
			i, index[line.Function] = len(out), len(out)
			out = append(out, Function{Name: line.Function, File: name, ModuleAPI: slices.Contains(moduleAPI, line.Function)})
			if !count(&out[i].Functions, cmp.Or(f.Functions[line.Function], &linecov.Function{}).Calls) {
				out[i].NeverRun = []string{line.Function}
			}
		}
		fn, allTaken := &out[i], true
		for _, b := range line.Branches {
			allTaken = count(&fn.Branches, b) && allTaken
		}
		if !count(&fn.Lines, line.Count) {
			fn.MissedLines = append(fn.MissedLines, number)
		} else if !allTaken {
			fn.PartialLines = append(fn.PartialLines, number)
		}
	}
	return out
}

func newReport(files map[string]*linecov.File) (*Report, error) {
	r := &Report{SchemaVersion: 1, Server: Redis.String(), Total: Part{Name: "total"}, ModuleAPI: Part{Name: "module API"}}
	byName := map[string]Function{}
	for _, name := range measuredFiles {
		if files[name] == nil {
			return nil, fmt.Errorf("gcov reports nothing about %s", name)
		}
		functions := functionsOf(name, files[name])
		for _, fn := range functions {
			byName[fn.Name] = fn
		}
		if slices.Contains(clusterFiles, name) {
			r.addFile(name, functions)
		}
	}
	for _, a := range contract.Anchors() {
		part := Part{Name: a.ID}
		for _, name := range anchorFunctions[a.ID] {
			fn, ok := byName[name]
			if !ok {
				return nil, fmt.Errorf("contract anchor %s names the function %s, which %s does not have", a.ID, name, Redis)
			}
			part.add(fn.Part)
			if !slices.Contains(clusterFiles, fn.File) {
				r.Functions = append(r.Functions, fn)
			}
		}
		if part.Functions.Of > 0 {
			r.Anchors = append(r.Anchors, part)
		}
	}
	return r, nil
}

func (r *Report) addFile(name string, functions []Function) {
	file := Part{Name: name}
	for _, fn := range functions {
		if fn.ModuleAPI {
			r.ModuleAPI.add(fn.Part)
		} else {
			file.add(fn.Part)
		}
	}
	r.Files, r.Functions = append(r.Files, file), append(r.Functions, functions...)
	r.Total.add(file)
}

// IdleAnchorFunctions returns the functions that an anchor names and that never ran, as "A25 clusterPromoteSelfToMaster".
func (r *Report) IdleAnchorFunctions() []string {
	var out []string
	for _, a := range r.Anchors {
		for _, name := range a.NeverRun {
			out = append(out, a.Name+" "+name)
		}
	}
	return out
}
