package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file collects what package report says of a campaign besides its findings.

func (s *Summary) took() time.Duration { return time.Duration(s.TookMS) * time.Millisecond }

func (s *Summary) overview() *overview.Campaign {
	o := &overview.Campaign{Control: s.Control, Incomplete: s.incomplete(), Details: s.details()}
	if s.Bugs != nil && s.Bugs.Index != "" {
		o.Index, o.IndexLink = s.Bugs.Index, linkFrom(s.Dir, s.Bugs.Index)
	}
	if len(s.Withheld) > 0 {
		o.Withheld = fmt.Sprintf("inputs with %s: %s; %s=show lists them", outcome.MayHaveShipped, s.Withheld.ByWord(), evidence.ShippedVariable)
	} else if s.Merged == 0 && s.Interrupted {
		o.Resume = s.Dir
	}
	for _, share := range s.Shares {
		spent := (time.Duration(share.TookMS) * time.Millisecond).Round(time.Second)
		work := fmt.Sprintf("%s in %s", plural.Of(share.Episodes, "episode"), spent)
		if share.Episodes == 0 { // it may still have sent inputs
			work = fmt.Sprintf("no complete episode in %s", spent)
		}
		o.Fuzzers = append(o.Fuzzers, overview.Fuzzer{Name: share.Engine, Work: cmp.Or(share.LeftOut, work)})
	}
	for _, c := range s.Coverage {
		met := c.Reached
		if c.Total > 0 { // an engine may reach more than it lists
			met = min(met, c.Total-len(c.Missing))
		}
		o.Coverage = append(o.Coverage, overview.Coverage{Kind: c.Class, Met: met, Total: c.Total, Missing: c.Missing})
	}
	return o
}

// linkFrom returns the URL of a file for a page in dir.
func linkFrom(dir, file string) string {
	if relative, err := filepath.Rel(evidence.Absolute(dir), evidence.Absolute(file)); err == nil {
		file = relative
	}
	return (&url.URL{Path: filepath.ToSlash(file)}).String()
}

// leftOut returns a line for each thing that the campaign has skipped without failing for it.
func (s *Summary) leftOut() (lines []string) {
	if n := s.Totals.Facts[outcome.Skipped]; n > 0 {
		lines = append(lines, fmt.Sprintf("differences in commands that --only does not name: %d", n))
	}
	if s.Bugs != nil && s.Bugs.Undecided > 0 {
		lines = append(lines, fmt.Sprintf("bugs that were not replayed to a result: %d; they need more nights, more time or another fuzzer", s.Bugs.Undecided))
	}
	if n := s.Outcomes.Steps.Waiting(); n > 0 && s.Bugs.UnclearDir() != "" {
		lines = append(lines, fmt.Sprintf("failures that were not confirmed: %d; they wait in %s, and the next campaign tries them first", n, s.Bugs.UnclearDir()))
	}
	for _, g := range s.Findings {
		if g.Outcome() == outcome.Undecided {
			lines = append(lines, fmt.Sprintf("episodes in which the target stalls in virtual time only: %d; %s has an input", g.Count, g.Dir))
		}
	}
	if s.Bugs != nil && s.Bugs.Unreadable > 0 {
		lines = append(lines, fmt.Sprintf("files of bugs that cannot be read: %d; %s lists them", s.Bugs.Unreadable, s.Bugs.Index))
		lines = append(lines, s.Bugs.Problems...)
	}
	if s.Unexamined > 0 {
		lines = append(lines, s.DescribeUnexamined())
	}
	if len(s.Avoided) > 0 {
		lines = append(lines, s.DescribeAvoided())
	}
	lines = append(lines, s.Untested...)
	for _, l := range s.Lacks {
		if l.Known != "" {
			lines = append(lines, fmt.Sprintf("the target %s; accepted: %s", l.Cause, l.Known))
		}
	}
	if n := total(s.Totals.Held); n > 0 {
		lines = append(lines, fmt.Sprintf("inputs that are unsafe, undefined, or have failed before: %d", n))
	}
	return lines
}

// DescribeUnexamined returns [Summary].Unexamined as a phrase.
func (s *Summary) DescribeUnexamined() string {
	return fmt.Sprintf("the other differences in %s: the builds are far apart, so only the first changes are listed", plural.Of(s.Unexamined, "episode"))
}

// DescribeAvoided returns [Summary].Avoided as a phrase.
func (s *Summary) DescribeAvoided() string { return avoid.Describe(s.Avoided) }

