package report

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// The diagram's messages are derived from the text of the steps.
func TestSequence(t *testing.T) {
	steps := func(text ...string) (out []evidence.Brief) {
		for i := 0; i < len(text); i += 2 {
			out = append(out, evidence.Brief{Line: i + 1, Text: text[i], Answer: text[i+1]})
		}
		return out
	}
	bad := evidence.StepEntry{
		Line: 50, Text: "p recv PONG within=1s", Verdict: verdict.Fail,
		Target: &evidence.AnswerEntry{Lines: []string{"PONG sender=$b.id", "  ver=1"}},
	}
	end := evidence.StepEntry{
		Text: "the invariants", Verdict: verdict.Fail, Target: &evidence.AnswerEntry{Fault: "invariant of b: no such slot"},
	}
	c := evidence.CaseEntry{Phases: []evidence.Phase{
		{Passed: steps("node a cluster-node-timeout=1", "ok", "[debug] node b", "ok", "puppet p role=master", "ok")},
		{Title: "they meet", Passed: steps(
			"a/x CLUSTER MEET $b.ip", "+OK",
			"p recv MEET within=2s", "MEET sender=$a.id",
			"p dial b link=two", "ok",
			"p send PING link=two", "ok",
			"p send PING", "ok",
			"p set flags=master", "ok",
			"p recv FAIL within=1s", "nothing",
			"p reply PING PONG within=1s link=in", "ok",
			"p fence b within=1s", "ok",
			"wait b within=3s\nGET foo", "$-1",
			"agree within=3s\nCLUSTER INFO", "cluster_state:ok",
			"snapshot a nodes", "$a.id",
			"a/x recv within=1s", "*3",
			"kill b", "ok",
			"whatever", "ok",
		), Bad: []evidence.StepEntry{bad, end}},
	}}
	s := newSequence(&c)
	if got := strings.Join(s.Lanes, " "); got != "client a b p" {
		t.Errorf("lanes %s", got)
	}
	var got []string
	for _, r := range s.Rows {
		if r.Phase != "" {
			got = append(got, "# "+r.Phase)
			continue
		}
		got = append(got, strings.TrimRight(fmt.Sprintf("%s: %s | %s | %s", r.Who, r.Text, r.Answer, r.Wrong), " |"))
	}
	want := []string{
		"a: starts cluster-node-timeout=1", "b: starts", "p: starts role=master",
		"# they meet",
		"client to a: CLUSTER MEET $b.ip",
		"a to p: MEET",
		"p to b: dial b link=two",
		"p to b: send PING link=two",
		"p to a: send PING",
		"p: set flags=master",
		"p: recv FAIL | nothing",
		"p to a: reply PING PONG link=in",
		"p to b: fence b",
		"client to b: wait: GET foo | $-1",
		"client: all agree: CLUSTER INFO | cluster_state:ok",
		"client to a: snapshot a nodes | $a.id",
		"a to client: recv | *3",
		"b: kill b",
		"client: whatever",
		"b to p: PONG |  | differs",
		"client: the invariants |  | invariant of b",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
}

func TestArrow(t *testing.T) {
	for _, c := range []struct {
		from, to int
		want     string
	}{
		{0, 2, "M20 10H93v-4l7 4-7 4v-4"},
		{2, 0, "M100 10H27v-4l-7 4 7 4v-4"},
		{1, 1, "M57 7h7v7h-7z"},
		{-1, -1, ""},
	} {
		if got := arrow(c.from, c.to); got != c.want {
			t.Errorf("%d to %d: %s, want %s", c.from, c.to, got, c.want)
		}
	}
}

// There is no diagram if the summary has no passed steps, because it is an old one or the first step failed.
func TestNoSequence(t *testing.T) {
	s := sample()
	for i := range s.Cases {
		if got := newSequence(&s.Cases[i]); len(got.Rows) > 0 {
			t.Errorf("%s: %+v", s.Cases[i].Case, got)
		}
	}
}
