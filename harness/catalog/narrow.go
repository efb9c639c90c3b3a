package catalog

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// literalStart matches the start of a pattern that every path it selects begins with: an area and a part of a name.
var literalStart = lazyre.New(`^(\w+)/\w*`)

// narrowed returns the cases without the files that no pattern can match. Parsing all cases takes longer than running a short one.
func narrowed(cases fs.FS, patterns []string) fs.FS {
	var starts []string
	for p := range strings.FieldsSeq(strings.Join(patterns, " ")) {
		m := literalStart.FindStringSubmatch(p)
		if m == nil || m[1] == Dir {
			return cases
		}
		starts = append(starts, m[0])
	}
	if starts == nil {
		return cases
	}
	return prefixFS{cases, starts}
}

// Names returns the names of the cases of [FS] that begin with prefix, with their listed mixes. It parses no other case, and leaves out those that do
// not parse.
func Names(prefix string) (names []string) {
	file, _, _ := strings.Cut(prefix, "@") // the prefix may end anywhere in a mix
	found, _ := scenario.Load(prefixFS{FS(), []string{file}})
	for _, c := range scenario.MixesListed.Of(found) {
		if strings.HasPrefix(c.Name(), prefix) {
			names = append(names, c.Name())
		}
	}
	return names
}

// prefixFS lists only the files whose path begins with one of the prefixes.
type prefixFS struct {
	fs.FS
	prefixes []string
}

func (f prefixFS) ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(f.FS, dir)
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool {
		name := path.Join(dir, e.Name())
		return !e.IsDir() && !slices.ContainsFunc(f.prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
	}), err
}
