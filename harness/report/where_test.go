package report

import (
	"slices"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// located returns a finding that fails after some steps, and whose best location is a function.
func located(title, function string, basis evidence.Basis, steps int) finding {
	first := &evidence.CaseEntry{Case: title, Phases: []evidence.Phase{{Passed: make([]evidence.Brief, steps)}}}
	of := &evidence.CauseEntry{Where: []evidence.Location{{Function: function, File: "x.c", Line: steps, Basis: basis}}}
	return finding{class: verdict.Fail, title: title, count: 1, first: first, hits: evidence.Hits{{Of: of, In: first}}}
}

func TestFindingsOfOneChangedFunctionStandTogether(t *testing.T) {
	list := groupBySuspect([]finding{
		located("long", "f", evidence.FromChange, 9),
		located("source-long", "g", evidence.FromSource, 9),
		located("other", "h", evidence.FromChange, 1),
		located("short", "f", evidence.FromChange, 2),
		located("source-short", "g", evidence.FromSource, 1),
	})
	var b strings.Builder
	writeTable(&b, new(evidence.Summary), list, Options{})
	var got []string
	for _, line := range strings.Split(strings.TrimSpace(b.String()), "\n")[1:] {
		words := strings.Fields(ansi.Strip(line))
		got = append(got, words[len(words)-1])
	}
	if want := strings.Fields("f short long in source-long h other in source-short first:"); !slices.Equal(got, want) {
		t.Errorf("the lines end with %q, want %q:\n%s", got, want, &b)
	}
}

func TestCrashLeadsItsGroup(t *testing.T) {
	crash := located("crash", "f", evidence.FromChange, 9)
	crash.fatal = true
	if list := groupBySuspect([]finding{crash, located("short", "f", evidence.FromChange, 1)}); len(list) != 2 || !list[0].fatal {
		t.Errorf("the crash does not lead: %+v", list)
	}
}

func TestTerminalShowsTheEndOfAFinding(t *testing.T) {
	setUp, packet := strings.Repeat("a> SET set-up 1\n+OK\n", 10), "p send PING\n"+strings.Repeat("    gossip id=$b.id\n", 10)+"    ext guilty\n"
	for _, row := range []struct {
		page bugpage.Page
		want []string
	}{
		{bugpage.Page{Steps: setUp + "a> INCR guilty", Expected: "INCR: :1", Actual: "INCR: :2"}, []string{"INCR guilty", "want    INCR: :1", "got     INCR: :2"}},
		{bugpage.Page{Steps: setUp + packet + strings.Repeat("p recv PONG\n", 10), Diff: "-epoch=1\n+epoch=2"}, []string{"p send PING", "ext guilty", "+epoch=2"}},
		{bugpage.Page{Steps: setUp, Trigger: packet}, []string{"ext guilty"}},
	} {
		f := finding{class: verdict.Fail, ofCampaign: true, first: &evidence.CaseEntry{Bug: &row.page}}
		contains(t, f.full(), append(row.want, "earlier lines are in report.html")...)
	}
}
