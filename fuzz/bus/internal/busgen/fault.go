package busgen

import (
	"slices"

	"github.com/slotdiff/slotdiff/internal/harness/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The model is code under test, so it runs only under package guard. This file has what happens if it fails.

// onModel gives work the scheduler before the episode's first op.
func (e *Episode) onModel(work func(*scheduler)) *guard.Bug {
	return guard.Run(func(p *guard.Progress) { work(e.scheduler(p)) })
}

// breaksCodec reports whether the codec fails on the bytes of an op, or on a packet that they complete. The guard has then recorded that
// finding, and the episode can go on without the op.
func (g *generator) breaksCodec(op *Op) bool {
	if op.Do != DoSend {
		return false
	}
	if guard.Try(g.Dialect, op.Frame) != nil {
		return true
	}
	g.sched.progress.Next(op.Frame)
	for packet := range g.sched.completed(op.Link, g.sched.stream(op)) {
		isWholeOp := len(packet) == len(op.Frame) && &packet[0] == &op.Frame[0]
		if !isWholeOp && guard.Try(g.Dialect, packet) != nil {
			return true
		}
	}
	return false
}

// attempt is an op with those before it.
type attempt struct {
	before []Op
	op     Op
}

// episode returns what has led to a fault of the model, as an episode for the target alone. a is nil if that has come before any op.
func (a *attempt) episode(met []int, d bus.Dialect, fault *guard.Bug) *Episode {
	e := &Episode{Met: met, Solo: true, Dialect: d, Fault: fault, mem: &arena{}}
	if a != nil {
		e.Ops = append(slices.Clip(a.before), a.op)
	}
	e.done = plainScript(e.Ops)
	return e
}

// plainScript makes a script without the model: it has no fences, and waits for nothing.
func plainScript(ops []Op) *Script {
	s := &Script{}
	for i, op := range ops {
		s.Steps = append(s.Steps, Step{Op: i, Do: op.Do, Link: op.Link, Frame: op.Frame, Cuts: op.Cuts, Times: op.Times, Args: op.Args})
	}
	return s
}
