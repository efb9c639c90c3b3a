package swarm

import (
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
)

// This file has the passes of a reduction that replace steps by plainer ones.

// pause is the time between two steps of a paced trace, in milliseconds. It lets a clock tick, and another node get its turn.
const pause = 5

// paced returns a trace with a pause after each step that sends something.
func paced(t *trace.Trace) *trace.Trace {
	var steps []trace.Step
	for _, s := range t.Steps {
		if steps = append(steps, s); !slices.Contains([]trace.Verb{trace.Queue, trace.Call, trace.Sleep, trace.Check}, s.Verb) {
			steps = append(steps, trace.Step{Verb: trace.Sleep, N: pause})
		}
	}
	return t.With(steps)
}

// paceIfFlaky paces a trace whose violation does not always reproduce.
func (r *reducer) paceIfFlaky() {
	if r.chances > 1 || r.missed.Load() {
		r.pace()
	}
}

// replaceBySleep finds the commands that only let time pass.
func (r *reducer) replaceBySleep() {
	const few = 8
	if r.trace().Commands() > few || r.missed.Load() {
		r.pace()
	}
}

// pace keeps pauses between the steps if the violation then reproduces every time. It drops what it can, and merges the pauses that are left.
func (r *reducer) pace() {
	const most = 200
	if len(r.trace().Steps) > most {
		return
	}
	best, earlier, chances := r.best, r.earlier, r.chances
	r.chances = 1
	if hits := r.try(r.spares(), slices.Repeat([]*trace.Trace{paced(r.trace())}, confirm.UsualRound)...); len(hits) < confirm.UsualRound {
		r.best, r.earlier, r.chances = best, earlier, chances
		return
	}
	r.missed.Store(false)
	t := r.trace()
	var others []int
	for i, s := range t.Steps {
		if s.Verb != trace.Sleep {
			others = append(others, i)
		}
	}
	r.dropFrom(len(others), func(gone map[int]bool) *trace.Trace {
		return joinSleeps(keeping(t, func(i int) bool { return !gone[slices.Index(others, i)] }))
	})
}

// joinSleeps merges consecutive sleeps. The sum is capped at two ticks of a server's timer, unless a single sleep is longer.
func joinSleeps(t *trace.Trace) *trace.Trace {
	const enough = 200
	var steps []trace.Step
	for _, s := range t.Steps {
		if last := len(steps) - 1; last >= 0 && s.Verb == trace.Sleep && steps[last].Verb == trace.Sleep {
			steps[last].N = max(s.N, steps[last].N, min(enough, steps[last].N+s.N))
		} else {
			steps = append(steps, s)
		}
	}
	return t.With(steps)
}

// simplify tries plain commands in a fixed order, on one connection and on one node.
func (r *reducer) simplify() {
	plain := func(verbs ...trace.Verb) func(*trace.Step) {
		return func(s *trace.Step) {
			if slices.Contains(verbs, s.Verb) {
				s.Verb, s.N = trace.Do, 0
			}
		}
	}
	edits := []func(*trace.Step){
		plain(trace.Send, trace.Queue), plain(trace.Tear, trace.Inline), plain(trace.Call), plain(trace.Await),
		func(s *trace.Step) {
			if s.Conn != "" {
				s.Conn = "c1"
			}
		},
		func(s *trace.Step) {
			if s.Node != "" {
				s.Node = trace.Master
			}
		},
	}
	t := r.trace()
	edited := func(chosen map[int]bool) *trace.Trace {
		steps := slices.Clone(t.Steps)
		for i := range steps {
			for at := range chosen {
				edits[at](&steps[i])
			}
		}
		return t.With(steps)
	}
	edits = slices.DeleteFunc(edits, func(edit func(*trace.Step)) bool {
		return !slices.ContainsFunc(t.Steps, func(s trace.Step) bool {
			old := s
			edit(&s)
			return s.Verb != old.Verb || s.Actor() != old.Actor()
		})
	})
	r.dropFrom(len(edits), edited)
}

// dropArguments tries the commands without each option.
func (r *reducer) dropArguments() {
	const most = 24
	type option struct{ step, lo, hi int }
	t := r.trace()
	var options []option
	for i, s := range t.Steps {
		c := r.traits.catalog.Named(s.Args)
		if !s.IsCommand() || c == nil || c.MayDial() {
			continue
		}
		lengths := c.Options()
		for at := len(c.Words); at < len(s.Args); at += max(1, lengths[s.Args[at]]) {
			if n := lengths[s.Args[at]]; n > 0 {
				options = append(options, option{i, at, min(at+n, len(s.Args))})
			}
		}
	}
	r.dropFrom(min(most, len(options)), func(gone map[int]bool) *trace.Trace {
		steps := slices.Clone(t.Steps)
		for i, o := range slices.Backward(options) {
			if args := steps[o.step].Args; gone[i] {
				steps[o.step].Args = slices.Concat(args[:o.lo], args[o.hi:])
			}
		}
		return t.With(steps)
	})
}

