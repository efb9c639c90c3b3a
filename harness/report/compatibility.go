package report

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/scorecard"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// These are the files of the compatibility table.
const (
	tableFile = "compatibility.md"
	badgeFile = "compatibility.json"
)

// compatibility is the table as every format shows it.
type compatibility struct {
	Target, Reference string
	Groups            []scorecard.Group
	All               scorecard.Group
	// Scope has sentences on what the table is made from.
	Scope []string
	// caveats is the short form of Scope, which the headline and the badge add to the score.
	caveats []string
}

// compatibilityOf returns nil for a run that has no answers to count.
func compatibilityOf(s *evidence.Summary) *compatibility {
	answers := maps.Clone(s.Progress.Kept)
	for i := range s.Cases {
		answers.Merge(s.Cases[i].Answers)
	}
	if answers.Sum().Total() == 0 || s.Command != "run" {
		return nil
	}
	c := new(compatibility)
	c.Groups, c.All = scorecard.Table(answers)
	c.Target, c.Reference = sides(s)
	c.Target = strings.TrimSuffix(c.Target, asTarget)
	add := func(applies bool, format string, args ...any) {
		if applies {
			c.Scope = append(c.Scope, fmt.Sprintf(format, args...))
		}
	}
	lacks := missingFeatures(s)
	add(!s.Live, "The reference's answers are recorded ones.")
	add(true, "The run had %s, of which %d could not be compared.", plural.Of(len(s.Cases)+len(s.NotRun), "case"), casesByWord(s)[outcome.WordNotCompared])
	add(s.Unselected > 0, "It is a selection, which leaves out %s.", plural.Of(s.Unselected, "built-in case"))
	add(s.Progress.KeptCases > 0, "The results of %s come from earlier runs, and so perhaps from earlier builds.", plural.Of(s.Progress.KeptCases, "other case"))
	add(lacks != nil, "Missing features: %s.", strings.Join(lacks, ", "))
	add(c.All.Unreached > 0, "A missing feature or an earlier difference kept the target from giving %s; that counts against it.", plural.Of(c.All.Unreached, "answer"))
	add(true, "A difference counts even if a baseline accepts it.")
	add(c.All.Skipped > 0, "So do the %d answers in the cases that the baseline skips.", c.All.Skipped)
	c.caveats = caveatsOf(s, lacks)
	return c
}

// caveatsOf returns short warnings, such as "selected cases", if a compatibility score does not come from running all cases on one build. A missing
// feature counts even if its cases have no answers to score, like the cases about the bus.
func caveatsOf(s *evidence.Summary, lacks []string) (caveats []string) {
	if s.Unselected > 0 || s.Interrupted {
		caveats = append(caveats, "selected cases")
	}
	if n := countUnscored(s); n > 0 {
		caveats = append(caveats, plural.Of(n, "case")+" left out")
	}
	if s.Progress.KeptCases > 0 {
		caveats = append(caveats, "partly from earlier runs")
	}
	if lacks != nil {
		caveats = append(caveats, plural.Of(len(lacks), "feature")+" missing")
	}
	return caveats
}

// countUnscored counts the cases whose answers count neither for the target nor against it: the reference has failed in them or has no answer, or they
// cannot run on this machine.
func countUnscored(s *evidence.Summary) (n int) {
	for i := range s.Cases {
		c := &s.Cases[i]
		countsAgainst := c.NotRun || c.Outcomes.Has(outcome.Skipped)
		isCompared := c.Ruling == "" && (c.Verdict == verdict.Pass || c.Verdict == verdict.Known || c.Verdict == verdict.Fail)
		if !countsAgainst && !isCompared {
			n++
		}
	}
	return n
}

// qualified adds the caveats to a score.
func (c *compatibility) qualified(score string) string {
	if c.caveats == nil {
		return score
	}
	return score + " (" + strings.Join(c.caveats, ", ") + ")"
}

