// Package baseline is what a run accepts of the server under test, and what it learns: the lists of known differences that the tool
// brings, and those of the user.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package baseline

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// Baseline is what a run accepts and what it learns.
type Baseline struct {
	lists   []*known.Differences
	own     []*known.Differences // those of the user
	builtIn []*known.Differences // of other versions, whether they are in use or not
	brought *known.Differences   // of the bundled node
	file    string               // that is written to; empty for none
	*known.Set

	mu    sync.Mutex          // guards what follows
	fresh map[string]*novelty // by cause
	added []known.Difference  // by a campaign
	rerun bool                // [Baseline.Confirm] is at work
}

// bundledProduct repeats bundled.Product, because the fuzzers use this package and must not link a driver.
const bundledProduct = "slotnode"

// divergencesFile is the list of what is accepted of the bundled node, whatever the flags say.
const divergencesFile = "fixtures/divergences.txt"

// Load reads the lists that --baseline names: files, or lists that the tool brings. With update, [Baseline.Write] adds to the last.
func Load(names []string, update bool) (*Baseline, error) {
	b := &Baseline{fresh: map[string]*novelty{}}
	brought, err := Brought()
	if err != nil {
		return nil, err
	}
	b.builtIn = brought
	for _, from := range names {
		text, err := textfile.ReadAtMost(from, known.MaxSize)
		missing := errors.Is(err, fs.ErrNotExist)
		if i := slices.IndexFunc(brought, func(d *known.Differences) bool { return d.Name() == from }); missing && i >= 0 {
			b.lists = append(b.lists, brought[i])
			continue
		}
		if missing && update {
			text, err = nil, nil
		}
		if missing && err != nil {
			var lists []string
			for _, d := range brought {
				lists = append(lists, d.Name())
			}
			return nil, fmt.Errorf("--baseline %s: no such file or built-in list (%s); use --update-baseline to create it", from, strings.Join(lists, ", "))
		}
		if err != nil {
			return nil, fmt.Errorf("--baseline: %w", err)
		}
		list, err := known.Read(filepath.ToSlash(from), text)
		if err != nil {
			return nil, fmt.Errorf("--baseline: %w", err)
		}
		b.lists, b.own, b.file = append(b.lists, list), append(b.own, list), from
	}
	if update && b.file == "" {
		return nil, errors.New("--update-baseline: name the file to write to with --baseline FILE")
	}
	if !update {
		b.file = ""
	}
	b.brought, err = known.Read(divergencesFile, fixtures.Divergences)
	if err != nil {
		return nil, err
	}
	for i := range b.brought.Entries {
		if e := &b.brought.Entries[i]; e.Product == "" {
			e.Product = bundledProduct
		}
	}
	b.lists = append(b.lists, b.brought)
	return b, nil
}

// Bind applies the lists to the server under test. It must be called before any method of the embedded set.
func (b *Baseline) Bind(id oracle.Identity, mode string) {
	b.Set = known.NewSet(b.lists, id.Product, id.Version, mode, time.Now())
}

// Deprecated: Use [Baseline.Bind].
func (b *Baseline) Hold(id oracle.Identity, mode string) { b.Bind(id, mode) }

// OtherServers says of each list that the tool brings and the user has named that it is about another server than the one under test.
func (b *Baseline) OtherServers(id oracle.Identity) (out []string) {
	for _, d := range b.lists {
		if d != b.brought && !d.Covers(id.Product, id.Version) {
			out = append(out, fmt.Sprintf("--baseline %s is about %s %s, and the server under test is %s", d.Name(), d.Product, d.Version, id.Short()))
		}
	}
	return out
}

// Causes names what a step shows, and why it is known.
func (b *Baseline) Causes(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
	found := cause.Parts(c, res, step)
	for i, v := range found {
		if kind := cause.Kind(v.Kind); kind == cause.Divergence || kind == cause.Invariant {
			found[i] = b.AcceptCause(c, v)
		}
	}
	return found
}

// PredatesProbe reports whether the user's baselines come from a release that did not probe for features: they have entries, and none
// of a form that only later releases write.
func (b *Baseline) PredatesProbe() bool {
	entries := 0
	for _, d := range b.own {
		entries += len(d.Entries)
		if slices.ContainsFunc(d.Entries, func(e known.Difference) bool {
			return e.Listing != nil || strings.HasPrefix(e.Cause, verdict.Lacks+" ")
		}) {
			return false
		}
	}
	return entries > 0
}

// AcceptCause returns a cause of a case with the reason why it is accepted, if it is. A run that updates a baseline accepts what is new.
func (b *Baseline) AcceptCause(c *scenario.Case, v verdict.Cause) verdict.Cause {
	v.Key = cause.Stable(v.Key)
	v.Known, v.Ends = b.AcceptHit(known.Hit{Cause: v.Key, Case: c.Name(), General: v.General, Step: v.Step, Value: v.Value})
	if v.Known == "" && b.file != "" {
		b.note(v, c.Name())
		v.Known = b.newReason()
	}
	return v
}

// newReason is why an update accepts a new cause.
func (b *Baseline) newReason() string { return "new, and written to " + b.file }

// Account records which entries the cases of a summary use. The summary may be that of merged shards.
func (b *Baseline) Account(sum *evidence.Summary) {
	for i := range sum.Cases {
		c := &sum.Cases[i]
		if c.Mode != b.Mode() {
			b.SetMode(c.Mode)
		}
		b.Skip(c.Case)
		for _, d := range c.Differences {
			b.AcceptHit(known.Hit{Cause: d.Cause, Case: c.Case, General: d.General, Step: d.Step, Value: d.Value})
		}
		if len(c.Differences) == 0 { // older summaries have only the keys
			for _, key := range c.Causes {
				b.Accept(key, c.Case)
			}
		}
		b.Ran(c.Case, c.Verdict == verdict.Pass || c.Verdict == verdict.Known)
	}
}

// maxNamed is how many stale or wide entries of a file a run names.
const maxNamed = 10

// Notes reports the entries of the user's files that are stale, wide or not reviewed. whole means that every case was run.
func (b *Baseline) Notes(whole bool) (out []string) {
	for _, d := range b.own {
		stale := b.Stale(d, whole)
		if more := len(stale) - maxNamed; more > 0 {
			stale = append(stale[:maxNamed], fmt.Sprintf("%s: and %d more stale entries", d.File, more))
		}
		out = append(out, stale...)
		if wide := b.Wide(d); len(wide) > 0 {
			lines := strings.Trim(fmt.Sprint(wide[:min(len(wide), maxNamed)]), "[]")
			if len(wide) > maxNamed {
				lines += " ..."
			}
			out = append(out, fmt.Sprintf("%s: %s any value in cases that nobody reviewed (line %s); to narrow one, delete it and run --update-baseline",
				d.File, count(len(wide), "wide entry accepts", "wide entries accept"), lines))
		}
		if n := d.Unreviewed(); n > 0 && b.file == "" {
			out = append(out, fmt.Sprintf("%s: %s still marked new: nobody has written down why", d.File, count(n, "entry is", "entries are")))
		}
	}
	return out
}

// StaleCount counts the stale entries of the user's files.
func (b *Baseline) StaleCount(whole bool) (n int) {
	for _, d := range b.own {
		n += len(b.Stale(d, whole))
	}
	return n
}

// StaleOfNode says which entries of the list for the bundled node accept nothing any more. whole: every case was played.
func (b *Baseline) StaleOfNode(whole bool) []string { return b.Stale(b.brought, whole) }
