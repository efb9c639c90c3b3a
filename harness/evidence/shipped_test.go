package evidence

import (
	"maps"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

const marker = "zebrafish"

// marked returns results in which the reference has failed in some way, with the marker in all that they say.
func marked() (out []*verdict.Result) {
	failing := func(name string, kind verdict.FaultKind, key string, ruling outcome.Outcome) *verdict.Result {
		res := result(verdict.OracleFault, marker+"/"+name)
		res.Cause, res.Steps[0].Text, res.Steps[0].Phase = marker, marker, marker
		res.Sides[verdict.Oracle].Transcript = []byte(marker)
		res.Steps[2].Text, res.Steps[2].Outcome, res.Steps[2].Oracle.Fault = marker, ruling, &verdict.Fault{Kind: kind, Node: "a", Detail: marker}
		res.Causes = []verdict.Cause{{Key: key + " " + marker, Kind: key, Title: marker, Line: 15}}
		return res
	}
	irregular := result(verdict.Pass, marker+"/irregular")
	irregular.Again = &verdict.Retries{Plays: 3, First: failing("irregular", verdict.FaultCrash, "oracle-crash", outcome.Retried)}
	moreOften := failing("more_often", verdict.FaultCrash, "target-crash", "")
	st := &moreOften.Steps[2]
	st.Oracle, st.Target, st.Verdict = st.Target, st.Oracle, verdict.Fail
	moreOften.Verdict, moreOften.Reason, moreOften.Trials = verdict.Fail, contract.ReasonGeneral, outcome.Trials{{JSON: []byte(marker), FailedAt: []int{15}}}
	return []*verdict.Result{
		failing("crash", verdict.FaultCrash, "oracle-crash", outcome.Inherited), failing("hang", verdict.FaultHang, "oracle-hang", outcome.Fixed),
		failing("lost_write", verdict.FaultInvariant, "invariant", outcome.Inherited), irregular, moreOften,
	}
}

func TestNoFileHasAFailureOfTheReference(t *testing.T) {
	write := func() (string, *Summary) {
		r := must(Create(options(t)))
		for _, res := range append(marked(), result(verdict.Pass, "x/plain")) {
			must(r.Add(res))
		}
		return finish(t, r, nil)
	}
	t.Setenv(ShippedVariable, "show")
	complete, want := write()
	if setuptest.FilesWith(t, complete, marker) == nil {
		t.Fatal("a complete run lacks the marker")
	}
	t.Setenv(ShippedVariable, "omit")
	first, _ := write()
	retried, _ := write()
	ofComplete, _ := merged(t, complete)
	ofAttempts, _ := merged(t, first, retried)
	for _, dir := range []string{first, ofComplete, ofAttempts} {
		if files := setuptest.FilesWith(t, dir, marker+"|"+digest([]byte(marker + "/crash"))[:12]); files != nil {
			t.Errorf("the marker is in %s", files)
		}
		got := must(ReadSummary(dir))
		if got.ExitCode != want.ExitCode || !maps.Equal(got.Outcomes.Steps, want.Outcomes.Steps) || len(checkRun(t, dir)) != len(want.Cases) {
			t.Errorf("exit code %d and %s, want %d and %s", got.ExitCode, got.Outcomes.Steps, want.ExitCode, want.Outcomes.Steps)
		}
	}
}

func TestWithheldCaseFinishesAStoppedRun(t *testing.T) {
	t.Setenv(ShippedVariable, "omit")
	rest := marked()[0]
	stopped := shardDir(t, at, "", func(s *Summary) { s.Interrupted, s.NotRun = true, []string{rest.Case} }, result(verdict.Pass, "x/plain"))
	if _, s := merged(t, stopped, shardDir(t, at.Add(time.Second), "", nil, rest)); s.Interrupted || len(s.Cases) != 2 {
		t.Errorf("%d cases, and not run: %s", len(s.Cases), s.NotRun)
	}
}
