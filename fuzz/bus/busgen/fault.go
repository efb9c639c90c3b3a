package busgen

import (
	"slices"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The model is the bundled node's core, with which the generator predicts what a packet does. It is also code under test, so it runs only under
// package guard. This file handles its panics and loops.

// onModel calls work with a scheduler in the state before the episode's first op. Package guard catches a panic or an endless loop of the model, and
// onModel returns that bug, or nil.
func (e *Episode) onModel(work func(*scheduler)) *guard.Bug {
	return guard.Run(func(p *guard.Progress) { work(e.scheduler(p)) })
}

// breaksCodec reports whether the bus codec panics or loops on the bytes of an op, or on a packet that they complete. Package guard has then
// recorded that finding, and the episode can go on without the op.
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

// attempt is the op that the model is trying, together with the ops before it.
type attempt struct {
	before []Op
	op     Op
}

// episode returns the ops that have led to a bug of the model, as an episode for the target alone. a is nil if the model has failed before the first
// op.
func (a *attempt) episode(met []int, d bus.Dialect, fault *guard.Bug) *Episode {
	e := &Episode{Met: met, Solo: true, Dialect: d, Fault: fault, mem: &arena{}}
	if a != nil {
		e.Ops = append(slices.Clip(a.before), a.op)
	}
	e.done = plainScript(e.Ops)
	return e
}

// plainScript turns ops into a script without asking the model what they do. The script therefore waits for nothing, and has no fences (the PINGs
// that show when a node has processed the packets before them).
func plainScript(ops []Op) *Script {
	s := &Script{}
	for i, op := range ops {
		s.Steps = append(s.Steps, Step{Op: i, Do: op.Do, Link: op.Link, Frame: op.Frame, Cuts: op.Cuts, Times: op.Times, Args: op.Args})
	}
	return s
}
