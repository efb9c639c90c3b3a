package commands

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/slot"
)

// maxTail is the number of commands that are kept of a stream that is not shrunk.
const maxTail = 200

// tail returns the end of a stream. A failure may be due to any command of the last windows, so more is kept for a failure.
func tail(ops []cmdgen.Op, d *difference) []cmdgen.Op {
	n := maxTail
	if !d.differs() {
		n += DefaultWindow
	}
	first := max(0, len(ops)-n)
	for first > 0 && joins(ops, first-1, 1) && len(ops)-first < n+DefaultWindow { // a partial window would change how the server's reads are split
		first--
	}
	return ops[first:]
}

// shrinker reduces a stream to a short one that shows the same difference. It runs on the live nodes, in windows, so a try with
// thousands of commands takes a fraction of a second.
type shrinker struct {
	e   *Engine
	ctx context.Context
	// budget passes in the own time of the nodes. latest is when the campaign needs the result, however busy the machine is.
	budget clock.Deadline
	latest time.Time
	want   *difference
	topo   *cmdgen.Topology
	ops    []cmdgen.Op
	// last is the difference that ops show. It is nil if the stream did not reproduce it.
	last *difference
	// agreed is set if the stream was replayed and did not show the difference.
	agreed bool
	// minimal is set if the shrinker finished within its budget.
	minimal bool
	err     error
}

func (s *shrinker) hasTime() bool { return time.Now().Before(s.latest) && !s.budget.Passed() }

// reproduces replays the stream, and reports whether it shows the difference again.
func (s *shrinker) reproduces() bool {
	// One try at a hang takes most of the budget. A case that sends one command at a time finds it at once.
	if s.want.failed.Check != record.Hang && (s.findCrash() || s.try(s.topo, s.ops)) {
		return true
	}
	s.agreed = s.want.differs() && s.err == nil && s.ctx.Err() == nil && s.hasTime()
	return false
}

// shrink drops commands for as long as the stream shows the same difference: first those unrelated to the last command's slots, then
// shorter and shorter runs (ddmin). Then it tries a simpler topology, and drops settings, arguments and pipelines.
func (s *shrinker) shrink() {
	s.ends()
	s.runs()
	if s.e.bed.layout == cmdgen.LayoutPuppets {
		s.try(cmdgen.OwnsAll().WithConfig(s.topo.Config), s.ops)
	}
	s.settings()
	s.arguments()
	s.try(s.topo, oneAtATime(s.ops))
	s.minimal = s.hasTime()
}

// try is replay while there is time to shrink.
func (s *shrinker) try(t *cmdgen.Topology, ops []cmdgen.Op) bool {
	return s.hasTime() && s.replay(t, ops)
}

// replay runs ops, and keeps them if they show the difference.
func (s *shrinker) replay(t *cmdgen.Topology, ops []cmdgen.Op) bool {
	if s.err != nil || s.ctx.Err() != nil {
		return false
	}
	var got *difference
	if got, s.err = s.e.replay(s.ctx, t, ops, s.want); got == nil || got.cause() != s.want.cause() {
		return false
	}
	s.topo, s.last, s.ops = t, got, cutAt(ops, got)
	return true
}

// findCrash sends the last window one command at a time, and ends the stream with the one that the server does not survive. Every try that
// crashes costs a restart, so a search by halves would use up the budget.
func (s *shrinker) findCrash() bool {
	if s.want.failed.Check != record.Crash {
		return false
	}
	single := slices.Clone(s.ops)
	for i := max(0, len(single)-s.e.opts.Window-1); i < len(single); i++ {
		single[i].Last = true
	}
	if !s.try(s.topo, single) {
		return false
	}
	s.ops = single[:min(len(single), max(s.last.command+1, len(single)-s.e.opts.Window))]
	s.try(s.topo, s.ops[len(s.ops)-1:])
	return true
}

// settings drops the drawn directives that the difference does not need.
func (s *shrinker) settings() {
	if len(s.topo.Config) == 0 || s.try(s.topo.WithConfig(nil), s.ops) {
		return
	}
	for i := range slices.Backward(s.topo.Config) {
		s.try(s.topo.WithConfig(slices.Delete(slices.Clone(s.topo.Config), i, i+1)), s.ops)
	}
}

// ends tries the commands that are related to the last one, and then short tails.
func (s *shrinker) ends() {
	if few := related(s.ops); len(few) < len(s.ops) {
		s.try(s.topo, few)
	}
	for keep := 64; keep < len(s.ops)/2; keep *= 4 {
		if s.try(s.topo, s.ops[len(s.ops)-keep:]) {
			break
		}
	}
}

// runs drops runs of commands. The last one, which shows the difference, stays.
func (s *shrinker) runs() {
	for lo, hi := range reduce.Spans(s.ctx, func() int { return len(s.ops) - 1 }) {
		s.try(s.topo, slices.Concat(s.ops[:lo], s.ops[hi:]))
	}
}

// arguments drops arguments, the last first.
func (s *shrinker) arguments() {
	for i := len(s.ops) - 1; i >= 0; i-- {
		if s.ops[i].Mode != cmdgen.ModeCount {
			continue
		}
		for at := len(s.ops[i].Argv) - 1; at > 0; at-- {
			less := slices.Clone(s.ops)
			less[i].Argv = slices.Delete(slices.Clone(less[i].Argv), at, at+1)
			if s.try(s.topo, less); i >= len(s.ops) {
				return // the difference came earlier, and the stream was cut there
			}
		}
	}
}

