// Package witness stores the answers of a server other than the one that the cases were recorded from. With such a set
// of answers, that server can be the reference without running.
//
// A set is a directory with one file for each directory of cases. It has only the answers that differ from the recorded ones, and a digest
// of each case, so that a case that has changed counts as not recorded. The package runs no case.
//
// A case with "conf: native" has two set-ups, with that key and without, and a set may have the answers of either or both. The case runs
// with a set-up whose answers there are.
package witness

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
)

// Ext is the file name extension of the files of a set.
const Ext = ".answers"

// Set is what one server answered.
type Set struct {
	Server string // "valkey 9.1.2"
	// Lacks lists the features whose commands the server does not have, as flags take them. A stored set may not say.
	Lacks string
	// Overrides are read with the set, and never saved.
	Overrides []Override
	cases     map[setUp]*entry
}

// setUp is a case, and the form of its nodes.conf files.
type setUp struct {
	name   string
	native bool
}

// entry is one case in a set.
type entry struct {
	digest  string
	without string // why the case has no answers; empty if it has them
	end     panel.End
	answers map[int][]string // those that differ, by the step's number from 1, as edits of the recorded ones
	rows    []*addedRow      // those that the server has added, in their order
}

// New returns an empty set of a server's answers.
func New(server string) *Set { return &Set{Server: server, cases: map[setUp]*entry{}} }

// BuiltIn returns the names of the built-in sets.
func BuiltIn() []string {
	dirs, err := fs.ReadDir(fixtures.Answers, "answers")
	if err != nil {
		panic("witness: " + err.Error()) // it is embedded
	}
	var names []string
	for _, d := range dirs {
		if d.IsDir() {
			names = append(names, d.Name())
		}
	}
	return names
}

// Open reads a built-in set by its name, or the set in a directory.
func Open(name string) (*Set, error) {
	if slices.Contains(BuiltIn(), name) {
		sub, err := fs.Sub(fixtures.Answers, path.Join("answers", name))
		if err != nil {
			return nil, err
		}
		return read(sub, name)
	}
	if info, err := os.Stat(name); err != nil || !info.IsDir() {
		return nil, fmt.Errorf("answers %q: no such directory or built-in set (%s)", name, strings.Join(BuiltIn(), ", "))
	}
	return read(os.DirFS(name), name)
}

// Of returns the built-in set for a server's product and series, or nil.
func Of(id oracle.Identity) (*Set, error) {
	for _, name := range BuiltIn() {
		product, version, _ := strings.Cut(name, "-")
		if id.SameSeries(oracle.Identity{Product: product, Version: version}) {
			return Open(name)
		}
	}
	return nil, nil
}

// Put stores the answers of a case, given by the line of each step that ran, and returns how many differ. without, if not empty, says why
// there are none.
func (s *Set) Put(c *scenario.Case, answers map[int][]string, without string) (differ int) {
	e := &entry{digest: digest(c), without: without, answers: map[int][]string{}}
	for i, st := range c.StepList() {
		switch a, ran := answers[st.Line]; {
		case !ran || without != "":
		case st.Added:
			e.rows = append(e.rows, &addedRow{matrix.NameOf(st), st.Input, a})
		case !slices.Equal(a, st.Expect):
			e.answers[i+1] = edits(st.Expect, a)
		}
	}
	s.cases[key(c)] = e
	other := setUp{key(c).name, !c.Header.NativeConf}
	if old := s.cases[other]; old != nil && old.digest != e.digest {
		delete(s.cases, other)
	}
	return len(e.answers)
}

// PutUpTo is [Set.Put] for answers that may end before the case does.
func (s *Set) PutUpTo(c *scenario.Case, answers map[int][]string, end panel.End) {
	s.Put(c, answers, "")
	s.Truncate(c, end)
}

// DeleteFunc drops the answers of each case for whose name del returns true.
func (s *Set) DeleteFunc(del func(name string) bool) {
	maps.DeleteFunc(s.cases, func(k setUp, _ *entry) bool { return del(k.name) })
}

// Truncate drops the answers of a case from a step on, unless they already end before it.
func (s *Set) Truncate(c *scenario.Case, end panel.End) {
	if e := s.cases[key(c)]; end.Step != 0 && e.end.Covers(end.Step) {
		e.end = end
		maps.DeleteFunc(e.answers, func(step int, _ []string) bool { return step >= end.Step })
		e.rows = e.rows[:min(len(e.rows), max(0, end.Step-1-ownSteps(c)))]
	}
}

