package swarm

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
)

// slowToForm is a build whose clusters need half a minute.
type slowToForm struct{ model }

func (s *slowToForm) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	select {
	case <-time.After(30 * time.Second):
		return s.model.Run(ctx, t, o)
	case <-ctx.Done():
		return &drive.Result{Trace: t}, ctx.Err()
	}
}

// A short campaign does not wait for a slow reference, and so misses what needs several nodes. It says so. A slow target leaves nothing out.
func TestWhatAShortCampaignLeavesOut(t *testing.T) {
	for _, tc := range []struct {
		duration           time.Duration
		twoBuilds, leftOut bool
	}{
		{30 * time.Second, true, true},
		{30 * time.Second, false, false},
		{time.Minute, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := engineOf(sound, sound, tc.twoBuilds)
			e.reference, e.target = &slowToForm{sound}, &slowToForm{sound}
			lone := e.quietWith("", trace.Setup{Nodes: trace.Shapes[0]})
			pair := e.quietWith(drive.Promotion, trace.Setup{Nodes: trace.Shapes[1]})
			probe := func(ctx context.Context, _ string, opts campaign.Options) (*campaign.Summary, error) {
				e.env.Turn = opts.Turn
				e.runQuiet(ctx, lone, pair)
				return nil, campaign.UnsuitedError("only its probe is wanted")
			}
			if _, err := campaign.RunInTurns(t.Context(), []string{"swarm"}, probe, campaign.Options{Duration: tc.duration, Dir: t.TempDir()}); err == nil {
				t.Error("a campaign without an episode has no error")
			}
			if lone.unformed() != nil || (pair.unformed() != nil) != tc.leftOut {
				t.Errorf("%+v: one node: %v; two: %v", tc, lone.unformed(), pair.unformed())
			}
			if slices.Contains(e.LeftOut, string(drive.Promotion)+": "+tooSlow) != tc.leftOut {
				t.Errorf("%+v: it lists %q", tc, e.LeftOut)
			}
		})
	}
}
