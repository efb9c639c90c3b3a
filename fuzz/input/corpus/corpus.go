// Package corpus stores cases that reached new coverage, one file each with its tokens, and merges and minimizes such
// directories. It neither runs cases nor interprets tokens.
//
// Invariant: [New] names an entry after its steps, so writing or merging the same steps twice leaves one file.
package corpus

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Entry is one case of a corpus.
type Entry struct {
	Name   string // the file name without its extension: a digest of the steps
	Case   *scenario.Case
	Tokens []string // sorted
	Size   int      // bytes of the text

	isLink bool
}

// mark begins the comment lines that hold an entry's tokens.
const mark = "tokens:"

// New makes an entry. The tokens replace the case's comments.
func New(c *scenario.Case, tokens []string) (*Entry, error) {
	own := *c
	tokens = slices.Compact(slices.Sorted(slices.Values(tokens)))
	own.Comments = []string{"An entry of a corpus.", ""}
	for chunk := range slices.Chunk(tokens, 6) {
		own.Comments = append(own.Comments, mark+" "+strings.Join(chunk, " "))
	}
	h := sha256.New()
	for _, st := range own.Steps() {
		fmt.Fprintln(h, st.Text())
	}
	name := hex.EncodeToString(h.Sum(nil)[:8])
	text := scenario.Format(&own)
	parsed, err := scenario.Parse(name+scenario.Ext, text)
	if err != nil {
		return nil, fmt.Errorf("corpus: %w", err)
	}
	parsed.Loose = true
	return &Entry{Name: name, Case: parsed, Tokens: tokens, Size: len(text)}, nil
}

// Read reads a directory in name order. A missing directory is an empty corpus.
func Read(dir string) ([]*Entry, error) {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("corpus: %w", err)
	}
	var out []*Entry
	for _, file := range files {
		name, isCase := strings.CutSuffix(file.Name(), scenario.Ext)
		if !isCase {
			continue
		}
		c, err := scenario.LoadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, fmt.Errorf("corpus: %w", err)
		}
		c.Loose = true
		e := &Entry{Name: name, Case: c, Size: len(scenario.Format(c)), isLink: !file.Type().IsRegular()}
		for _, l := range c.Comments {
			if rest, ok := strings.CutPrefix(l, mark); ok {
				e.Tokens = append(e.Tokens, strings.Fields(rest)...)
			}
		}
		out = append(out, e)
	}
	return out, nil
}

// Write puts an entry into a directory. An entry with the same steps is replaced.
func Write(dir string, e *Entry) error {
	return write(dir, e.Name+scenario.Ext, scenario.Format(e.Case))
}

// Merge adds the entries of the other directories to dir, with their records of inherited failures, and returns how many entries were new.
func Merge(dir string, folders ...string) (added int, err error) {
	have, err := Read(dir)
	if err != nil {
		return 0, err
	}
	names := map[string]bool{}
	for _, e := range have {
		names[e.Name] = true
	}
	for _, folder := range folders {
		if _, err := os.Stat(folder); err != nil {
			return added, fmt.Errorf("corpus: %w", err)
		}
		entries, err := Read(folder)
		inherited, other := ReadInherited(folder)
		if err := cmp.Or(err, other, AddInherited(dir, inherited)); err != nil {
			return added, err
		}
		for _, e := range entries {
			if names[e.Name] {
				continue
			}
			if err := Write(dir, e); err != nil {
				return added, err
			}
			names[e.Name] = true
			added++
		}
	}
	return added, nil
}

// Cover greedily chooses entries that reach every token: at each step the smallest of those that add the most. The rest is redundant.
func Cover(entries []*Entry) (keep, rest []*Entry) {
	left := slices.Clone(entries)
	reached := map[string]bool{}
	gain := func(e *Entry) int {
		n := 0
		for _, token := range e.Tokens {
			if !reached[token] {
				n++
			}
		}
		return n
	}
	for len(left) > 0 {
		best := slices.MinFunc(left, func(a, b *Entry) int {
			return cmp.Or(cmp.Compare(gain(b), gain(a)), cmp.Compare(a.Size, b.Size), cmp.Compare(a.Name, b.Name))
		})
		if gain(best) == 0 {
			break
		}
		for _, token := range best.Tokens {
			reached[token] = true
		}
		keep = append(keep, best)
		left = slices.DeleteFunc(left, func(e *Entry) bool { return e == best })
	}
	return keep, left
}

// isGenerated reports whether an entry is as [New] has made it. A case that the user has written, renamed, edited or linked is not.
func (e *Entry) isGenerated() bool {
	made, err := New(e.Case, e.Tokens)
	return err == nil && !e.isLink && made.Name == e.Name && bytes.Equal(scenario.Format(made.Case), scenario.Format(e.Case))
}

// Minimize deletes the entries of a directory that slotdiff has generated and that Cover does not choose. kept includes the user's own cases.
func Minimize(dir string) (kept, deleted int, err error) {
	entries, err := Read(dir)
	if err != nil {
		return 0, 0, err
	}
	_, rest := Cover(entries)
	for _, e := range rest {
		if !e.isGenerated() {
			continue
		}
		if err := os.Remove(filepath.Join(dir, e.Name+scenario.Ext)); err != nil {
			return len(entries) - deleted, deleted, fmt.Errorf("corpus: %w", err)
		}
		deleted++
	}
	return len(entries) - deleted, deleted, nil
}

// Digest identifies the cases that an engine is seeded with. Their order matters.
func Digest(cases []*scenario.Case) string {
	h := sha256.New()
	for _, c := range cases {
		fmt.Fprintf(h, "%s\n%s\n", c.Name(), scenario.Format(c))
	}
	return hex.EncodeToString(h.Sum(nil))
}
