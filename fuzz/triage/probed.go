package triage

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/virtual"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// This file turns the failures that come up in the probe for virtual time into candidates for triage.

// Pending keeps the candidates from before an engine's first episode, until an episode reports them. It is safe for concurrent use.
type Pending struct {
	mu    sync.Mutex
	found []Candidate
}

// Add stores candidates until the next call of Take.
func (p *Pending) Add(found ...Candidate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found = append(p.found, found...)
}

// Take returns the stored candidates, and forgets them.
func (p *Pending) Take() (found []Candidate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	found, p.found = p.found, nil
	return found
}

// ProbeInput is the short input with which a fuzzer has tested whether a server can run in virtual time.
type ProbeInput struct {
	Engine subject.Engine
	// Fuzzer is the name of the engine, and File that of a finding's input.
	Fuzzer, File string
	Text         []byte
	Steps        int
}

// AddProbe stores a candidate if the probe for virtual time has failed and blames the target, or if the target has stalled on the
// probe's input.
func (p *Pending) AddProbe(got virtual.Probed, in ProbeInput) {
	t := &turnless{ProbeInput: in, why: got.Target, duty: judge.TakeTurns, began: time.Now()}
	if !got.Blamed {
		t.duty = judge.TakeTurnsAlone
	}
	if failed, ok := errors.AsType[*virtual.InputError](got.Target); got.Blamed || ok && failed.Signature.Halts() {
		p.Add(Candidate{Subject: t})
	}
}

// turnless is a [Subject]: a target that cannot run in virtual time, because it has failed every round of the probe for that.
type turnless struct {
	ProbeInput
	why   error
	duty  judge.Duty
	began time.Time
}

// Cause names the failure together with its reason, so that a baseline which accepts one reason does not also accept a crash.
func (t *turnless) Cause() cause.Cause {
	const cannot = clock.CannotTakeTurns
	why := safetext.Line(t.why.Error())
	return cause.Cause{Kind: cause.Invariant, Core: t.Fuzzer + " turns: " + cannot + safetext.Fold(why), Title: cannot + why}
}

func (t *turnless) Investigate(context.Context, context.Context, int) (*Investigation, error) {
	c := t.Cause()
	seen := judge.Sample{Hit: true, Target: judge.Shown{Failure: failure.Invariant(c.Core)}}
	g := Finding{Confirmed: virtual.ProbeRounds, Times: virtual.ProbeRounds, Steps: t.Steps}
	g.Rule(judge.AsSeen(judge.Observation{Place: c.Core, Class: judge.Fatal, Duty: t.duty, Seen: seen}).Outcome())
	text := slices.Concat([]byte("# "+c.Title+"\n"), t.Text)
	files := []evidence.File{{Name: t.File, Data: text}}
	if failed, ok := errors.AsType[*virtual.InputError](t.why); ok {
		for _, node := range slices.Sorted(maps.Keys(failed.Logs)) {
			files = append(files, evidence.File{Name: "target-" + node + ".log", Data: []byte(failed.Logs[node])})
		}
	}
	return &Investigation{Finding: g, Result: ResultOf(t, sha256.Sum256(text), t.began), Files: files, Replay: t.Engine.Format().Replay}, nil
}
