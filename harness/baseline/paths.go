package baseline

import (
	"path"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// The name of a user's case is its path as it was typed. This file makes it the same case however the path is spelled.

// caseID is the same for all names of a case. A relative path starts at dir.
func caseID(dir, name string) string {
	file, _ := scenario.SplitMix(name)
	if !scenario.IsFile(file) {
		return name
	}
	mix := name[len(file):]
	if !filepath.IsAbs(file) {
		file = filepath.Join(realPath(dir), file)
	}
	return filepath.Join(realPath(filepath.Dir(file)), filepath.Base(file)) + mix
}

// realPath returns the absolute path of a directory without links, as far as it can be found.
func realPath(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		dir = abs
	}
	if real, err := filepath.EvalSymlinks(dir); err == nil {
		return real
	}
	return dir
}

// caseIDs returns the cases that a name in the list may mean. A path starts at the list's directory, as updates write it, or at the
// current one.
func (d *Differences) caseIDs(name string) []string {
	return slices.Compact([]string{caseID(filepath.Dir(d.File), name), caseID(".", name)})
}

// NameIn returns the name by which the list in file refers to a case of this run.
func NameIn(file, name string) string {
	id := caseID(".", name)
	if !filepath.IsAbs(id) {
		return name
	}
	rel, err := filepath.Rel(realPath(filepath.Dir(file)), id)
	if err != nil {
		return name
	}
	return filepath.ToSlash(rel)
}

// matchesCase reports whether a pattern of the list matches a case, by any of its names.
func (d *Differences) matchesCase(pattern, name string) bool {
	matches := func(name string) bool {
		ok, _ := path.Match(pattern, name) // Read has checked the pattern
		return ok
	}
	if matches(name) {
		return true
	}
	id := caseID(".", name)
	return filepath.IsAbs(id) && slices.ContainsFunc([]string{id, NameIn(d.File, name), NameIn(".", name), "./" + NameIn(".", name)}, matches)
}
