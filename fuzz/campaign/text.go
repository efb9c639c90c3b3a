package campaign

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// missingShown is how many missing tokens are printed per class. summary.json has all.
const missingShown = 12

// WriteText prints the summary. It ends with the findings and their replay commands.
func (s *Summary) WriteText(w io.Writer) error {
	s = s.printable()
	var b strings.Builder
	took := time.Duration(s.TookMS) * time.Millisecond
	t, what := &s.Totals, s.Engine
	if what == Combined {
		what = "fuzzing"
	}
	fmt.Fprintf(&b, "\n%s of %s: seed %d, shard %s, %d episodes, %d commands, %d packets, %d windows in %s\n",
		what, s.Target, s.Seed, s.Shard, t.Episodes, t.Commands, t.Packets, t.Windows, took.Round(10*time.Millisecond))
	for _, share := range s.Shares {
		spent := (time.Duration(share.TookMS) * time.Millisecond).Round(time.Second)
		fmt.Fprintf(&b, "  %-9s %s\n", share.Engine, cmp.Or(share.LeftOut, fmt.Sprintf("%d episodes in %s", share.Episodes, spent)))
	}
	if p := s.Partial; p.Commands+p.Packets > 0 {
		fmt.Fprintf(&b, "of these, %d commands and %d packets belong to episodes that were cut off\n", p.Commands, p.Packets)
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
		fmt.Fprintf(&b, "%d episodes were given up because the machine was too busy for the reference as well\n", t.Abandoned)
	}
	if t.Flaky > 0 {
		fmt.Fprintf(&b, "an earlier release has ignored %d differences that did not reproduce\n", t.Flaky)
	}
	writeCounts(&b, "held back", "inputs", t.Held)
	s.writeExcuses(&b)
	t.writeMeasures(&b)
	for _, c := range s.Coverage {
		switch {
		case c.Total == 0:
			fmt.Fprintf(&b, "covered %d %s\n", c.Reached, c.Class)
			continue
		case c.Class == pairsClass:
			fmt.Fprintf(&b, "covered %d of %d pairs of directives' positions (%d %%)\n", c.Reached, c.Total, 100*c.Reached/c.Total)
			continue
		}
		fmt.Fprintf(&b, "covered %d of %d %s", c.Total-len(c.Missing), c.Total, c.Class)
		if n := len(c.Missing); n > 0 {
			fmt.Fprintf(&b, ", not %s", strings.Join(c.Missing[:min(n, missingShown)], " "))
			if n > missingShown {
				fmt.Fprintf(&b, " and %d more", n-missingShown)
			}
		}
		b.WriteByte('\n')
	}
	if s.Kept > 0 {
		fmt.Fprintf(&b, "kept %d cases that reached something new in %s/corpus (reuse them with --corpus)\n", s.Kept, s.Dir)
	}
	if s.Merged > 0 {
		fmt.Fprintf(&b, "merged %d shards: %s\n", s.Merged, s.Dir)
	} else {
		fmt.Fprintf(&b, "evidence: %s (continue with --resume %s)\n", s.Dir, s.Dir)
	}
	fmt.Fprintf(&b, "report: %s\n", filepath.Join(s.Dir, reportFile))
	for _, l := range s.Lacks {
		if l.Known != "" {
			fmt.Fprintf(&b, "left out: the target %s; accepted: %s\n", l.Cause, l.Known)
		} else {
			fmt.Fprintf(&b, "LEFT OUT: the target %s (%s)\n", l.Cause, l.Evidence)
		}
	}
	if s.lacksUnaccepted() {
		b.WriteString("a missing feature fails the campaign until a baseline accepts it: use --baseline FILE --update-baseline\n")
	}
	open := slices.DeleteFunc(slices.Clone(s.Findings), func(g *triage.Group) bool { return verdictOf(g, s.Policy) == verdict.Known })
	s.writeRulings(&b, open[:min(len(open), findingsShown)])
	if s.Outcomes.Steps != nil { // a stored summary may have none
		fmt.Fprintf(&b, "inputs: %s\n", s.Outcomes.Steps)
	}
	if s.Outcomes.Facts != nil {
		fmt.Fprintf(&b, "facts: %s\n", s.Outcomes.Facts)
	}
	switch why := s.incomplete(); {
	case why != "":
		b.WriteString("inconclusive: " + why + "\n")
	case len(open) > 0:
	case s.withholdsWhatFails():
		b.WriteString("a withheld failure keeps the campaign from passing\n")
	case len(t.Accepted)+len(s.Findings)+len(s.Withheld) > 0 || s.lacksUnaccepted():
		b.WriteString("nothing else was found\n")
	default:
		b.WriteString("nothing was found\n")
	}
	for _, g := range open[:min(len(open), findingsShown)] {
		b.WriteByte('\n')
		writeGroup(&b, g)
	}
	if more := len(open) - findingsShown; more > 0 {
		fmt.Fprintf(&b, "\n%d more causes are less severe or not confirmed; the report has them\n", more)
	}
	if advice := s.Outcomes.Advice(s.Policy); advice != "" && !s.Control {
		b.WriteString("\n" + advice + "\n")
	}
	_, err := io.WriteString(w, safetext.Lines(b.String()))
	return err
}

// These limit how many findings are printed, and how many names in a line of counts. summary.json has all.
const (
	findingsShown = 15
	namesShown    = 4
)

// writeExcuses counts the answers that masks, the reference's own variation, its bugs and the baseline have excused.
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
	fmt.Fprintf(b, "excused by masks: %d answers\n", s.Totals.Masked)
	writeCounts(b, "seen to vary on the reference", "answers", varies)
	fmt.Fprintf(b, "excused by bugs of the reference: %s\n", counts("answers", bugs))
	fmt.Fprintf(b, "excused by the baseline: %s\n", counts("answers", accepted))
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
	if parts == nil {
		return "0 " + unit
	}
	return fmt.Sprintf("%d %s (%s)", total(byName), unit, strings.Join(parts, "; "))
}

// maxShown is how many bytes of a title or a cause are printed, and maxName how many in a line of counts. The finding's directory has the
// answers.
const (
	maxShown = 300
	maxName  = 60
)

func writeGroup(b *strings.Builder, g *triage.Group) {
	head := string(g.Kind)
	if o := g.Outcome(); o == outcome.Unconfirmed {
		head = string(o)
	}
	fmt.Fprintf(b, "%s, %d times: %s\n", strings.ToUpper(head), g.Count, safetext.Cut(g.Title, maxShown))
	proof := cmp.Or(g.Rates, fmt.Sprintf("reproduced %d of %d", g.Confirmed, g.Times))
	switch {
	case g.Ruling.IsInherited():
		proof = "inherited: both sides fail in this way"
	case g.Outcome() == outcome.Unasked:
		proof += "; the time ran out before the reference got the same input"
	case g.OutOfTime:
		proof = "not confirmed in time: replay it, or resume the campaign"
	case g.Verdict() == verdict.Unknown && !g.Kind.OfOracle():
		proof += ": the target is unstable, and the reference did not explain it"
	case g.Reference != "":
		proof += "; the reference alone: " + g.Reference
	case g.Survival != "":
		proof += "; the target alone: " + g.Survival
	}
	fmt.Fprintf(b, "  cause   %s [%s]; %s\n", safetext.Cut(g.Cause, maxShown), g.Severity(), proof)
	if g.Replay == "" {
		fmt.Fprintf(b, "  log     %s\n", g.Path)
	} else {
		fmt.Fprintf(b, "  replay  %s\n", g.Replay)
	}
}
