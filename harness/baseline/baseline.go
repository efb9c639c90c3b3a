// Package baseline reads, applies and updates lists of accepted differences: a user's baselines, and the built-in lists for versions of Redis and
// Valkey. All have one format, in which an entry is the key of a cause (package cause). [Differences] is one file, [Set] has the files of a run, and
// [Baseline] applies them to its steps.
//
// No entry accepts a crash or a hang of the server under test.
package baseline

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/oracle"
)

// Baseline holds the lists of one run, and the new differences that it has seen.
type Baseline struct {
	lists   []*Differences
	own     []*Differences // the user's files
	builtIn []*Differences // for other servers, whether in use or not
	ofNode  *Differences   // what the bundled node lacks
	ofBugs  *Differences   // where the bundled node lacks a bug of Redis; nil unless that is the target
	file    string         // receives new entries; empty unless the run updates a baseline
	once    string         // see [Baseline.MadeAgainst]
	noBase  bool           // the run has no commit to spend entries by
	offers  bool           // see [Baseline.Offer]
	pruned  bool           // what is fixed has been removed from the user's files
	unheld  bool           // see [Baseline.SendKnownBugs]
	*Set

	recorded          witness.References // of the built-in lists in use
	target, reference oracle.Identity
	// If ReferenceKind is another build, the fix of a known bug needs no entry. A baseline treats all other kinds alike.
	ReferenceKind refkind.Kind

	mu      sync.Mutex   // guards what follows
	added   []Difference // the findings of a fuzz campaign
	offered []Difference // the changes of the swarm that no update has taken
	saved   int          // how many of them are in the file
}

// Load reads the files and built-in lists that --baseline names. With update, [Baseline.Write] adds to the last file.
func Load(names []string, update bool) (*Baseline, error) {
	b := &Baseline{reference: oracle.RecordedRelease()}
	builtIn, err := BuiltIn()
	if err != nil {
		return nil, err
	}
	b.builtIn = builtIn
	for _, from := range names {
		text, err := textfile.ReadAtMost(from, MaxSize)
		missing := errors.Is(err, fs.ErrNotExist)
		if i := slices.IndexFunc(builtIn, func(d *Differences) bool { return d.Name() == from }); missing && i >= 0 {
			b.lists = append(b.lists, builtIn[i])
			if err := b.openRecorded(builtIn[i]); err != nil {
				return nil, fmt.Errorf("--baseline: %w", err)
			}
			continue
		}
		if missing && update {
			text, err = nil, nil
		}
		if missing && err != nil {
			var lists []string
			for _, d := range builtIn {
				lists = append(lists, d.Name())
			}
			return nil, fmt.Errorf("--baseline %s: no such file or built-in list (%s); use --update-baseline to create it",
				from, strings.Join(lists, ", "))
		}
		if err != nil {
			return nil, fmt.Errorf("--baseline: %w", err)
		}
		list, err := Read(filepath.ToSlash(from), text)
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
	if b.ofNode, err = lacksOfNode(); err != nil {
		return nil, err
	}
	b.lists = append(b.lists, b.ofNode)
	return b, nil
}

// Bind applies the lists to the server under test. It must be called before any method of the embedded set.
func (b *Baseline) Bind(id oracle.Identity, mode string) {
	b.target = id
	if id.Product == bundledProduct && b.ofBugs == nil {
		b.ofBugs = differencesOfNode(b.reference)
		b.lists = append(b.lists, b.ofBugs)
	}
	b.Set = NewSet(b.lists, id.Product, id.Version, mode, time.Now())
	if b.file != "" {
		b.Pin()
	}
	if id.OnceRedis {
		b.OnceRedis(id.RedisVersion)
	}
}

// OtherServers returns a warning for each selected built-in list that is for another server than the target.
func (b *Baseline) OtherServers(id oracle.Identity) (out []string) {
	for _, d := range b.lists {
		if d != b.ofNode && !d.Covers(id.Product, id.Version) {
			out = append(out, fmt.Sprintf("--baseline %s is about %s %s, and the server under test is %s",
				d.Name(), d.Product, d.Version, id.Short()))
		}
	}
	return out
}

// Causes returns the causes in a step, each with the reason why it is accepted, if it is.
func (b *Baseline) Causes(c *scenario.Case, res *verdict.Result, step *verdict.Step) []verdict.Cause {
	found := cause.Parts(c, res, step)
	b.acceptRecorded(c, res, step, found)
	b.nameBugs(c, step, found)
	for i, v := range found {
		if kind := cause.Kind(v.Kind); kind == causekey.Divergence || kind == cause.Invariant {
			found[i] = b.AcceptCause(c, v)
		}
		if v := &found[i]; b.ReferenceKind == refkind.OtherBuild && v.Outcome == outcome.FixedAnswer {
			v.Known = verdict.Acceptance("fixed: " + v.Bug)
		}
	}
	return found
}

// ListsAll reports whether the files accept every difference of a step. What an update is about to add does not count.
func (b *Baseline) ListsAll(c *scenario.Case, res *verdict.Result, step *verdict.Step) bool {
	found := cause.Parts(c, res, step)
	return len(found) > 0 && !slices.ContainsFunc(found, func(v verdict.Cause) bool {
		v.Key = cause.Stable(v.Key)
		reason, _ := b.AcceptHit(HitOf(v, c.Name()))
		return reason == ""
	})
}

// AcceptCause returns a cause of a case with the reason why it is accepted, if it is. A run that updates a baseline accepts what is new.
func (b *Baseline) AcceptCause(c *scenario.Case, v verdict.Cause) verdict.Cause {
	v.Key = cause.Stable(v.Key)
	recorded := v
	reason, ends := b.AcceptHit(HitOf(v, c.Name()))
	v.Known, v.Ends = verdict.Acceptance(reason), ends
	v.Known, v.Ends = cmp.Or(v.Known, recorded.Known), v.Ends || recorded.Ends
	learns := b.file != "" || b.offers
	excused := v.Outcome != "" && b.ReferenceKind == refkind.OtherBuild // between two builds, such a difference passes without an entry
	if v.Known != "" {
		v.Outcome = ""
	} else if learns && !excused {
		v.Known, v.New, v.Outcome = verdict.Acceptance("new for "+b.file), true, "" // [Baseline.Write] says what became of it
	}
	return v
}

// newReason is why a cause is accepted that an update has written.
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
			b.AcceptHit(HitOf(d, c.Case))
		}
		b.Ran(c.Case, c.Verdict == verdict.Pass || c.Verdict == verdict.Known && c.EndedEarly == "")
	}
}