func missingFeatures(s *evidence.Summary) (names []string) {
	keys := slices.Clone(s.Progress.KeptLacks)
	for _, e := range s.Causes {
		keys = append(keys, e.Cause)
	}
	for _, key := range keys {
		if k := causekey.Parse(key); k.Kind == verdict.Lacks {
			names = append(names, k.Lacked())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Compatibility returns the table, or nil.
func (p *pageData) Compatibility() *compatibility { return compatibilityOf(p.Summary) }

// Headline states the score.
func (c *compatibility) Headline() string {
	return c.qualified(fmt.Sprintf("%d of %d answers (%s) equal those of %s", c.All.Same, c.All.Total(), c.All.Percent(), c.Reference))
}

// Statuses lists the columns that count commands.
func (*compatibility) Statuses() []scorecard.Status {
	return []scorecard.Status{scorecard.Same, scorecard.Differs, scorecard.Missing, scorecard.Untested}
}

// Where says in which situation or case an example was seen.
func (*compatibility) Where(e outcome.Example) string {
	return cmp.Or(situation(verdict.Cell{Call: e.Request, Situation: e.Situation}), e.Case)
}

// compatibilityText is the score as a line for the terminal. One case has no score worth a line.
func compatibilityText(s *evidence.Summary) string {
	c := compatibilityOf(s)
	if c == nil || len(s.Cases)+s.Progress.KeptCases == 1 {
		return ""
	}
	line := "compatibility: " + safetext.EscapeAll(c.Headline())
	if gain := c.All.Same - s.Progress.SameBefore; s.Progress.Cases > 0 && gain != 0 {
		line += fmt.Sprintf(", %+d since the last run", gain)
	}
	if c.All.Unreached > 0 {
		line += fmt.Sprintf("\n  the target did not get to %s, after a missing feature or an earlier difference", plural.Of(c.All.Unreached, "answer"))
	}
	return line + "\n"
}

// Compatibility returns the table as Markdown, and its score for a badge. Neither has a time or a path of the run, so they can be committed.
func Compatibility(s *evidence.Summary) []evidence.File {
	c := compatibilityOf(s)
	if c == nil {
		return nil
	}
	return []evidence.File{{Name: tableFile, Data: c.markdown()}, {Name: badgeFile, Data: c.badge()}}
}

// badge has the form that an endpoint badge of shields.io reads.
func (c *compatibility) badge() []byte {
	message := c.qualified(fmt.Sprintf("%s of %d answers", c.All.Percent(), c.All.Total()))
	text, _ := json.MarshalIndent(map[string]any{ // strings and numbers cannot fail
		"schemaVersion": 1, "label": "same as " + c.Reference, "message": message, "color": "blue",
	}, "", "  ")
	return append(text, '\n')
}

func (c *compatibility) markdown() []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "# Compatibility of %s\n\n**%s**, as measured by slotdiff.\n\n%s\n\n", prose(c.Target), prose(c.Headline()), prose(strings.Join(c.Scope, " ")))
	b.WriteString("| group | same answers | share | commands: same | differs | missing | untested |\n|---|--:|--:|--:|--:|--:|--:|\n")
	for _, g := range append([]scorecard.Group{c.All}, c.Groups...) {
		fmt.Fprintf(&b, "| %s | %d of %d | %s |", g.Name, g.Same, g.Total(), g.Percent())
		for _, status := range c.Statuses() {
			fmt.Fprintf(&b, " %d |", len(g.With(status)))
		}
		b.WriteString("\n")
	}
	for _, g := range c.Groups {
		c.writeGroup(&b, g)
	}
	return b.Bytes()
}

func (c *compatibility) writeGroup(b *bytes.Buffer, g scorecard.Group) {
	cell := func(text string) string { return strings.ReplaceAll(code(text), "|", `\|`) }
	fmt.Fprintf(b, "\n## %s\n", g.Name)
	head := "\n| command | status | same answers | example |\n|---|---|--:|---|\n"
	for _, r := range g.Rows {
		if r.Status() == scorecard.Untested {
			continue
		}
		example := ""
		if e := r.Example; r.Status() == scorecard.Differs {
			example = fmt.Sprintf("%s gives %s, not %s (%s)", cell(e.Request), cell(e.Got), cell(e.Want), prose(c.Where(e)))
		}
		fmt.Fprintf(b, "%s| %s | %s | %d of %d | %s |\n", head, prose(r.Name), r.Status(), r.Same, r.Total(), example)
		head = ""
	}
	if names := g.With(scorecard.Untested); names != nil {
		fmt.Fprintf(b, "\nUntested: %s.\n", prose(strings.Join(names, ", ")))
	}
}
