package witness

import (
	"slices"
	"sync"

	"github.com/slotdiff/slotdiff/harness/answer/diff"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// Recording returns the set's answers to a case, or nil if it has none for this version of it. A mixed cluster gets those of its file.
func (s *Set) Recording(c *scenario.Case) *panel.Recording {
	native := c.Header.NativeConf
	if c = scenario.Files([]*scenario.Case{c})[0]; !native {
		c = c.AsWritten()
	}
	e, _ := s.find(c)
	if e == nil || e.digest != digest(c) {
		return nil
	}
	r := &panel.Recording{Server: oracle.ParseShort(s.Server), Answers: map[int][]string{}, End: e.end, Overrides: s.OverridesOf(c)}
	if e.without != "" {
		r.End = panel.End{Step: 1, Kind: panel.Varies, Reason: e.without}
	}
	for i, st := range c.StepList() {
		if a, differs := e.answers[i+1]; differs {
			r.Answers[i+1] = apply(st.Original(), a)
		} else if row := e.rowFor(st); row != nil && st.Added {
			r.Answers[i+1] = row.answer
		}
	}
	return r
}

// Distance counts the words that only one of the set and the oracle of a result has in its answers to a case. A nil set stands for the
// case's own answers.
func (s *Set) Distance(c *scenario.Case, res *verdict.Result) (n int) {
	if s != nil {
		c = s.Lay(c)
	}
	for i, st := range c.StepList() {
		var live []string
		if i < len(res.Steps) {
			live = res.Steps[i].Oracle.Given()
		}
		n += len(diff.Words(live, st.Expect))
	}
	return n
}

// References are the recorded answers of several servers.
type References []*Set

// All returns every built-in set: Redis's releases first, then the others, and the newest first within each. The caller must not change them.
var All = sync.OnceValues(func() (References, error) {
	var all References
	for _, name := range BuiltIn() {
		s, err := Open(name)
		if err != nil {
			return nil, err
		}
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b *Set) int {
		x, y := oracle.ParseShort(a.Server), oracle.ParseShort(b.Server)
		if order := slices.Index(references.Products(), x.Product) - slices.Index(references.Products(), y.Product); order != 0 {
			return order
		}
		return oracle.CompareVersions(y.Version, x.Version)
	})
	return all, nil
})

// Of returns the recordings that the sets have of a case.
func (refs References) Of(c *scenario.Case) (out []*panel.Recording) {
	for _, s := range refs {
		if r := s.Recording(c); r != nil {
			out = append(out, r)
		}
	}
	return out
}

// WithRedis is [References.Of], after the recording that the case itself holds.
func (refs References) WithRedis(c *scenario.Case) []*panel.Recording {
	own := &panel.Recording{Server: oracle.RecordedRelease()}
	if c.Header.Recorded != "" {
		own.Server = oracle.ParseShort(c.Header.Recorded)
	}
	return append([]*panel.Recording{own}, refs.Of(c)...)
}