// ordinaryNumbers take the place of an extreme one. The second is for a time to live, a size or a limit, for which the first is too small.
var ordinaryNumbers = []string{"1", "100000"}

// simplifyNumbers replaces the extreme numbers that a violation does not need, so that they do not become part of the trigger. It leaves
// a command that may dial alone, because such a number can stand for 127.0.0.1.
func (r *reducer) simplifyNumbers() {
	for i := 0; i < len(r.trace().Steps) && r.trace().Commands() <= 2*subject.FewSteps; i++ {
		s := r.trace().Steps[i]
		if c := r.traits.catalog.Named(s.Args); !s.IsCommand() || c == nil || c.MayDial() || s.Is("CONFIG") {
			continue
		}
		for at, arg := range s.Args {
			if cmdgen.IsExtreme(arg) {
				r.try(r.spares(), withArgument(r.trace(), i, at, ordinaryNumbers)...)
			}
		}
	}
}

// withArgument returns a copy of a trace for each value of one argument of a step.
func withArgument(t *trace.Trace, step, at int, values []string) (candidates []*trace.Trace) {
	for _, value := range values {
		steps := slices.Clone(t.Steps)
		steps[step].Args = slices.Clone(steps[step].Args)
		steps[step].Args[at] = value
		candidates = append(candidates, t.With(steps))
	}
	return candidates
}

// replaceByPlainest finds the commands for which any other of a class would do, so that they do not become part of the trigger.
func (r *reducer) replaceByPlainest() {
	for i := 0; i < len(r.trace().Steps) && r.trace().Commands() <= 2*subject.FewSteps; i++ {
		s := r.trace().Steps[i]
		if !s.IsCommand() || s.Verb == trace.Await {
			continue
		}
		var candidates []*trace.Trace
		for _, cl := range classes {
			args := cl.plainest(s.Args, r.traits.catalog.Named(s.Args))
			if slices.Equal(args, s.Args) {
				break
			}
			if args != nil && r.mayUse(args) {
				steps := slices.Clone(r.trace().Steps)
				steps[i].Args = args
				candidates = append(candidates, r.trace().With(steps))
			}
		}
		r.try(r.spares(), candidates...)
	}
}

// mayUse is false for a command that the target lacks, or in which a client would stay blocked.
func (r *reducer) mayUse(args []string) bool {
	c := r.traits.catalog.Named(args)
	return c != nil && (!c.Blocks || r.opts.Target.Unblocks)
}

// awakeThreads is the directive with which a server uses its I/O threads under any load.
const awakeThreads = "io-threads-always-active"

// withAwakeThreads returns a trace that first wakes the I/O threads. It is nil if that would change nothing.
func (e *Engine) withAwakeThreads(t *trace.Trace) *trace.Trace {
	wake := trace.Step{Node: trace.All, Conn: "op", Verb: trace.Do, Args: wakeCommandOf(e.opts.Target)}
	isAwake := len(t.Steps) > 0 && wakesThreads(t.Steps[0])
	if wake.Args == nil || isAwake || !slices.Contains(setupFeatures(&t.Setup), startWith+"io-threads") {
		return nil
	}
	return t.With(append([]trace.Step{wake}, t.Steps...))
}

func (r *reducer) wakeThreads() {
	if t := r.withAwakeThreads(r.trace()); t != nil && len(t.Steps) > subject.FewSteps {
		r.try(r.spares(), t)
	}
}

// loadTime is how long a node is loaded before the other steps. Servers average their load over a second or two.
const loadTime = time.Second

// replaceByLoad is for a trace from which no large part can be removed. Most of its steps may only keep a node busy, which one step can do.
func (r *reducer) replaceByLoad() {
	load := trace.Step{Node: trace.Master, Verb: trace.Load, N: int(loadTime.Milliseconds())}
	if failing := r.failingSteps(); failing != nil {
		load.Node = failing[0].Node
	}
	t := r.trace()
	if len(t.Steps) <= manySteps || t.Steps[0].Verb == trace.Load {
		return
	}
	if r.try(r.spares(), t.With(append([]trace.Step{load}, t.Steps...))) != nil {
		r.followEvidence()
		r.dropParts()
		r.drop(r.spares(), func(s trace.Step) bool { return s.Verb == trace.Load })
	}
}
