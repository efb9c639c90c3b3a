package evidence

import (
	"path"
	"path/filepath"

	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// AddBug is [Run.Add] for what a fuzzer has found. input names the one of its files that replays it. Reports show page, which may be nil.
func (r *Run) AddBug(res *verdict.Result, files map[string][]byte, input string, page *bugpage.Page) (CaseEntry, error) {
	folder := CaseFolder(res.Case, res.Mode)
	file := filepath.Join(r.opts.Dir, r.id, folder, input)
	entry := Entry(res, r.Replay(file, res.Mode, res.Seed), nil)
	entry.Bug = page
	entry.BuiltIn = true // no file in cases/ has its name
	switch {
	case input == "":
		entry.ReplayCmd = CommandLine(r.opts.Args...)
	case bugpage.IsSimulated(files[input]): // replay would refuse the run's servers
		entry.ReplayCmd = CommandLine("replay", file)
	}
	return r.add(res, entry, func(*verdict.Result, *CaseEntry) []string {
		refs := []string{}
		for _, name := range sortedKeys(files) {
			if r.write(path.Join(folder, name), files[name]) {
				refs = append(refs, path.Join(folder, name))
			}
		}
		return refs
	})
}
