// Package baseline is what a run accepts of the server under test, and what it learns: the lists of known differences that the tool
// brings, and those of the user.
package baseline

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/known"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/checkout"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// Baseline is what a run accepts and what it learns.
type Baseline struct {
	lists   []*known.Differences
	own     []*known.Differences // those of the user
	brought *known.Differences   // of the bundled node
	file    string               // that is written to; empty for none
	*known.Set

	mu    sync.Mutex // guards what follows
	fresh map[string]hit
	where map[string][]string // the cases of what is new
}

// hit is a difference that was new, in the first case by name.
type hit struct{ name, title, place string }

// divergencesFile is the list of what is accepted of the bundled node, whatever the flags say.
const divergencesFile = "fixtures/divergences.txt"

// Load reads the lists that --baseline names: files, or lists that the tool brings. With update, [Baseline.Write] adds to the last.
func Load(names []string, update bool) (*Baseline, error) {
	b := &Baseline{fresh: map[string]hit{}, where: map[string][]string{}}
	brought, err := Brought()
	if err != nil {
		return nil, err
	}
	for _, from := range names {
		text, err := os.ReadFile(from)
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
			return nil, fmt.Errorf("--baseline %s: there is no such file, which --update-baseline would write, and no list of that name; the tool brings %s", from, strings.Join(lists, ", "))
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
			e.Product = bundled.Product
		}
	}
	b.lists = append(b.lists, b.brought)
	return b, nil
}

// Hold makes the set for the server under test.
func (b *Baseline) Hold(id oracle.Identity, mode string) {
	b.Set = known.NewSet(b.lists, id.Product, id.Version, mode, time.Now())
}

// OtherServers says of each list that the tool brings and the user has named that it is about another server than the one under test.
func (b *Baseline) OtherServers(id oracle.Identity) (out []string) {
	for _, d := range b.lists {
		if d != b.brought && !d.Covers(id.Product, id.Version) {
			out = append(out, fmt.Sprintf("--baseline %s is about %s %s, and the server under test is %s", d.Name(), d.Product, d.Version, id.Short()))
		}
	}
	return out
}

// Causes names what a step shows, and why it is known. Where the run writes a baseline, what is new is known from then on.
func (b *Baseline) Causes(c *scenario.Case, res *verdict.Result, step *verdict.Step) (out []verdict.Cause) {
	for _, found := range cause.OfStep(c, res, step) {
		v := verdict.Cause{Key: found.Key(), Kind: string(found.Kind), Title: found.Title, Line: step.Line}
		if found.Kind == cause.Divergence || found.Kind == cause.Invariant {
			v = b.AcceptCause(c, v)
		}
		out = append(out, v)
	}
	return out
}

// AcceptCause returns a cause with the reason why it is accepted in a case, if it is.
func (b *Baseline) AcceptCause(c *scenario.Case, v verdict.Cause) verdict.Cause {
	v.Known, v.Ends = b.Accept(v.Key, c.Name())
	if v.Known == "" && b.file != "" {
		b.note(v, c.Name())
		v.Known = "new, and written to " + b.file
	}
	return v
}

func (b *Baseline) note(v verdict.Cause, name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if old, seen := b.fresh[v.Key]; !seen || name < old.name {
		b.fresh[v.Key] = hit{name, v.Title, placeOf(name, v.Line)}
	}
	if !slices.Contains(b.where[v.Key], name) {
		b.where[v.Key] = append(b.where[v.Key], name)
	}
}

// Confirm plays the first case of each new difference again and forgets what does not come again: a baseline is no place
// for chance.
func (b *Baseline) Confirm(ctx context.Context, list []*scenario.Case, cfg runner.Config, parallel int) (note string) {
	first, names := b.fresh, map[string]bool{}
	for _, h := range first {
		names[h.name] = true
	}
	var again []*scenario.Case
	for _, c := range list {
		if names[c.Name()] {
			again = append(again, c)
			names[c.Name()] = false // the list may have it more than once
		}
	}
	if again == nil || ctx.Err() != nil {
		return ""
	}
	b.fresh, cfg.Again = map[string]hit{}, nil
	runner.RunAll(ctx, again, cfg, parallel, runner.Events{})
	came := b.fresh
	b.fresh = first
	if ctx.Err() != nil {
		return ""
	}
	before := len(first)
	maps.DeleteFunc(first, func(key string, _ hit) bool { return came[key] == hit{} })
	if gone := before - len(first); gone > 0 {
		return fmt.Sprintf("%d differences did not come again when their cases were played once more: they are not written", gone)
	}
	return ""
}