const howToReview = "review each, write down why it is right, and change new to ok"

// maxNamed is how many stale or wide entries of a file a run names.
const maxNamed = 10

// Notes reports the entries of the user's files that are stale, wide or not reviewed. fullRun means that every case was run.
func (b *Baseline) Notes(fullRun bool) (out []string) {
	for _, d := range b.own {
		void, fixed := b.Unneeded(d, fullRun)
		out = append(out, firstFew(void, "")...)
		if len(fixed) > 0 {
			advice := "; --prune-baseline removes what is no longer needed"
			if b.pruned {
				advice = ""
			}
			out = append(out, fmt.Sprintf("fixed since %s, wholly or in part: %s%s", d.File, count(len(fixed), "entry", "entries"), advice))
			out = append(out, firstFew(fixed, "  ")...)
		}
		if wide := b.Wide(d); len(wide) > 0 {
			lines := strings.Trim(fmt.Sprint(wide[:min(len(wide), maxNamed)]), "[]")
			if len(wide) > maxNamed {
				lines += " ..."
			}
			out = append(out, fmt.Sprintf("%s: %s any value in cases that nobody reviewed (line %s); "+
				"to narrow one, delete it and run --update-baseline",
				d.File, count(len(wide), "wide entry accepts", "wide entries accept"), lines))
		}
		if b.noBase && slices.ContainsFunc(d.Entries, func(e Difference) bool { return e.Once != "" }) {
			out = append(out, d.File+": once= entries stay in force; to spend them, name the reference's commit with --new --base REV")
		}
		if n := d.Unreviewed(); n > 0 && b.file == "" {
			out = append(out, fmt.Sprintf("%s: %s still marked new: %s", d.File, count(n, "entry is", "entries are"), howToReview))
		}
	}
	return out
}

// firstFew indents the first lines, and counts the others.
func firstFew(lines []string, indent string) (out []string) {
	for _, line := range lines[:min(len(lines), maxNamed)] {
		out = append(out, indent+line)
	}
	if more := len(lines) - maxNamed; more > 0 {
		out = append(out, fmt.Sprintf("%sand %d more", indent, more))
	}
	return out
}

// Prune removes what is fixed from the user's files, and says what it did. It must come before [Baseline.Write].
func (b *Baseline) Prune(fullRun bool) (notes []string, err error) {
	for _, d := range b.own {
		removed, narrowed, err := b.Set.Prune(d, fullRun)
		if err != nil {
			return notes, fmt.Errorf("--prune-baseline: %w", err)
		}
		notes = append(notes, fmt.Sprintf("%s removed from %s, %d narrowed", count(removed, "entry", "entries"), d.File, narrowed))
	}
	b.pruned = true
	return notes, nil
}

// StaleCount counts the stale entries of the user's files.
func (b *Baseline) StaleCount(fullRun bool) (n int) {
	for _, d := range b.own {
		n += len(b.Stale(d, fullRun))
	}
	return n
}
