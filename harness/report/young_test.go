package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

func TestFirstScreenOfAYoungServer(t *testing.T) {
	const everySlot = "*1\n  *3\n    :0\n    :16383\n    *3\n      \"h\"\n      :$a.port\n      \"$a.id\""
	s := new(evidence.Summary)
	add := func(cases int, notRun bool, name, step, want, got string) {
		k := causekey.Parse("divergence " + name)
		for range cases {
			bad := evidence.StepEntry{Line: 1, Text: step, Want: strings.Split(want, "\n"), Target: &evidence.AnswerEntry{Lines: strings.Split(got, "\n")}}
			s.Cases = append(s.Cases, evidence.CaseEntry{
				Case: fmt.Sprint("x/", len(s.Cases)), Verdict: verdict.Fail, NotRun: notRun, Causes: []string{k.String()},
				Differences: []verdict.Cause{{Key: k.String(), Title: name, Line: 1, Subject: k.Subject, Want: firstLine(want), Got: firstLine(got)}},
				Phases:      []evidence.Phase{{Bad: []evidence.StepEntry{bad}}},
			})
			s.Causes = evidence.MergeCauses(s.Causes, []evidence.CauseEntry{{Cause: k.String(), Kind: k.Kind, Count: 1, Line: 1}})
		}
	}
	add(9, false, "GET: nil, not -MOVED", "a GET k", "-MOVED 1 $p.addr", "$-1")
	add(9, false, "DEL: integer, not -CLUSTERDOWN", "a DEL k", "-CLUSTERDOWN", ":0")
	add(3, true, "CLUSTER MEET: -ERR no, not +OK", "a CLUSTER MEET h 1", "+OK", "-ERR no")
	add(5, true, "CLUSTER SETSLOT: -ERR syntax error, not +OK", "a CLUSTER SETSLOT 1 IMPORTING $p.id", "+OK", "-ERR syntax error")
	add(7, true, "wait CLUSTER INFO: cluster_size", "wait a", "cluster_size:2", "cluster_size:3")
	add(1, false, "CLUSTER SLOTS: array of another value", "a CLUSTER SLOTS", "*0", everySlot)
	add(1, false, "CLUSTER SLOTS: last slot of another value", "a CLUSTER SLOTS", strings.Replace(everySlot, "16383", "99", 1), everySlot)
	var got []string
	for _, f := range findings(s) {
		got = append(got, f.summary())
	}
	want := "CLUSTER SLOTS lists slots that the node does not own\n" +
		"CLUSTER SETSLOT IMPORTING is refused, which stops 5 cases: -ERR syntax error\n" +
		"CLUSTER MEET is refused, which stops 3 cases: -ERR no\n" +
		"CLUSTER INFO is wrong, which stops 7 cases: cluster_size:3, not cluster_size:2\n" +
		"Commands are executed on a node that does not serve their keys: DEL, GET"
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
	if text := wrongMap(strings.Split(everySlot, "\n"), []string{"*0"}); !strings.HasPrefix(text, "leaves out") {
		t.Errorf("an empty map %s", text)
	}
}

func TestNewEffectOfAnAcceptedDifferenceIsShown(t *testing.T) {
	const key = "divergence CLUSTER SETSLOT: -ERR unknown command"
	got := findings(&evidence.Summary{
		Causes: []evidence.CauseEntry{{Cause: key, Case: "x/y", Known: "not written yet"}},
		Cases: []evidence.CaseEntry{{
			Case: "x/y", Verdict: verdict.Fail, Cause: "line 9: the state is fail", Causes: []string{key},
			Differences: []verdict.Cause{{Key: key, Title: "t", Line: 2, Known: "listed"}, {Key: key, Title: "t", Line: 9, Follows: true}},
		}},
	})
	if len(got) != 1 || got[0].title != "line 9: the state is fail" {
		t.Errorf("got %+v", got)
	}
}

func TestFinalSnapshotIsShownAfterAnotherDifference(t *testing.T) {
	bad := []evidence.StepEntry{{Line: 4, Text: "a PING", Verdict: verdict.Fail}, {Text: causekey.Snapshot, Verdict: verdict.Fail}}
	f := finding{
		first: &evidence.CaseEntry{Verdict: verdict.Fail, Phases: []evidence.Phase{{Bad: bad}}},
		hits:  evidence.Hits{{Subject: causekey.Snapshot}},
	}
	if _, step := f.step(); step.Text != causekey.Snapshot {
		t.Errorf("got %+v", step)
	}
}

func TestPlaceNamesAnEarlierDifferenceOfTheCase(t *testing.T) {
	bad := []evidence.StepEntry{{Line: 4, Text: "a GET k", Verdict: verdict.Fail}, {Line: 9, Text: "a PING", Verdict: verdict.Fail}}
	entry := &evidence.CaseEntry{Case: "x/y", Verdict: verdict.Fail, Phases: []evidence.Phase{{Bad: bad}}}
	for line, want := range map[int]bool{4: false, 9: true} {
		f := finding{first: entry, line: line}
		if got := f.place(); strings.HasSuffix(got, ", after a difference at line 4") != want {
			t.Errorf("the place of line %d is %q", line, got)
		}
	}
}

func TestNewCrashIsListedBeforeADocumentedOne(t *testing.T) {
	crash := func(row string) finding {
		return finding{fatal: true, ofCampaign: true, first: &evidence.CaseEntry{Bug: &bugpage.Page{Row: row}}}
	}
	list := []finding{{first: new(evidence.CaseEntry)}, crash("own-master"), crash("")}
	leadWithWorst(list)
	if !list[0].fatal || list[0].isDocumented() || !list[1].isDocumented() {
		t.Errorf("want the new crash, the documented crash and the difference, got %+v", list)
	}
}
