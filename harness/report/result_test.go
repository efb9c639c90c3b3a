package report

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/evidence/overview"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func endOf(t *testing.T, s *evidence.Summary, opts Options) string {
	t.Helper()
	var b strings.Builder
	opts.Env = []string{}
	if err := New(Text, &b, opts).End(s, "dir"); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestOnlyVerboseNamesOutcomes(t *testing.T) {
	s := sample()
	for _, r := range outcome.All() {
		s.Outcomes.Steps.Add(r.Outcome, 1)
	}
	jargon := regexp.MustCompile(`\b(rare|sighted|transient|outlier|late|unconfirmed|waived|held-back|reference-lacks|FAIL|UNKNOWN|ORACLE-FAULT|KNOWN)\b`)
	for name, text := range map[string]string{"the terminal": endOf(t, s, Options{}), "summary.md": string(must(Markdown(s))), "report.html": pageOf(s)} {
		if found := jargon.FindAllString(text, -1); found != nil {
			t.Errorf("%s says %q", name, found)
		}
	}
	detailed := endOf(t, s, Options{Verbose: true})
	for _, r := range outcome.All() {
		if r.Outcome != outcome.Different {
			contains(t, detailed, string(r.Outcome))
		}
	}
}

// greenNight is a campaign that passes, with much to say.
func greenNight() *evidence.Summary {
	s := &evidence.Summary{Command: "fuzz all", Live: true, Witness: "old", Outcomes: outcome.Counts{Steps: outcome.Tally{outcome.Equal: 9}}}
	s.Campaign = &overview.Campaign{
		Fuzzers: make([]overview.Fuzzer, 6), Details: []string{"the reference crashed in secret"},
		Coverage: []overview.Coverage{{Kind: "pair", Met: 3, Total: 4, Missing: []string{"pair:a+b"}}},
	}
	for i := range 30 {
		s.LeftOut = append(s.LeftOut, fmt.Sprint("check ", i))
		s.Bugs.Others = append(s.Bugs.Others, &bugpage.Page{Status: "open", Title: "secret"})
	}
	return s
}

func TestGreenResultFitsAScreen(t *testing.T) {
	const screen = 24
	s := greenNight()
	text := endOf(t, s, Options{})
	if strings.Count(text, "\n") > screen || strings.Contains(text, "pair") || !strings.HasSuffix(text, "\nreport: dir/report.html\n") {
		t.Error(text)
	}
	contains(t, text, "result: passed", "9 inputs: 9 same", "left out: 26 more", "and 27 more")
	for _, complete := range []string{endOf(t, s, Options{Verbose: true}), string(must(Markdown(s))), pageOf(s)} {
		contains(t, complete, "pairs of a state and an input", "3 of 4 (75 %)", "check 29")
	}
}

func TestDetailsOfACampaignAreNotPublic(t *testing.T) {
	s := greenNight()
	s.Bugs.Others = nil
	for _, hides := range []bool{false, true} {
		if text := endOf(t, s, Options{Verbose: true, HideShipped: hides}); strings.Contains(text, "secret") == hides {
			t.Error(text)
		}
	}
}

func TestUnfinishedResultSaysHowToGoOn(t *testing.T) {
	night := greenNight()
	night.Campaign.Incomplete, night.Campaign.Resume = "it was interrupted", "dir"
	for want, s := range map[string]*evidence.Summary{
		"--resume dir":  night,
		"--rest-of dir": {Command: "run", Interrupted: true, Stopped: "--max-time 1s", NotRun: []string{"a"}},
		"merge again":   {Command: "run", Interrupted: true, Stopped: "missing shards: 2/2"},
	} {
		s.ExitCode = outcome.ExitNothing
		contains(t, endOf(t, s, Options{}), "result: incomplete: ", want+"\n")
	}
}

func TestInconclusiveCampaignWithoutFindingsSaysWhy(t *testing.T) {
	night := greenNight()
	night.ExitCode = outcome.ExitInconclusive
	night.Outcomes.Steps.Add(outcome.Unconfirmed, 1)
	contains(t, endOf(t, night, Options{}), "result: inconclusive: too many differences did not repeat", "--times 20")
}

func TestAControlFixesNothing(t *testing.T) {
	c := evidence.CaseEntry{Case: "a", Verdict: verdict.OracleFault, Ruling: outcome.Fixed, Cause: "a step has timed out"}
	c.Outcomes.Steps = outcome.Tally{outcome.Fixed: 1}
	s := &evidence.Summary{Command: "control", Live: true, ExitCode: outcome.ExitInconclusive, Cases: []evidence.CaseEntry{c}}
	text := endOf(t, s, Options{Live: true})
	contains(t, text, "1 case: 1 unclear", "next: replay what is unclear")
	if strings.Contains(strings.ToLower(text), "fixed") || strings.Contains(text, "only the reference") {
		t.Error(text)
	}
	s.Command = "run"
	contains(t, endOf(t, s, Options{Live: true}), "1 case: 1 fixed")
}

func TestAnInheritedBugIsNotCalledAChange(t *testing.T) {
	s, c := greenNight(), evidence.CaseEntry{Case: "a", Verdict: verdict.Fail, Ruling: outcome.InheritedUnsafe, Cause: "a reply is missing"}
	s.ExitCode, s.Cases = outcome.ExitDifferent, []evidence.CaseEntry{c}
	contains(t, endOf(t, s, Options{}), "INHERITED", "result: failed: the target has a bug that the reference has too", "\n1 inherited bug\n")
}
