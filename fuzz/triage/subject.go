package triage

import (
	"cmp"
	"context"
	"math/bits"
	"path/filepath"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/reduce"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Subject is a candidate that is not a case, such as a fault schedule. It confirms and reduces itself, and is grouped and saved like any
// other. Subjects must be added one at a time.
type Subject interface {
	// Cause names the fault.
	Cause() cause.Cause
	// Investigate runs the subject again, at least so many times. It stops reducing when reducing ends, and returns what it has when ctx
	// does.
	Investigate(ctx, reducing context.Context, times int) (*Investigation, error)
}

// Investigation is the result of [Subject.Investigate].
type Investigation struct {
	// Group has the fields Confirmed, Times, Noise, Flaky, OutOfTime, Steps and Reduction set.
	Group Group
	// Result is for the log.
	Result *verdict.Result
	// Files go into the finding's directory. The first is the one to replay.
	Files []evidence.File
	// Replay returns the command that replays that file.
	Replay func(path string) string
}

// addSubject counts a hit of a confirmed fault, and otherwise investigates. A fault that was not confirmed gets another try whenever its
// hits have doubled, because a later hit may be easier to reproduce.
func (t *Triage) addSubject(ctx context.Context, c Candidate) (*Group, error) {
	confirmed := c.Subject.Cause()
	unconfirmed := confirmed
	unconfirmed.Core = "unconfirmed " + confirmed.Core
	turn, _ := t.subjects.LoadOrStore(confirmed.Key(), new(sync.Mutex))
	turn.(*sync.Mutex).Lock()
	defer turn.(*sync.Mutex).Unlock()
	t.mu.Lock()
	g, budget := t.byKey[confirmed.Key()], cmp.Or(t.budget, reduce.DefaultBudget)
	if doubtful := t.byKey[unconfirmed.Key()]; g == nil && doubtful != nil && bits.OnesCount(uint(doubtful.Count+1)) != 1 {
		g = doubtful
	}
	if g != nil {
		t.hit(g, c.Episode)
	}
	t.mu.Unlock()
	if g != nil {
		return t.copy(g), nil
	}

	ctx, cancel := until(ctx, t.running)
	defer cancel()
	reducing, stop := until(ctx, t.reducing)
	defer stop()
	defer time.AfterFunc(budget, stop).Stop()
	found, err := c.Subject.Investigate(ctx, reducing, t.opts.Times)
	if err = cmp.Or(interrupted(ctx), err); err != nil {
		return nil, err
	}
	full, ca := found.Group, confirmed
	if full.Kind = ca.Kind; !full.Reproducible() || full.Noise > 0 {
		ca = unconfirmed
	}
	g, old := t.reserve(ca.Key(), c.Episode)
	if old {
		return t.copy(g), nil
	}
	full.Cause, full.Title, full.Digest, full.Seed, full.Episode, full.Count = ca.Key(), ca.Title, found.Result.OutputDigest, c.Seed, c.Episode, 1
	t.rejudge(&full)
	if t.opts.Dir != "" {
		full.Dir = filepath.Join(t.opts.Dir, ca.Slug())
		full.Path = filepath.Join(full.Dir, found.Files[0].Name)
		full.Replay = found.Replay(filepath.ToSlash(full.Path))
		if err := t.writeFolder(&full, found.Files); err != nil {
			t.release(ca.Key())
			return nil, err
		}
	}
	found.Result.Seed = c.Seed
	t.announce(g, full, found.Result)
	return t.copy(g), nil
}
