package excusetest

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file has the helpers that the TestExcuses of all fuzzers share.

// Lacking notes in env that the target lacks a feature, as the probe does, and returns the missing features for the campaign's options. If
// excuse is [outcome.AcceptedLack], a baseline accepts that the feature is missing. If it is [outcome.ReferenceLacks], the reference lacks
// the feature too, which only the probe of two builds finds out.
func Lacking(t *testing.T, env *campaign.Env, kind refkind.Kind, missing feature.Set, excuse outcome.Outcome) []campaign.Lack {
	t.Helper()
	env.Server.Lacks |= missing
	if excuse == outcome.ReferenceLacks && kind == refkind.OtherBuild {
		env.SetReference(feature.Server{Lacks: missing})
	}
	accepting := *env
	if excuse == outcome.AcceptedLack {
		path := filepath.Join(t.TempDir(), "baseline.txt")
		setuptest.Write(t, path, "ok | "+env.Lacking(missing)[0].Cause+" | the scene takes it away\n")
		var err error
		if accepting.Baseline, err = baseline.Load([]string{path}, false); err != nil {
			t.Fatal(err)
		}
		accepting.Baseline.Bind(oracle.Identity{}, "strict")
	}
	return accepting.Lacking(missing)
}

// OutOfTime passes on the result of an episode, but drops the error of a canceled context. A test cancels the context to simulate the end of
// the campaign's time, which it could not otherwise place at a given step.
func OutOfTime[Candidate any](stats campaign.Stats, found []Candidate, err error) (campaign.Stats, []Candidate, error) {
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	return stats, found, err
}
