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
	entry := Entry(res, r.ReplayInput(file, files[input], res.Mode, res.Seed), nil)
	entry.Bug = page
	entry.BuiltIn = true // no file in cases/ has its name
	if input == "" {
		entry.ReplayCmd = CommandLine(r.opts.Args...)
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

// ReplayInput returns the command that replays a fuzzer's input, which has the given text and is saved as file.
func (r *Run) ReplayInput(file string, text []byte, mode string, seed uint64) string {
	if bugpage.IsSimulated(text) { // replay would refuse the run's servers
		return CommandLine("replay", file)
	}
	return r.Replay(file, mode, seed)
}
