package swarm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/evidence"
	render "github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// A crash that did not return is listed, but heads the summary of a run only if it fails that run. It may have shipped, so CI does not name it.
func TestSightingInTheSummaryOfARun(t *testing.T) {
	const title = "signal 11 in rarely"
	for _, row := range []struct{ failFlaky, public bool }{{}, {failFlaky: true}, {public: true}} {
		t.Setenv(evidence.ShippedVariable, map[bool]string{true: "omit", false: "show"}[row.public])
		g := &triage.Finding{Kind: causekey.TargetCrash, Cause: "target-crash " + title, Title: title, Dir: t.TempDir(), Path: TraceFile}
		g.Rule(outcome.Sighted)
		policy := outcome.Policy{ReferenceKind: refkind.OtherBuild, FailFlaky: row.failFlaky}
		parts, err := Parts("swarm/", &campaign.Summary{Findings: []*triage.Finding{g}, Policy: policy, Totals: campaign.Totals{Episodes: 1}}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		run, err := evidence.Create(evidence.Options{Dir: t.TempDir(), Command: "run"})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := run.AddBug(parts[1].Result, parts[1].Files, parts[1].Input, nil); err != nil {
			t.Fatal(err)
		}
		_, sum, err := run.Finish(func(s *evidence.Summary) { s.Policy, s.ExitCode = policy, policy.Exit(outcome.Sighted) })
		if err != nil {
			t.Fatal(err)
		}
		text, err := render.Markdown(sum)
		for part, want := range map[string]bool{"**CHANGED (TARGET-CRASH)**": row.failFlaky, "### Unclear": !row.failFlaky, title: !row.public, "Inherited": false} {
			if err != nil || strings.Contains(string(text), part) != want {
				t.Errorf("%+v: want %q: %t; %v\n%s", row, part, want, err, text)
			}
		}
	}
}

func TestOpenFindingIsNoCrashOfTheTarget(t *testing.T) {
	for _, setting := range []string{"show", "omit"} {
		t.Setenv(evidence.ShippedVariable, setting)
		g := &triage.Finding{Kind: causekey.TargetCrash, Cause: "target-crash unconfirmed in f", Title: "in f", Dir: t.TempDir(), OutOfTime: true}
		policy := outcome.Policy{ReferenceKind: refkind.OtherBuild}
		parts, err := Findings("swarm/", &campaign.Summary{Findings: []*triage.Finding{g}, Policy: policy}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		run, err := evidence.Create(evidence.Options{Dir: t.TempDir(), Command: "run", Policy: policy})
		if err != nil {
			t.Fatal(err)
		}
		_, addErr := run.AddBug(parts[0].Result, nil, "", nil)
		_, sum, err := run.Finish(func(*evidence.Summary) {})
		if err != nil || addErr != nil {
			t.Fatal(err, addErr)
		}
		text, _ := render.Markdown(sum)
		if !strings.HasPrefix(string(text), "## slotdiff run: 1 unclear case,") || strings.Contains(string(text), "### Inherited") {
			t.Errorf("%s:\n%s", setting, text)
		}
	}
}

func TestUnconfirmedDifferenceShowsTheTargetsAnswer(t *testing.T) {
	g := &triage.Finding{Kind: causekey.Divergence, Cause: "divergence unconfirmed PONG", Dir: t.TempDir()}
	g.Page.Expected, g.Page.Actual = "flags=master", "flags=replica"
	policy := outcome.Policy{ReferenceKind: refkind.OtherBuild}
	parts, err := Findings("packets/", &campaign.Summary{Findings: []*triage.Finding{g}, Policy: policy}, time.Now())
	if err != nil || parts[0].Verdict != verdict.Unknown {
		t.Fatalf("%+v, %v", parts, err)
	}
	run, err := evidence.Create(evidence.Options{Dir: t.TempDir(), Command: "run", Policy: policy})
	if err != nil {
		t.Fatal(err)
	}
	entry, err := run.AddBug(parts[0].Result, nil, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	wantName, gotName, want, got := entry.Phases[0].Bad[0].Sides()
	if shown := fmt.Sprintln(wantName, want, gotName, got); shown != "oracle [flags=master] target [flags=replica]\n" {
		t.Error(shown)
	}
}

func TestConfirmedFindingFailsARun(t *testing.T) {
	g := &triage.Finding{Kind: causekey.TargetCrash, Cause: "target-crash in f", Dir: t.TempDir(), Confirmed: 6, Times: 6}
	parts, err := Findings("swarm/", &campaign.Summary{Findings: []*triage.Finding{g}, Policy: outcome.Policy{ReferenceKind: refkind.OtherBuild}}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if p := parts[0]; p.Verdict != verdict.Fail || p.Steps[0].Outcome != outcome.Different {
		t.Errorf("%+v", p.Result)
	}
}

func TestNoiseIsNoChangeOfARun(t *testing.T) {
	for _, ruling := range []outcome.Outcome{outcome.Varies, outcome.Busy, outcome.Waived, outcome.Outlier, outcome.Rare} {
		g := &triage.Finding{Kind: causekey.Divergence, Cause: "divergence noise PONG", Title: "PONG differs", Dir: t.TempDir()}
		g.Rule(ruling)
		policy := outcome.Policy{ReferenceKind: refkind.OtherBuild}
		parts, err := Findings("packets/", &campaign.Summary{Findings: []*triage.Finding{g}, Policy: policy}, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		run, err := evidence.Create(evidence.Options{Dir: t.TempDir(), Command: "run", Policy: policy})
		if err != nil {
			t.Fatal(err)
		}
		_, addErr := run.AddBug(parts[0].Result, nil, "", nil)
		dir, sum, err := run.Finish(func(s *evidence.Summary) { s.Policy = policy })
		if err != nil || addErr != nil {
			t.Fatal(err, addErr)
		}
		var text strings.Builder
		err = render.New(render.Text, &text, render.Options{}).End(sum, dir)
		if err != nil || strings.Contains(text.String(), "CHANGED") || strings.Contains(text.String(), "in 0 of") {
			t.Errorf("%s: %v\n%s", ruling, err, &text)
		}
	}
}