// details returns the counts that only -v shows.
func (s *Summary) details() []string {
	var b strings.Builder
	t, took := &s.Totals, s.took()
	fmt.Fprintf(&b, "seed %d, shard %s, %d episodes, %d commands, %d packets\n", s.Seed, s.Shard, t.Episodes, t.Commands, t.Packets)
	if p := s.Partial; p.Commands+p.Packets > 0 {
		fmt.Fprintf(&b, "of these, %d commands and %d packets belong to episodes that were cut off\n", p.Commands, p.Packets)
	}
	if t.SearchMS > 0 && s.TookMS > 0 {
		shards := int64(max(1, s.Merged)) // they run at once
		fmt.Fprintf(&b, "%d%% of the time was search\n", min(100, 100*t.SearchMS/(shards*s.TookMS)))
	}
	if t.Cases > 0 && took > 0 {
		fmt.Fprintf(&b, "ran %d mutated cases, %.0f a minute\n", t.Cases, float64(t.Cases)/took.Minutes())
	}
	if t.Restarts > 0 {
		fmt.Fprintf(&b, "%d servers were restarted\n", t.Restarts)
	}
	if t.Cut > 0 {
		fmt.Fprintf(&b, "%d streams ended early: both sides deviated from the fuzzer's model in the same way\n", t.Cut)
	}
	if t.Abandoned > 0 {
		fmt.Fprintf(&b, "gave up %s because the machine was too busy for the reference as well\n", plural.Of(t.Abandoned, "episode"))
	}
	if t.Flaky > 0 {
		fmt.Fprintf(&b, "an earlier release has ignored %d differences that did not reproduce\n", t.Flaky)
	}
	writeCounts(&b, "held back", "inputs", t.Held)
	s.writeExcuses(&b)
	t.writeMeasures(&b)
	if s.Kept > 0 {
		fmt.Fprintf(&b, "kept %d cases that reached something new in %s/corpus (reuse them with --corpus)\n", s.Kept, s.Dir)
	}
	if s.Merged > 0 {
		fmt.Fprintf(&b, "merged %d shards: %s\n", s.Merged, s.Dir)
	} else {
		fmt.Fprintf(&b, "evidence: %s (continue with --resume %s)\n", s.Dir, s.Dir)
	}
	return strings.Split(strings.TrimSpace(b.String()), "\n")
}

// A line of counts has namesShown names, of at most maxName bytes. summary.json has all.
const (
	namesShown = 4
	maxName    = 60
)

// writeExcuses counts the answers that masks, the reference's own variation, its bugs and the baseline have excused. A count of zero gets no line.
func (s *Summary) writeExcuses(b *strings.Builder) {
	varies, bugs, accepted := map[string]uint64{}, map[string]uint64{}, map[string]uint64{}
	maps.Copy(bugs, s.Totals.Bugs)
	maps.Copy(accepted, s.Totals.Accepted)
	for _, g := range s.Findings {
		switch n := uint64(g.Count); {
		case g.Bug != "" && g.Known != "":
			bugs[g.Bug] += n
		case g.Known != "":
			accepted[g.Cause] += n
		case g.Noise > 0:
			varies[g.Cause] += n
		}
	}
	if s.Totals.Masked > 0 {
		fmt.Fprintf(b, "excused by masks: %d answers\n", s.Totals.Masked)
	}
	writeCounts(b, "seen to vary on the reference", "answers", varies)
	writeCounts(b, "excused by bugs of the reference", "answers", bugs)
	writeCounts(b, "excused by the baseline", "answers", accepted)
}

func writeCounts(b *strings.Builder, what, unit string, byName map[string]uint64) {
	if len(byName) > 0 {
		fmt.Fprintf(b, "%s: %s\n", what, counts(unit, byName))
	}
}

// counts returns a total with its most frequent parts.
func counts(unit string, byName map[string]uint64) string {
	var parts []string
	most := func(x, y string) int { return cmp.Or(cmp.Compare(byName[y], byName[x]), cmp.Compare(x, y)) }
	for i, name := range slices.SortedFunc(maps.Keys(byName), most) {
		if i < namesShown {
			parts = append(parts, fmt.Sprintf("%d %s", byName[name], safetext.Cut(name, maxName)))
		} else if i == namesShown {
			parts = append(parts, fmt.Sprintf("%d more kinds", len(byName)-i))
		}
	}
	return fmt.Sprintf("%d %s (%s)", total(byName), unit, strings.Join(parts, "; "))
}
