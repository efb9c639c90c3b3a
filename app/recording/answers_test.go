//go:build slow

package recording_test

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/recording"
	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// A row that varies comes first, so that it would end the recording before the new command.
func TestAnswersKeepTheRowsOfTheServer(t *testing.T) {
	t.Parallel()
	valkey, dir := oracletest.Server(t, "valkey", "9"), t.TempDir()
	sheets, _, err := catalog.Select([]string{"matrix/own_slot"}, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	c := sheets[0].Clone()
	c.Keep(func(_ int, st *scenario.Step) bool { return !matrix.IsRow(st) || matrix.NameOf(st) == "GET" })
	clock := &matrix.Row{Name: "EVAL", Options: 1, Type: "string", Calls: [][]string{{"EVAL", "return redis.call('TIME')[2]", "1", matrix.Key}}}
	extended := vocabulary.Extend(t.Context(), valkey, valkey, []*scenario.Case{matrix.Extend(c, []*matrix.Row{clock})})
	job := recording.Job{Redis: valkey, Times: 3, Out: io.Discard}
	if err := job.SaveAnswers(t.Context(), extended, dir); err != nil {
		t.Fatal(err)
	}
	set, err := witness.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	laid := set.Lay(c)
	steps := laid.StepList()
	at := slices.IndexFunc(steps, func(st *scenario.Step) bool { return st.Added && matrix.NameOf(st) == "DELIFEQ" })
	if at < 0 || laid.Unrecorded != "" {
		t.Fatalf("DELIFEQ is step %d; from step %d of %d: %s", at+1, laid.UnrecordedFrom, len(steps), laid.Unrecorded)
	}
	run := func() verdict.Verdict {
		return runner.Run(t.Context(), laid, runner.Config{Target: valkey, Mode: verdict.Strict, TrustRecording: true}).Verdict
	}
	if v := run(); v != verdict.Pass {
		t.Errorf("against its own answers: %s", v)
	}
	steps[at].Expect = strings.Split(strings.ReplaceAll(strings.Join(steps[at].Expect, "\n"), ":0", ":7"), "\n")
	if v := run(); v != verdict.Fail {
		t.Errorf("against another number: %s", v)
	}
}
