package scenario

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/textfile"
)

// Load parses every .case file below the root of fsys, sorted by path. It returns the cases that parsed, and the joined errors of the rest.
func Load(fsys fs.FS) ([]*Case, error) {
	all, err := LoadAll(fsys)
	var cases []*Case
	var errs []error
	for _, c := range all {
		if c.Err != nil {
			errs = append(errs, c.Err)
		} else {
			cases = append(cases, c)
		}
	}
	return cases, errors.Join(append(errs, err)...)
}

// LoadAll is like Load, but also returns the files that do not parse, with [Case.Err] set. Its error is about the directory.
func LoadAll(fsys fs.FS) ([]*Case, error) {
	var cases []*Case
	err := fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() || path.Ext(name) != Ext {
			return nil
		}
		cases = append(cases, load(fsys, name))
		return nil
	})
	if err != nil {
		err = fmt.Errorf("cases: %w", err)
	}
	slices.SortFunc(cases, func(a, b *Case) int { return strings.Compare(a.Path, b.Path) })
	return cases, err
}

func load(fsys fs.FS, name string) *Case {
	src, err := fs.ReadFile(fsys, name)
	if err != nil {
		return &Case{Path: name, Err: err}
	}
	return parse(name, src)
}

// MaxSize is the size of the largest case file, in bytes.
const MaxSize = 16 << 20

// LoadFile parses one file on disk. The case's path is the given one, with forward slashes.
func LoadFile(file string) (*Case, error) {
	src, err := textfile.ReadAtMost(file, MaxSize)
	if err != nil {
		return nil, fmt.Errorf("case: %w", err)
	}
	return Parse(filepath.ToSlash(file), src)
}

// IsFile reports whether a command-line argument names a case file, judging by its extension, case-insensitively.
func IsFile(name string) bool { return strings.EqualFold(path.Ext(filepath.ToSlash(name)), Ext) }