// cutAt ends a stream at the command whose replies differ.
func cutAt(ops []cmdgen.Op, d *difference) []cmdgen.Op {
	inStream := d.window >= 0 && d.command >= 0 && d.command < len(ops)
	if !inStream || !d.differs() {
		return ops
	}
	return ops[:d.command+1]
}

// stateful are the commands that change the state of a connection.
var stateful = []string{"MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH", "ASKING", "READONLY", "READWRITE", "HELLO", "RESET"}

// related keeps the commands that share a slot with the last one, by any argument, or that change the state of its connection.
func related(ops []cmdgen.Op) []cmdgen.Op {
	last := ops[len(ops)-1]
	slots := map[uint16]bool{}
	for i := len(ops) - 1; i >= 0; i-- { // back to the MULTI, if the last one ends a transaction
		if ops[i].Conn != last.Conn {
			continue
		}
		for j, a := range ops[i].Argv {
			if j > 0 {
				slots[slot.Of(a)] = true
			}
		}
		if !last.Is("EXEC") || ops[i].Is("MULTI") {
			break
		}
	}
	var out []cmdgen.Op
	for i, o := range ops {
		keep := i == len(ops)-1 || o.Mode != cmdgen.ModeCount
		for j, a := range o.Argv {
			keep = keep || j > 0 && slots[slot.Of(a)]
		}
		switch {
		case o.ChangesTable(), o.Is("FLUSHALL"), o.Is("FLUSHDB"):
			keep = true
		case o.Conn == last.Conn:
			keep = keep || slices.ContainsFunc(stateful, o.Is)
		}
		if keep {
			out = append(out, o)
		}
	}
	return out
}

// replay runs ops on empty nodes and returns the difference that they show. Its command is an index into ops.
func (e *Engine) replay(ctx context.Context, t *cmdgen.Topology, ops []cmdgen.Op, want *difference) (*difference, error) {
	p := &session{bed: e.bed, coverage: newCoverage(e.catalog)}
	if want.what != "" {
		p.pass = func(d *difference) bool { // other differences must not hide the wanted one
			d.adoptName(want)
			return d.cause() != want.cause()
		}
	}
	d, err := e.execute(ctx, p, t, ops)
	switch {
	case d != nil && !d.differs() && d.cause() != want.cause():
		e.queue(t, tail(ops, d), d, 0, false)
	case d != nil:
		d.adoptName(want)
	case err == nil && !p.tainted && want.inSnapshot:
		d, err = p.snapshot(ctx)
	case err == nil && !p.tainted && want.failed.Check == record.Invariant:
		d, err = p.invariants(ctx)
	}
	for _, report := range e.bed.loggedReports() {
		if report.cause() != want.cause() {
			e.queue(t, tail(ops, report), report, 0, false)
			continue
		}
		d = report
		e.bed.sides[d.side].stop()
	}
	return d, err
}

// execute runs ops in a session, on empty nodes with the topology t.
func (e *Engine) execute(ctx context.Context, p *session, t *cmdgen.Topology, ops []cmdgen.Op) (*difference, error) {
	if err := e.reuse(ctx, t, ops); err != nil {
		return nil, err
	}
	e.lastSent = func() (*cmdgen.Topology, []cmdgen.Op) { return t, ops }
	done := 0
	for done < len(ops) {
		if ops[done].Mode == cmdgen.ModeAwait && !replyPending(ops[:done], ops[done].Conn) {
			done++ // the command that it waits for was dropped
			continue
		}
		w := &cmdgen.Window{}
		n := 0
		for n < len(ops)-done && joins(ops, done, n) {
			o := ops[done+n]
			if n == 0 {
				w.Reset(o.Conn, o.Mode)
				if cmdgen.Subscribes(o.Conn) && o.Mode == cmdgen.ModeCount {
					w.Mode = cmdgen.ModeMark
				}
			}
			if o.Mode != cmdgen.ModeAwait {
				id := p.coverage.cat.IDOf(o.Argv)
				w.Add(id, o.Argv...)
				w.Waits = w.Waits || o.Mode == cmdgen.ModeCount && p.coverage.cat.Blocks(id)
			}
			n++
		}
		p.send(w)
		d, err := p.receive(ctx)
		if errors.Is(err, errBothSilent) { // the command that would unblock a client was dropped
			e.bed.intact, p.tainted = false, true
			return nil, nil
		}
		if err != nil || p.tainted {
			return nil, err
		}
		if w.Mode == cmdgen.ModeSend {
			ops[done].Blocked = w.Blocked
		}
		if d != nil {
			d.command += done
			if !d.differs() {
				e.stopFailed()
			}
			return d, nil
		}
		done += n
	}
	return nil, nil
}

// adoptName renames a difference after want, if that was found by a state query which is now a command of the stream.
func (d *difference) adoptName(want *difference) {
	fromStateQuery := want.window < 0 && want.differs() && !want.inSnapshot
	if d.id == want.id && fromStateQuery {
		d.what = want.what
	}
}

// joins reports whether ops[done+n] may be in the window that begins at done.
func joins(ops []cmdgen.Op, done, n int) bool {
	if n == 0 {
		return true
	}
	first, before, o := ops[done], ops[done+n-1], ops[done+n]
	samePipeline := o.Conn == first.Conn && o.Mode == cmdgen.ModeCount && first.Mode == cmdgen.ModeCount
	return n < 1024 && !before.Last && samePipeline &&
		!before.ChangesTable() && !cmdgen.Subscribes(o.Conn)
}
