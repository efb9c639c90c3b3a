package triage_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// judgedInput has failed in some of three runs.
type judgedInput struct{ steps, hits int }

func (judgedInput) Judged() {}

func (judgedInput) Cause() cause.Cause { return cause.Cause{Kind: cause.Invariant, Core: "broken"} }

func (in judgedInput) Investigate(context.Context, context.Context, int) (*triage.Investigation, error) {
	g := triage.Ruled(judge.Tally{Ruling: judge.Confirmed, Hits: in.hits, Runs: 3}, judge.Broken)
	g.Steps = in.steps
	return &triage.Investigation{
		Finding: g, Result: triage.ResultOf(in, [32]byte{}, time.Now()),
		Files: []evidence.File{{Name: "input", Data: fmt.Append(nil, in.steps)}}, Replay: func(path string) string { return path },
	}, nil
}

func TestShorterInputReplacesTheSavedOne(t *testing.T) {
	tr := triage.New(triage.Options{Dir: t.TempDir()})
	for i, row := range []struct {
		judgedInput
		saved int
	}{{judgedInput{400, 3}, 400}, {judgedInput{300, 3}, 400}, {judgedInput{5, 1}, 400}, {judgedInput{6, 3}, 6}, {judgedInput{90, 3}, 6}} {
		g, err := tr.Add(t.Context(), triage.Candidate{Subject: row.judgedInput})
		if err != nil {
			t.Fatal(err)
		}
		if text := string(setuptest.Read(t, g.Replay)); text != fmt.Sprint(row.saved) || g.Steps != row.saved || g.Count != i+1 {
			t.Errorf("after %+v, the file has %s steps: %+v", row, text, g)
		}
	}
}
