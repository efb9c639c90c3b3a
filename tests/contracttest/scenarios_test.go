package contracttest

import (
	"context"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/cases"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// scenarios runs the cases of the contract's scenarios that -run selects, all at once, on the bundled node against the recording. The
// subtests wait for their results after it returns.
func scenarios(t *testing.T, m mode) {
	all := casetest.Load(t, cases.FS)
	all = slices.DeleteFunc(scenario.MixesListed.Of(all), func(c *scenario.Case) bool { return c.Mix != nil }) // they need Redis
	var selected []*scenario.Case
	results := map[string]chan *verdict.Result{} // by scenario
	for _, row := range contract.Rows() {
		t.Run(row.Scenario, func(t *testing.T) {
			list, err := scenario.Select(all, []string{row.Scenario})
			if err != nil {
				t.Fatal(err)
			}
			selected = append(selected, list...)
			finished := make(chan *verdict.Result, len(list))
			results[row.Scenario] = finished
			t.Parallel() // waits here until the parent has returned
			for range list {
				r, ok := <-finished
				if !ok {
					t.Fatal("not all cases ran")
				}
				judge(t, r)
			}
		})
	}
	if len(selected) == 0 {
		return
	}
	end := func() {
		for _, came := range results {
			close(came)
		}
	}
	rules, err := gate.New(gate.Options{Mode: string(m), Retries: gate.DefaultRetries})
	if err != nil {
		end()
		t.Fatal(err)
	}
	target, err := bundled.Open(t.Context(), process.Extras{})
	if err != nil {
		end()
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	over := make(chan struct{})
	t.Cleanup(func() {
		cancel()
		<-over
		if err := target.Close(); err != nil {
			t.Error(err)
		}
	})
	go func() {
		defer close(over)
		defer end()
		rules.On(target).Run(ctx, selected, gate.Run{Seed: *seed, Finished: func(r *verdict.Result) {
			results[contract.Short(r.Scenario)] <- r
		}})
	}()
}

const reference = "recorded " + oracle.BaselineProduct + " " + oracle.BaselineVersion

// judge logs a result and passes or fails the test with it.
func judge(t *testing.T, r *verdict.Result) {
	t.Helper()
	replay := "go run ./cmd/slotdiff" + strings.TrimPrefix(evidence.ReplayCommand(evidence.Replay{Case: r.Case, Mode: r.Mode, Seed: r.Seed, Oracle: "recorded"}), evidence.Program())
	entry := evidence.Entry(r, replay, nil)
	var files []evidence.File
	if r.Verdict != verdict.Pass && r.Verdict != verdict.Skip {
		var err error
		if files, err = evidence.CaseFiles(r, &entry); err != nil {
			t.Error(err)
		}
		for i := range files {
			files[i].Name = path.Join(r.Case, r.Mode, files[i].Name)
		}
	}
	kept.add(t, evidence.NewLine(r, reference, replay, nil), r.Started, r.Duration, files)
	switch r.Verdict {
	case verdict.Pass, verdict.Skip, verdict.Known:
	default:
		t.Errorf("%s\n%s", r.Reason, evidence.DiffText(&entry))
	}
}
