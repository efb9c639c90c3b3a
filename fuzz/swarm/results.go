package swarm

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Part is what a campaign adds to a run of cases: its checks with the traces of their noise, or one finding with its files.
type Part struct {
	*verdict.Result
	// Files is by name, and Input names the one to replay. Without one, the whole run is repeated.
	Files map[string][]byte
	Input string
	// Page is nil for the checks.
	Page *bugpage.Page
}

// Parts converts a campaign to run results whose names begin with prefix. Its checks count as facts.
func Parts(prefix string, sum *campaign.Summary, began time.Time) ([]Part, error) {
	checks := resultOf(prefix+"episodes", sum, began)
	checks.End, checks.Duration = outcome.Equal, time.Since(began)
	checks.Facts.Merge(sum.Totals.Facts)
	checks.Facts.Merge(sum.Totals.Ruled)
	checks.Facts.Add(outcome.Held, int(sum.Totals.Held[avoid.HeldAs]))
	if sum.Totals.Episodes == 0 && len(sum.Findings) == 0 {
		checks.Unreached, checks.Cause = outcome.Stopped, "no episode was completed; give it more time"
	}
	triage.Conclude(checks, sum.Policy)
	noise, readErr := answers.ReadDropped(sum.Dir)
	findings, err := Findings(prefix, sum, began)
	return append([]Part{{Result: checks, Files: noise}}, findings...), cmp.Or(readErr, err)
}

// Findings converts a campaign's findings to run results whose names begin with prefix.
func Findings(prefix string, sum *campaign.Summary, began time.Time) (parts []Part, _ error) {
	for _, g := range sum.Findings {
		p := Part{resultOf(prefix+filepath.Base(g.Dir), sum, began), map[string][]byte{}, filepath.Base(g.Path), g.Page.OrNil()}
		entries, err := os.ReadDir(g.Dir)
		for _, e := range entries {
			if name := e.Name(); err == nil && isKept(name) {
				p.Files[name], err = os.ReadFile(filepath.Join(g.Dir, name))
			}
		}
		if err != nil {
			return nil, err
		}
		if p.describe(g, sum.Policy); g.Replay == "" {
			p.Input = ""
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// isKept reports whether a file of a finding goes into the run directory. The unreduced trace may have other failures that have shipped.
func isKept(name string) bool {
	return name != "finding.json" && !(strings.HasPrefix(name, "original.") && evidence.OmitsShipped())
}

func resultOf(name string, sum *campaign.Summary, began time.Time) *verdict.Result {
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(name+sum.Stream)))
	return &verdict.Result{
		Case: name, Scenario: contract.NoScenario, Mode: verdict.Strict, Seed: sum.Seed, Started: began, InputDigest: digest, OutputDigest: digest,
	}
}

// describe gives the result one step, which has the trace and its violation, unless the breakpoints have caused that.
func (p *Part) describe(g *triage.Finding, policy outcome.Policy) {
	o := g.Outcome()
	if o == outcome.Breakpoints { // the target has no such failure
		p.Unreached, p.Cause = o, o.Rule().Reason
		triage.Conclude(p.Result, policy)
		return
	}
	kind := cmp.Or(map[cause.Kind]verdict.FaultKind{causekey.TargetCrash: verdict.FaultCrash, causekey.TargetHang: verdict.FaultHang}[g.Kind], verdict.FaultInvariant)
	step := verdict.Step{
		Line: 1, Text: "the input of the harness itself", Outcome: o,
		Oracle: new(verdict.Answer), Target: &verdict.Answer{Fault: &verdict.Fault{Kind: kind, Node: "cluster", Detail: g.Title}},
	}
	if g.Kind == causekey.Divergence && g.Page.Expected != "" {
		step.Want = []string{g.Page.Expected}
		step.Oracle, step.Target = &verdict.Answer{Lines: step.Want}, &verdict.Answer{Lines: []string{g.Page.Actual}}
	}
	switch t, err := trace.Parse(TraceFile, string(p.Files[TraceFile])); {
	case g.Replay == "":
	case err != nil:
		step.Text = "the steps in " + p.Input
	case len(t.Steps) > 2*subject.FewSteps:
		step.Text = fmt.Sprintf("the %d steps in %s", len(t.Steps), TraceFile)
	default:
		_, text, _ := strings.Cut(string(t.Text()), "\n")
		step.Text = strings.TrimSpace(strings.Replace(text, "\n\n", "\n", 1))
	}
	c := verdict.Cause{Key: cause.Stable(g.Cause), Kind: string(g.Kind), Title: g.Title, Line: step.Line, Known: verdict.Acceptance(g.Known), Rates: g.Rates}
	if o != outcome.Different && o != outcome.Accepted {
		c.Outcome = o
	}
	if o == outcome.Sighted { // the step stands for the first sighting, and a merge adds up all of them
		p.Facts.Add(o, max(0, g.Count-1))
	}
	if !g.Public() {
		p.Private = []int{step.Line}
	}
	p.Steps, p.Causes, p.Planned, p.Cause, p.Reason = []verdict.Step{step}, []verdict.Cause{c}, 1, g.Title, contract.ReasonGeneral
	triage.Conclude(p.Result, policy)
}
