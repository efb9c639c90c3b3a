// Package history keeps the last result of each case for one target and reference, so that a run can say what has changed since then,
// and repeat what has failed. It has no part in any verdict.
package history

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// version is that of the file. A history of another version starts over, as a missing one does.
const version = 1

// History has the last results.
type History struct {
	Version int `json:"version"`
	// Results are by mode and case.
	Results map[string]result `json:"results"`
}

// Of returns a history with only these results.
func Of(cases ...evidence.CaseEntry) *History {
	h := &History{Version: version, Results: map[string]result{}}
	h.Add(cases)
	return h
}

// File returns where a directory of runs keeps the history of the servers that some words describe.
func File(runs string, servers ...string) string {
	return filepath.Join(runs, fmt.Sprintf(".history-%.8x", sha256.Sum256(fmt.Appendf(nil, "%q", servers))))
}

// Read returns the history in a file. It is empty if there is no such file, and also along with an error.
func Read(file string) (*History, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return Of(), nil
	} else if err != nil {
		return Of(), err
	}
	h := new(History)
	if err := json.Unmarshal(text, h); err != nil {
		return Of(), fmt.Errorf("%s: %w", file, err)
	}
	if h.Version != version || h.Results == nil {
		return Of(), nil
	}
	return h, nil
}

// Append adds results to the history in a file, to which other runs may have added since it was read. A file that cannot be read starts over.
func Append(file string, cases []evidence.CaseEntry) error {
	unlock, err := fileutil.Lock(filepath.Dir(file))
	if err != nil {
		return err
	}
	defer unlock()
	h, _ := Read(file) // it is empty along with an error
	h.Add(cases)
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	return fileutil.Replace(file, text)
}

func keyOf(c *evidence.CaseEntry) string { return c.Mode + " " + c.Case }

// Add replaces the results of some cases.
func (h *History) Add(cases []evidence.CaseEntry) {
	for i := range cases {
		h.Results[keyOf(&cases[i])] = resultOf(&cases[i])
	}
}

// Cases names the cases that have a result.
func (h *History) Cases() (names []string) {
	for _, r := range h.Results {
		names = append(names, r.Case)
	}
	return names
}

// Failed names the cases whose last result needs attention, in order. One that lacks a feature has not run, and is not among them.
func (h *History) Failed() (names []string) {
	for _, r := range h.Results {
		if r.Failed {
			names = append(names, r.Case)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Compare relates new results to the last ones. With partial, the other cases of the history complete them.
func (h *History) Compare(cases []evidence.CaseEntry, partial bool) (p overview.Progress) {
	type group struct {
		trend overview.Trend
		cause string
	}
	others, index := maps.Clone(h.Results), map[group]int{}
	for i := range cases {
		now := resultOf(&cases[i])
		last, found := h.Results[keyOf(&cases[i])]
		delete(others, keyOf(&cases[i]))
		if !found || now.isEditOf(&last) {
			p.SameBefore += now.Answers.Sum().Same
			continue
		}
		p.Cases++
		if last.Counting != now.Counting { // other rules are no gain or loss of the server's
			last.Answers = now.Answers
		}
		p.SameBefore += last.Answers.Sum().Same
		now.compare(&last, func(trend overview.Trend, d difference) {
			g := group{trend, d.Cause}
			if _, seen := index[g]; !seen {
				index[g] = len(p.Changes)
				p.Changes = append(p.Changes, overview.Change{Trend: trend, Title: d.Title})
			}
			if c := &p.Changes[index[g]]; !slices.Contains(c.Cases, now.Case) {
				c.Cases = append(c.Cases, now.Case)
			}
		})
	}
	slices.SortStableFunc(p.Changes, func(a, b overview.Change) int { return len(b.Cases) - len(a.Cases) })
	if partial {
		for _, r := range others {
			p.Kept.Merge(r.Answers)
			for _, d := range r.Differences {
				if d.Place == atStart && !slices.Contains(p.KeptLacks, d.Cause) {
					p.KeptLacks = append(p.KeptLacks, d.Cause)
				}
			}
		}
		slices.Sort(p.KeptLacks)
		p.KeptCases, p.SameBefore = len(others), p.SameBefore+p.Kept.Sum().Same
	}
	if p.Cases+p.KeptCases == 0 {
		return overview.Progress{}
	}
	return p
}
