package compare

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func parseCase(t *testing.T, steps string) *scenario.Case {
	t.Helper()
	return casetest.Parse(t, "test/case.case", "# A test.\n\n"+casetest.RedirectHeader+"deadline: 20s\n\n"+steps)
}

// A case is skipped if the reference lacks the feature that it tests.
func TestReferenceLacks(t *testing.T) {
	st := verb.Read(parseCase(t, "node a some=thing\n----\nok\n"))[0]
	a := &verdict.Answer{Lines: []string{"refused to start at some thing", "Bad directive"}}
	noteRefusedStart(st, &verdict.Step{Oracle: a}, oracle.Identity{Product: "valkey", Version: "9.1.2"})
	if want := "a node that valkey 9.1.2 refused to start at some thing: Bad directive"; a.Lacks != want {
		t.Errorf("it lacks %q, want %q", a.Lacks, want)
	}
	step := &verdict.Step{Want: st.Step.Expect, Oracle: a, Target: a}
	if got := judgeStep(step); got != verdict.Skip {
		t.Errorf("the refusal is %s", got)
	}
}

func TestSilentReference(t *testing.T) {
	for recorded, want := range map[string]verdict.Verdict{"+PONG": verdict.Skip, "nothing": verdict.Pass} {
		op := verb.Read(parseCase(t, "node a\n----\nok\n\na PING\n----\n"+recorded+"\n"))[1]
		a := &verdict.Answer{Lines: []string{"nothing"}}
		noteMissingReply(op, a, oracle.Identity{Product: "valkey", Version: "9.1.2"})
		if got := judgeStep(&verdict.Step{Want: op.Step.Expect, Oracle: a, Target: a}); got != want {
			t.Errorf("recorded %s: got %s, want %s", recorded, got, want)
		}
	}
}

// A write to a connection that a server is closing may succeed or fail. That is excused only after the reference has left the script.
func TestReferenceOutOfStep(t *testing.T) {
	ops := verb.Read(parseCase(t, "puppet p\n----\nok\n\np/m recv within=1s\n----\n*1\n  \"PSYNC\"\n\np/m send PING\n----\nok\n"))
	recv, send := ops[1], ops[2]
	for _, tc := range []struct {
		name           string
		received       []string
		oracle, target string
		want           verdict.Verdict
	}{
		{"in step, the target closes", recv.Step.Expect, "ok", "closed", verdict.Fail},
		{"out of step, the target closes", []string{"nothing"}, "ok", "closed", verdict.Skip},
		{"out of step, the reference closes", []string{"nothing"}, "closed", "ok", verdict.Skip},
		{"another command, the target closes", []string{"*1", `  "SYNC"`}, "ok", "closed", verdict.Skip},
		{"out of step, both stay connected", []string{"nothing"}, "ok", "ok", verdict.Pass},
	} {
		var o outOfStep
		valkey := oracle.Identity{Product: "valkey", Version: "9.1.2"}
		o.note(recv, &verdict.Step{Oracle: &verdict.Answer{Lines: tc.received}, Target: &verdict.Answer{Lines: tc.received}}, valkey)
		step := &verdict.Step{Want: []string{tc.oracle}, Oracle: &verdict.Answer{Lines: []string{tc.oracle}}, Target: &verdict.Answer{Lines: []string{tc.target}}}
		o.note(send, step, valkey)
		if got := judgeStep(step); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}

// A command that only the target has is held to its key specification, also if the reference is not the recorded one.
func TestRowThatOnlyTheTargetHas(t *testing.T) {
	c := parseCase(t, "node a\n----\nok\n\na columns A=two-slots\n----\nok\n\n"+
		"a row SWAP\noptions=1 type=string writes specified\nSWAP @k @k\n----\n* !crossslot\n")
	ops := verb.Read(c)
	for answer, want := range map[string]verdict.Verdict{"* !crossslot": verdict.Pass, "* +OK": verdict.Fail} {
		j := New(&verb.Case{Case: c, Steps: ops}, &verdict.Result{Verdict: verdict.Pass}, Config{Oracle: new(oracle.Identity), Foreign: true})
		step := &verdict.Step{Line: ops[2].Step.Line, Oracle: new(verdict.Answer), Target: &verdict.Answer{Lines: []string{answer}}}
		j.SetWant(ops[2], step)
		if !j.Step(3, step, Observed{}) || step.Verdict != want {
			t.Errorf("%s: got %s, want %s", answer, step.Verdict, want)
		}
	}
}
