package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle/crash"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// sideError is why one side could not be probed or set up.
type sideError struct {
	side *side
	err  error
}

func (e sideError) Error() string { return e.side.name + ": " + e.err.Error() }

func (e sideError) Unwrap() error { return e.err }

// setUp calls build. If a server has died or hangs since it answered its last commands, those become a candidate, and build is called again with
// new servers. If only the target of two builds refuses the set-up, the error is a [queuedRefusal].
func (e *Engine) setUp(ctx context.Context, build func() error) error {
	for {
		err := e.bed.ended()
		if err == nil {
			err = build()
		}
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		var failed *difference
		for _, s := range e.bed.sides {
			if d := s.failure(ctx, "set-up"); d != nil {
				failed, err = d.with(failed), fmt.Errorf("%w; %s", err, d.note())
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		e.bed.close()
		if failed == nil && e.isRefusalOfNewBuild(err) {
			return e.queueRefusal(err)
		}
		if failed != nil && e.lastSent == nil {
			e.queue(e.bed.topo, nil, failed, 0, true) // the set-up itself is to blame, and would fail again
		}
		if failed == nil || e.lastSent == nil {
			return fmt.Errorf("set-up: %w", err)
		}
		e.bed.restarts++
		e.queueLastSent(failed)
	}
}

// queuedRefusal is a refusal of the set-up that has become a candidate. It ends the episode, and the campaign goes on.
type queuedRefusal struct {
	error
	// again is set if the target has refused the same step before.
	again bool
}

func (r queuedRefusal) Unwrap() error { return r.error }

// queueRefusal makes a candidate of the set-up that the target has refused, so that the judge decides whether to repeat that set-up.
func (e *Engine) queueRefusal(err error) queuedRefusal {
	err = fmt.Errorf("set-up: %w", err)
	note := err.Error()
	_, again := e.notes[note]
	e.notes[note] = note
	e.queued = append(e.queued, triage.Candidate{Case: caseOf(e.bed.topo, nil, note, 0), Kind: causekey.Divergence, Note: note, Small: true, Again: again})
	return queuedRefusal{err, again}
}

func (e *Engine) isRefusalOfNewBuild(err error) bool {
	refused, ok := errors.AsType[sideError](err)
	return e.referenceKind() == refkind.OtherBuild && declined(err) && ok && refused.side.index == targetSide
}

// reuse is setUp for a short list of commands; see [testbed.reuse].
func (e *Engine) reuse(ctx context.Context, t *cmdgen.Topology, ops []cmdgen.Op) error {
	return e.setUp(ctx, func() error { return e.bed.reuse(ctx, t, ops) })
}

// queueLastSent blames a failure on the commands that were sent last.
func (e *Engine) queueLastSent(d *difference) {
	t, ops := e.lastSent()
	e.lastSent = nil
	e.queue(t, tail(ops, d), d, 0, false)
}

// bothStalled reports whether both servers were alive and silent when the time ran out.
func (bed *testbed) bothStalled() bool {
	return bed.ended() == nil && bed.sides[oracleSide].stalled.Load() && bed.sides[targetSide].stalled.Load()
}

// queueInterrupted looks for a server that had died or stalled when the time ran out. It takes longer to confirm a hang than a
// campaign may have left, and without this candidate such a campaign would pass. If both of two builds had stalled, the stream is only
// cut, as with [errBothSilent].
func (e *Engine) queueInterrupted() (cut bool) {
	if e.referenceKind() == refkind.OtherBuild && e.bed.bothStalled() {
		return true
	}
	for _, s := range slices.Backward(e.bed.sides[:]) {
		switch crashed := s.crash(); {
		case e.lastSent == nil:
		case crashed != nil:
			e.queueLastSent(crashed.with(e.bed.sides[oracleSide].crash()))
		case s.stalled.Load() && s.node != nil: // the node may have been stopped since
			e.queueLastSent(s.stallAtDeadline())
		}
	}
	return false
}

// stallAtDeadline describes a reply that was overdue when the time ran out. As at any other time, that is a different answer if the server
// still answers PING, and otherwise a hang.
func (s *side) stallAtDeadline() *difference {
	what := fmt.Sprintf("%s: no reply for %v when the time ran out", s.name, stallTime)
	d := &difference{window: -1, failed: record.Violation{Check: record.Hang}, side: s.index, what: what, log: s.node.Log(), late: true}
	if client.Ping(context.WithoutCancel(s.ctx), s.node.Addr(), stallTime/2) == nil {
		d.failed.Check, d.answers[s.index], d.answers[1-s.index] = "", "nothing", anyReply
	}
	return d
}

// crash returns the server's exit as a difference, or nil if it has not exited.
func (s *side) crash() *difference {
	err := s.ended()
	if err == nil {
		return nil
	}
	s.crashed = true
	// Any command of the window may be the cause, so none is named.
	return &difference{window: -1, failed: record.Exited(err), side: s.index, what: s.name + ": " + failureReason(err), log: s.node.Log()}
}

// with returns a failure of the target together with what the oracle has shown in the same run, which may be nil.
func (d *difference) with(oracle *difference) *difference {
	if oracle != nil && oracle.side != d.side {
		d.ofOracle = oracle.failed.Identity
	}
	return d
}

// stopFailed stops both sides after one has had a fault. A server keeps state that no reset clears, so a new one would differ from the
// survivor in ways that never replay.
func (e *Engine) stopFailed() {
	e.bed.restarts++
	e.bed.stopSides()
}

// failure returns the crash or hang of a side as a difference. It is nil if the server answers on a new connection, or if ctx has ended.
// during names what was being done.
func (s *side) failure(ctx context.Context, during string) *difference {
	if s.node == nil {
		return nil
	}
	err := s.ended()
	if err == nil {
		err = s.frozen.Load().Health(ctx, s.node)
	}
	switch {
	case errors.Is(err, client.ErrEnded):
		return s.crash()
	case errors.Is(err, client.ErrHangs):
		return &difference{window: -1, failed: record.Violation{Check: record.Hang}, side: s.index, what: s.name + ": " + during + ": " + failureReason(err), log: s.node.Log()}
	}
	return nil
}

// failureReason says in one line why a server is gone or silent. It names the place of a crash if the server has logged one.
func failureReason(err error) string {
	if at := cause.Crash(err.Error()); at != "" {
		return at
	}
	// The log is folded before it is cut, or the cut would move with the length of a process id.
	first, log, _ := strings.Cut(err.Error(), "\n")
	return oneLine(strings.TrimSpace(first + " " + safetext.Fold(strings.ReplaceAll(log, "\n", " "))))
}

// errBothSilent means that both servers are alive and fail to answer in the same way.
var errBothSilent = errors.New("neither side answers")

// anyReply stands for the answer of a side if the other has none.
const anyReply = "a reply"

// explain completes d, which names a command, with the meaning of the errors from reading its reply. At least one of them is not nil.
func (bed *testbed) explain(ctx context.Context, d *difference, errs [2]error) (*difference, error) {
	for i, err := range errs {
		if d.answers[i] = anyReply; err == nil {
			continue
		}
		if ctx.Err() == nil {
			if failed := bed.sides[i].failure(ctx, d.what); failed != nil {
				bed.enterHang(ctx, failed)
				return bed.withOtherSide(ctx, failed), nil
			}
		}
		if ctx.Err() != nil {
			for side, err := range errs {
				if client.IsTimeout(err) {
					bed.sides[side].stalled.Store(true)
				}
			}
			return nil, ctx.Err()
		}
		_, malformed := errors.AsType[*resp.FormatError](err)
		switch d.side = i; {
		case client.IsTimeout(err):
			d.answers[i] = "nothing"
			bed.sides[i].missedReplies++
		case malformed:
			d.answers[i] = "malformed reply"
		default:
			d.answers[i] = "closed"
		}
	}
	if d.answers[oracleSide] == d.answers[targetSide] {
		return nil, fmt.Errorf("%s: %w: %w", d.what, errBothSilent, errs[oracleSide])
	}
	return d, nil
}

// explainTimeout records a hang of the target, if that is why an episode has ended with an error.
func (bed *testbed) explainTimeout(ctx context.Context, err error) {
	if !client.IsTimeout(err) || errors.Is(err, errBothSilent) {
		return
	}
	if d := bed.sides[targetSide].failure(ctx, "set-up"); d != nil {
		bed.enterHang(ctx, d)
	}
}

// enterHang adds a hang of the target to the register. No driver sees a hang, and the commands may be those of a probe or a reduction, which
// become no candidate. The reference is checked first, so it does not hang too.
func (bed *testbed) enterHang(ctx context.Context, d *difference) {
	if d.failed.Check == record.Hang && d.side == targetSide {
		register.BuildOf(bed.sides[targetSide].driver).Add(ctx, failure.Hang, d.log)
	}
}

// withOtherSide returns the crash of the target if both sides have crashed, and otherwise d.
func (bed *testbed) withOtherSide(ctx context.Context, d *difference) *difference {
	if d.failed.Check != record.Crash {
		return d
	}
	switch other := bed.sides[1-d.side].failure(ctx, "the same commands"); {
	case other == nil || other.failed.Check != record.Crash:
		return d
	case d.side == targetSide:
		return d.with(other)
	default:
		return other.with(d)
	}
}

// loggedReports returns the new crash reports of servers that keep running, such as those of UBSan or of a panicked thread.
// A process yields each report once.
func (bed *testbed) loggedReports() (found []*difference) {
	for _, s := range bed.sides {
		for r := crash.Survived(s.node); r != nil; r = crash.Survived(s.node) {
			d := &difference{window: -1, failed: record.Survived(r), side: s.index, what: s.name + ": logged " + r.Key(), harmless: true, log: s.node.Log()}
			if at := slices.IndexFunc(found, func(o *difference) bool { return o.failed.Identity == d.failed.Identity && o.side != d.side }); at >= 0 {
				found[at] = d.with(found[at])
			} else {
				found = append(found, d)
			}
		}
	}
	return found
}