// baselineHead begins a list that is not there yet.
const baselineHead = `# Accepted differences of the server under test, for "slotdiff run --baseline FILE".
# Review each entry marked new: replace its reason with why the difference is right, and change new to ok.
# An entry can expire: ok expires=2027-01-31 | ...
#
# STATUS | CAUSE | REASON

`

// Write adds what is new to the user's file, the most frequent first. Nothing accepts a crash or a hang: the cases that show one are
// offered to be left out.
func (b *Baseline) Write(sum *evidence.Summary) (notes []string, err error) {
	if b.file == "" {
		return nil, nil
	}
	var entries []known.Difference
	for _, e := range sum.Causes {
		if h, ok := b.fresh[e.Cause]; ok {
			for _, name := range b.casesOf(e.Cause) {
				entries = append(entries, known.Difference{Cause: e.Cause, Case: name, Reason: fmt.Sprintf("%s (%s)", h.title, h.place)})
			}
		}
	}
	fresh, faults := len(entries), faulty(sum)
	entries = append(entries, faults...)
	_, missing := os.Stat(b.file)
	if len(entries) > 0 || missing != nil {
		if err := known.Update(b.file, baselineHead, entries, time.Now()); err != nil {
			return nil, fmt.Errorf("--update-baseline: %w", err)
		}
	}
	if fresh > 0 {
		notes = append(notes, fmt.Sprintf("%d new entries in %s: review each, write down why it is right, and change new to ok", fresh, b.file))
	} else {
		notes = append(notes, "nothing is new for "+b.file)
	}
	if n := len(faults); n > 0 {
		cases := "1 case"
		if n > 1 {
			cases = fmt.Sprintf("%d cases", n)
		}
		notes = append(notes, fmt.Sprintf("%s ended in a crash or a hang, which nothing accepts: to leave one out, take away the # before its line in %s", cases, b.file))
	}
	return notes, nil
}

// certain is a cause with an answer that says what it is, "-MOVED" or "+OK"; of others, such as "integer of another value", the
// next one may be a fault.
var certain = regexp.MustCompile(`(: |not )[-+][A-Za-z]`)

// maxCases is up to how many cases an entry that is not certain names; what comes in more is how the server is.
const maxCases = 5

// casesOf are the cases that an entry for a new cause is limited to; "" is every one.
func (b *Baseline) casesOf(cause string) []string {
	cases := b.where[cause]
	if strings.HasPrefix(cause, verdict.Lacks+" ") || certain.MatchString(cause) || len(cases) > maxCases {
		return []string{""}
	}
	slices.Sort(cases)
	return cases
}

// faulty offers to leave out the cases in which the target crashed or hung.
func faulty(sum *evidence.Summary) (out []known.Difference) {
	titles, seen := map[string]string{}, map[string]bool{}
	for i := range sum.Causes {
		if e := &sum.Causes[i]; e.Rank() == evidence.Grave {
			titles[e.Cause] = e.Title
		}
	}
	for i := range sum.Cases {
		c := &sum.Cases[i]
		for _, key := range c.Causes {
			if title := titles[key]; title != "" && !seen[c.Case] { // a case may be played in two modes
				out = append(out, known.Difference{Skips: true, Offered: true, Case: c.Case, Reason: title})
				seen[c.Case] = true
			}
		}
	}
	return out
}

// maxStale is how many stale entries a run names.
const maxStale = 10

// Notes tell of entries that accept nothing, and of those that nobody has read.
func (b *Baseline) Notes(whole bool) (out []string) {
	for _, d := range b.own {
		stale := b.Stale(d, whole)
		if more := len(stale) - maxStale; more > 0 {
			stale = append(stale[:maxStale], fmt.Sprintf("%s: and %d more such entries", d.File, more))
		}
		out = append(out, stale...)
		if n := d.Unreviewed(); n > 0 && b.file == "" {
			out = append(out, fmt.Sprintf("%s: %d entries are new: nobody has written down why they are right", d.File, n))
		}
	}
	return out
}

// StaleOfNode says which entries of the list for the bundled node accept nothing any more. whole: every case was played.
func (b *Baseline) StaleOfNode(whole bool) []string { return b.Stale(b.brought, whole) }

// placeOf names a line of a case, by its file where the user has one.
func placeOf(name string, line int) string {
	file, _ := scenario.SplitMix(name)
	c := evidence.CaseEntry{Case: name, BuiltIn: !checkout.Here() && !scenario.IsFile(file)}
	return c.Place(line, "")
}