// MarkVarying returns a copy of the case that says where the server is known to vary, and has its own expected blocks.
func (s *Set) MarkVarying(c *scenario.Case) *scenario.Case {
	out := c.Clone()
	out.Overrides = s.OverridesOf(c)
	if r := s.Recording(c); r != nil && r.End.Kind == panel.Varies {
		out.Unrecorded, out.UnrecordedFrom = r.End.Reason, r.End.Step
		out.Inconsistent = inconsistent(r.End.Reason)
	}
	return out
}

// Lay returns a copy of the case with the set's answers as its expected blocks, and with the rows that the server has added. If the set lacks the case, or has
// another version of it, Unrecorded says so. Such a case still runs with a live server, unless that server is known to vary in it.
func (s *Set) Lay(c *scenario.Case) *scenario.Case {
	out := c.Clone()
	recorded, server := oracle.ParseShort(c.Header.Recorded), oracle.ParseShort(s.Server)
	e, native := s.find(c)
	ownAnswers := recorded.SameSeries(server) && (e == nil || recorded.SameRelease(server)) // a repro.case, say
	if ownAnswers || c.Header.OwnAnswers || c.Header.TargetOnly || c.Header.Reference != "" {
		return out
	}
	out.Header.NativeConf = native
	switch {
	case e == nil:
		out.Unrecorded = "it was not recorded from " + s.Server
	case e.digest != digest(c):
		out.Unrecorded = "it has changed since it was recorded from " + s.Server
	case e.without != "":
		out.Unrecorded = s.Server + " gave none: " + e.without
		out.Inconsistent = inconsistent(e.without)
	default:
		out.Header.Recorded, out.Overrides = s.Server, s.OverridesOf(c)
		if e.end.Step != 0 {
			out.Unrecorded, out.UnrecordedFrom = s.Server+" gave none from this step on: "+e.end.Reason, e.end.Step
			out.Inconsistent = inconsistent(e.end.Reason)
		}
		if e.end.Kind == panel.Lacks {
			out.Unrecorded = "they end where the case needs " + e.end.Reason
		}
		for i, st := range out.StepList() {
			if a, differs := e.answers[i+1]; differs {
				st.Replaced, st.Expect = append([]string{}, st.Expect...), apply(st.Expect, a)
			}
		}
		out = e.withRows(out)
	}
	return out
}

// inconsistent reads the reason that a file gives for missing answers. Only its end counts, because the words before that vary.
func inconsistent(reason string) bool { return strings.HasSuffix(reason, panel.Inconsistent) }

// Load reads the set in a directory in order to add answers of the same server. If there is none, it returns an empty set.
func Load(dir, server string) (*Set, error) {
	_, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return New(server), nil
	}
	if err != nil {
		return nil, err
	}
	s, err := read(os.DirFS(dir), dir)
	switch {
	case errors.Is(err, errEmpty):
		return New(server), nil
	case err != nil:
		return nil, err
	case !oracle.ParseShort(s.Server).SameSeries(oracle.ParseShort(server)):
		return nil, fmt.Errorf("the answers in %s were recorded from %s, not %s; use another directory", dir, s.Server, server)
	}
	s.Server = server
	return s, nil
}

// Save writes the set to a directory. Each file is replaced atomically.
func (s *Set) Save(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for area, text := range s.format() {
		if err := fileutil.Rewrite(filepath.Join(dir, area+Ext), []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// key is what a set knows a case by, whatever its mix.
func key(c *scenario.Case) setUp {
	return setUp{strings.TrimSuffix(c.Path, scenario.Ext), c.Header.NativeConf}
}

// find returns the entry of a case, or nil, and the set-up that it is about. That is the case's own, unless only the other has answers
// to this version of the case.
func (s *Set) find(c *scenario.Case) (e *entry, native bool) {
	own := key(c)
	e = s.cases[own]
	other := s.cases[setUp{own.name, !own.native}]
	switch {
	case other == nil, e != nil && e.digest == digest(c):
		return e, own.native
	case other.digest == digest(c):
		return other, !own.native
	}
	return other, own.native // it only shows that the case has changed
}

// Has reports whether the set has answers to this version of a case, with the set-up that its header names.
func (s *Set) Has(c *scenario.Case) bool {
	e := s.cases[key(c)]
	return e != nil && e.digest == digest(c)
}

// digest covers what is sent and what is recorded.
func digest(c *scenario.Case) string {
	h := sha256.New()
	for _, st := range c.Steps() {
		if st.Added {
			continue
		}
		plain := *st // a condition on a feature of the target does not change what the reference answers
		plain.Conds = slices.DeleteFunc(slices.Clone(st.Conds), func(c scenario.Cond) bool {
			_, err := oracle.ParseCapability(c.Name)
			return err != nil && !c.Not
		})
		fmt.Fprintf(h, "%s\n----\n%s\n\n", plain.Text(), strings.Join(st.Original(), "\n"))
	}
	return fmt.Sprintf("%x", h.Sum(nil)[:6])
}
