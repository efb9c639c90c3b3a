package campaigntest

import (
	"context"
	"crypto/sha256"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

const confirmationTime = 5 * time.Second

// inheritedFault is a crash of both sides. Finding that out takes confirmationTime.
type inheritedFault string

func (f inheritedFault) Cause() cause.Cause {
	return cause.Cause{Kind: causekey.TargetCrash, Core: string(f)}
}

func (f inheritedFault) Investigate(ctx, _ context.Context, _ int) (*triage.Investigation, error) {
	found := &triage.Investigation{
		Finding: triage.Finding{Confirmed: 1, Times: 1}, Result: triage.ResultOf(f, sha256.Sum256([]byte(f)), time.Now()),
		Files: []evidence.File{{Name: "repro.schedule"}}, Replay: func(path string) string { return path },
	}
	select {
	case <-time.After(confirmationTime):
		found.Finding.Rule(outcome.InheritedUnsafe)
	case <-ctx.Done():
		found.Finding.OutOfTime = true
	}
	return found, nil
}

// prolific finds an inherited crash every second.
type prolific struct {
	episodes int
	distinct bool
}

func (*prolific) Name() string { return "prolific" }

func (e *prolific) Episode(ctx context.Context, _ uint64) (campaign.Stats, []triage.Candidate, error) {
	select {
	case <-time.After(time.Second):
	case <-ctx.Done():
		return campaign.Stats{}, nil, ctx.Err()
	}
	name := "x"
	if e.episodes++; e.distinct {
		name = strings.Repeat(name, e.episodes)
	}
	return campaign.Stats{Commands: 1}, []triage.Candidate{{Subject: inheritedFault(name)}}, nil
}

// Without the pause, these campaigns would end minutes late, or with crashes that the reference was never asked about.
func TestGeneratingPausesWhileTriageIsBehind(t *testing.T) {
	for _, distinct := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			out := quiet()
			o := options(t, out)
			o.Execs, o.Duration, o.Triage.ReferenceKind = 0, 3*time.Minute, refkind.OtherBuild
			sum := run(t, &prolific{distinct: distinct}, o)
			if took := time.Duration(sum.TookMS) * time.Millisecond; sum.ExitCode != 0 || took < o.Duration || took > o.Duration+2*confirmationTime {
				t.Errorf("distinct %v: exit code %d after %v\n%s", distinct, sum.ExitCode, took, out)
			}
		})
	}
}
