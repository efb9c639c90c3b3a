package engine

import (
	"context"
	"crypto/sha256"
	"errors"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/internal/trace"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/harness/refkind"
)

// This file reports a target that fails in virtual time only.

// candidatesOfStall returns the target's stall if the other of two builds gets through the same steps. Without that build, nothing tells a narrow
// hang from a wait that the preload library does not know.
func (e *Engine) candidatesOfStall(ctx context.Context, stalled *drive.Result) ([]triage.Candidate, error) {
	if e.referenceKind() != refkind.OtherBuild {
		return nil, nil
	}
	reference, err := e.run(ctx, e.reference, stalled.Trace, drive.Options{Only: drive.Turns})
	if err != nil || reference.Breaks(drive.Turns) {
		return nil, err
	}
	return e.candidatesOf(stalled, reference), nil
}

// turnless is a [triage.Subject]: a target that has failed every round of the probe of the clock.
type turnless struct {
	engine *Engine
	why    error
	began  time.Time
}

// Cause has the reason, so that a baseline which accepts one does not accept a crash.
func (t *turnless) Cause() cause.Cause {
	const cannot = clock.CannotTakeTurns
	why := safetext.Line(t.why.Error())
	return cause.Cause{Kind: cause.Invariant, Core: "swarm " + string(drive.Turns) + ": " + cannot + safetext.Fold(why), Title: cannot + why}
}

func (t *turnless) Investigate(context.Context, context.Context, int) (*triage.Investigation, error) {
	c, probe := t.Cause(), drive.ProbeTrace()
	g := triage.WithoutTurns(c, probeRounds)
	g.Steps = len(probe.Steps)
	text := slices.Concat([]byte("# "+c.Title+"\n"), probe.Text())
	files := []evidence.File{{Name: TraceFile, Data: text}}
	if failed, ok := errors.AsType[drive.ProbeError](t.why); ok {
		files = append(files, logFiles(failed.Logs)...)
	}
	return &triage.Investigation{Group: g, Result: triage.ResultOf(t, sha256.Sum256(text), t.began), Files: files, Replay: t.engine.Replay}, nil
}

func logFiles(logs map[trace.Role]string) (files []evidence.File) {
	for role, log := range logs {
		files = append(files, evidence.File{Name: "target-" + string(role) + ".log", Data: []byte(log)})
	}
	return files
}
