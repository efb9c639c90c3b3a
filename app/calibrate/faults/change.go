package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// change replaces bytes of a file of the module.
type change struct {
	file       string // by its path in the module, with slashes
	start, end int
	text       string
}

// changes finds the edits of a fault in the sources.
func (f *Fault) changes(src *sources) ([]change, error) {
	var out []change
	for _, e := range f.Edits {
		text, err := src.read(e.File)
		if err != nil {
			return nil, err
		}
		if n := strings.Count(text, e.Old); n != 1 {
			return nil, fmt.Errorf("%s contains this text %d times, want exactly once: %s", e.File, n, e.Old)
		}
		at := strings.Index(text, e.Old)
		out = append(out, change{e.File, at, at + len(e.Old), e.New})
	}
	return out, nil
}

// apply returns text[start:end] with the changes, which must lie within it and not overlap.
func apply(text string, start, end int, list []change) string {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b change) int { return a.start - b.start })
	var b strings.Builder
	for _, c := range list {
		b.WriteString(text[start:c.start])
		b.WriteString(c.text)
		start = c.end
	}
	b.WriteString(text[start:end])
	return b.String()
}

// sources caches the files of the module at root.
type sources struct {
	root  string
	texts map[string]string
}

func openSources(root string) (*sources, error) {
	root, err := filepath.Abs(root)
	return &sources{root, map[string]string{}}, err
}

func (s *sources) read(file string) (string, error) {
	if text, ok := s.texts[file]; ok {
		return text, nil
	}
	text, err := os.ReadFile(filepath.Join(s.root, filepath.FromSlash(file)))
	if err == nil {
		s.texts[file] = string(text)
	}
	return string(text), err
}
