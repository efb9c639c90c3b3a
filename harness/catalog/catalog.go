// Package catalog finds the cases that a user selects: by pattern, by file, by profile and by shard. It does not run them.
package catalog

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Dir is the directory of the cases in a checkout.
const Dir = "cases"

// fixturesDir has the cases of the opt-in profiles in a checkout.
const fixturesDir = "fixtures"

// FS returns the cases of the checkout, so that an edit needs no new build, or else the built-in ones.
func FS() fs.FS {
	if fileutil.InCheckout() {
		return os.DirFS(Dir)
	}
	return cases.FS
}

// Lacks reports whether [FS] has no case of this name. A variant stands for its case.
func Lacks(name string) bool {
	file, _ := scenario.SplitMix(name)
	_, err := fs.Stat(FS(), file+scenario.Ext)
	return errors.Is(err, fs.ErrNotExist)
}

// CountOthers returns how many cases of [FS] are not among those with some names. A variant stands for its case.
func CountOthers(names []string) (n int) {
	named := map[string]bool{}
	for _, name := range names {
		file, _ := scenario.SplitMix(name)
		named[file+scenario.Ext] = true
	}
	_ = fs.WalkDir(FS(), ".", func(path string, _ fs.DirEntry, _ error) error { // Select reports what cannot be read
		if strings.HasSuffix(path, scenario.Ext) && !named[path] {
			n++
		}
		return nil
	})
	return n
}

// File returns where a checkout has a built-in case.
func File(c *scenario.Case) string {
	if profile.OfFolder(c.Path) != "" {
		return filepath.Join(fixturesDir, filepath.FromSlash(c.Path))
	}
	return filepath.Join(Dir, filepath.FromSlash(c.Path))
}

// Valkey returns the cases of the valkey profile.
func Valkey() ([]*scenario.Case, error) { return optIn(profile.Valkey, fixtures.Valkey) }

// TLS returns the cases of the tls profile.
func TLS() ([]*scenario.Case, error) { return optIn(profile.TLS, fixtures.TLS) }

// Node returns the cases of the node profile.
func Node() ([]*scenario.Case, error) { return optIn(profile.Node, fixtures.Node) }

// optIn returns the cases of a profile that has a folder of its own: from the checkout if there is one, and otherwise from fsys.
func optIn(name string, fsys fs.FS) ([]*scenario.Case, error) {
	if fileutil.InCheckout() {
		fsys = os.DirFS(fixturesDir)
	}
	paths, err := fs.Glob(fsys, name+"/*"+scenario.Ext)
	if err != nil {
		return nil, err
	}
	list := make([]*scenario.Case, len(paths))
	for i, path := range paths {
		text, err := fs.ReadFile(fsys, path)
		if err != nil {
			return nil, err
		}
		if list[i], err = scenario.Parse(path, text); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// Select returns the valid cases that the patterns match, among those of [FS] and extra. invalid joins the errors in the files of the
// others. If no valid case is left, that is an error.
//
// A pattern that ends in .case and names a file on disk selects that file. A case with mixes stands for the variants that mixes asks
// for, unless the pattern ends in a mix.
func Select(patterns []string, mixes scenario.Mixes, extra ...*scenario.Case) (list []*scenario.Case, invalid, err error) {
	matched, err := match(patterns, mixes, extra)
	if err != nil {
		return nil, nil, err
	}
	checked := map[*scenario.Case]error{} // by file, which variants share
	for _, c := range matched {
		file := scenario.Files([]*scenario.Case{c})[0]
		problem, known := checked[file]
		if !known {
			if problem = file.Err; problem == nil {
				problem = verb.Check(file)
			}
			if checked[file] = problem; problem != nil {
				invalid = errors.Join(invalid, withUserPath(file, problem))
			}
		}
		if problem == nil {
			list = append(list, c)
		}
	}
	switch {
	case len(matched) == 0:
		return nil, nil, errors.New("there are no cases")
	case len(list) == 0:
		return nil, nil, invalid
	}
	return list, invalid, nil
}

// withUserPath makes the path in an error about a case relative to the working directory.
func withUserPath(c *scenario.Case, err error) error {
	text, path := err.Error(), filepath.ToSlash(File(c))
	if c.Loose || !fileutil.InCheckout() || strings.HasPrefix(text, path) {
		return err
	}
	return errors.New(strings.ReplaceAll(text, c.Path+":", path+":"))
}

// match returns the cases that the patterns match, valid or not.
func match(patterns []string, mixes scenario.Mixes, extra []*scenario.Case) (list []*scenario.Case, err error) {
	var plain, mixed []string // patterns without and with a mix
	for _, p := range patterns {
		file, mix := scenario.SplitMix(p)
		_, statErr := os.Stat(file)
		switch {
		case scenario.IsFile(file) && !errors.Is(statErr, fs.ErrNotExist):
			variants, err := variantsOf(LoadFile(file), p, mix, mixes)
			if err != nil {
				return nil, err
			}
			list = append(list, variants...)
		case mix != "":
			mixed = append(mixed, p)
		default:
			plain = append(plain, p)
		}
	}
	if len(list) > 0 && len(plain)+len(mixed) == 0 {
		return list, nil
	}
	found, err := find(narrowed(FS(), slices.Concat(plain, mixed)), plain, mixed, mixes, extra)
	if err != nil { // the error suggests similar names among all cases
		if found, err = find(FS(), plain, mixed, mixes, extra); err != nil {
			return nil, err
		}
	}
	listed := map[string]bool{}
	for _, c := range list {
		listed[c.Name()] = true
	}
	for _, c := range found {
		if !listed[c.Name()] {
			list, listed[c.Name()] = append(list, c), true
		}
	}
	return list, nil
}

// find returns the cases of fsys and extra that the patterns without and with a mix match.
func find(fsys fs.FS, plain, mixed []string, mixes scenario.Mixes, extra []*scenario.Case) ([]*scenario.Case, error) {
	all, err := scenario.LoadAll(fsys)
	if err != nil {
		return nil, err
	}
	all = append(all, extra...)
	var found []*scenario.Case
	if len(plain) > 0 || len(mixed) == 0 {
		if found, err = scenario.Select(mixes.Of(all), plain); err != nil {
			return nil, err
		}
	}
	if len(mixed) > 0 {
		more, err := scenario.Select(scenario.MixesAll.Of(all), mixed)
		if err != nil {
			return nil, err
		}
		found = append(found, more...)
	}
	return found, nil
}

// LoadFile returns the case in a file on disk. If the file cannot be read or parsed, the error is in the case's Err.
func LoadFile(file string) *scenario.Case {
	c, err := scenario.LoadFile(file)
	if err != nil {
		c = &scenario.Case{Path: filepath.ToSlash(file), Err: err}
	}
	if rel, err := filepath.Rel(Dir, file); err == nil && filepath.IsLocal(rel) && fileutil.InCheckout() {
		c.Path = filepath.ToSlash(rel)
	} else {
		c.Loose = true
	}
	return c
}

// variantsOf returns the variant that the pattern names by its mix, or else those that mixes asks for.
func variantsOf(c *scenario.Case, pattern, mix string, mixes scenario.Mixes) ([]*scenario.Case, error) {
	if mix != "" && c.Err == nil {
		return scenario.Select(c.EveryVariant(), []string{pattern})
	}
	return mixes.Of([]*scenario.Case{c}), nil
}
