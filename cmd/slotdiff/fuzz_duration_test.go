package main

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
)

// timedEngine notes how much time its campaign has, and ends it.
type timedEngine struct{ left time.Duration }

func (*timedEngine) Name() string { return "timed" }

func (e *timedEngine) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	deadline, _ := ctx.Deadline()
	e.left = time.Until(deadline)
	return campaign.Stats{}, nil, errors.New("enough")
}

func TestFuzzerKeepsItsDefaultDuration(t *testing.T) {
	e := &timedEngine{}
	cmd := campaignCommand(campaignUse{
		Name: e.Name(), InProcess: true,
		Engine: func(context.Context, campaign.Env) (campaign.Engine, error) { return e, nil },
		Adjust: func(_ campaign.Env, opts *campaign.Options) { opts.Duration = 2 * time.Hour },
	})
	cmd.SetOut(io.Discard)
	cmd.SetErr(io.Discard)
	cmd.SetArgs([]string{"--out", t.TempDir()})
	if err := cmd.ExecuteContext(t.Context()); e.left < time.Hour {
		t.Errorf("the campaign had %v: %v", e.left, err)
	}
}
