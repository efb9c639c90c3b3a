package report

import (
	"path"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// caseView is a case as the page shows it.
type caseView struct {
	*evidence.CaseEntry
	Word     outcome.Word
	Anchor   anchor
	Name     string // without its directory
	Took     string
	Topic    string // the title of its scenario, if it has one
	Why      string // the cause, if no diff shows it
	Shows    []*causeView
	Sequence sequence
	Steps    []stepView
	Open     bool
}

// stepView is a step that did not pass.
type stepView struct {
	Verdict verdict.Verdict
	Line    int
	Place   string
	Text    string
	Legend  string // how to read the answers, if they are not plain replies
	Delta   delta
	// References is what each real server answers, under --oracle recorded:any.
	References []fact
}

func newCase(c *evidence.CaseEntry, ids anchors, who map[string]string) *caseView {
	parts := []string{c.Case}
	if c.Mode != "strict" {
		parts = append(parts, c.Mode)
	}
	v := &caseView{CaseEntry: c, Word: wordOf(c), Anchor: ids.add(parts...), Name: c.Case, Took: took(c.DurationMS)}
	if sc, ok := contract.ScenarioByID(c.Scenario); ok {
		v.Topic = sc.Title
	}
	if _, step := c.FirstBad(); step == nil || c.Verdict == verdict.Known {
		v.Why = safetext.Escape(c.Cause)
	}
	if _, name, ok := strings.Cut(c.Case, "/"); ok {
		v.Name = name
	}
	for i := range c.Phases {
		ph := &c.Phases[i]
		for j := range ph.Bad {
			b := &ph.Bad[j]
			d := newDelta(b, who)
			d.WantName = profile.WantLabel(c.Profile, d.WantName)
			v.Steps = append(v.Steps, stepView{b.Verdict, b.Line, c.Place(b.Line, ph.Title), safetext.Escape(b.Text), cellLegend(b), d, references(b)})
		}
	}
	v.Sequence = newSequence(c)
	return v
}

func references(step *evidence.StepEntry) (out []fact) {
	for _, o := range step.References {
		out = append(out, fact{strings.Join(o.Servers, ", "), safetext.Escape(strings.Join(o.Lines, "\n"))})
	}
	return out
}

// artifact is a file of the run directory.
type artifact struct{ Name, Path string }

// Files returns the case's artifacts.
func (c *caseView) Files() []artifact {
	out := make([]artifact, len(c.Artifacts))
	for i, p := range c.Artifacts {
		out[i] = artifact{path.Base(p), p}
	}
	return out
}

func took(ms int64) string { return duration(time.Duration(ms) * time.Millisecond) }

// Search returns the text that the search field matches against.
func (c *caseView) Search() string {
	return strings.ToLower(strings.Join([]string{
		c.Case, c.Scenario, c.Contract, c.Mode, string(c.Word), c.Reason, c.About, c.Topic,
		strings.Join(c.Causes, " "),
	}, " "))
}
