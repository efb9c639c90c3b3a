package swarm

import (
	"context"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/reduce"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage/confirm"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
)

// reducer makes a trace smaller while the target still shows a violation.
type reducer struct {
	*Engine
	// runCandidate returns the run of a trace, with the violation if it has it.
	runCandidate func(*trace.Trace, drive.Options) sighting
	// ctx ends the reduction.
	ctx context.Context
	// best is the latest run that reproduced the violation, and earlier holds the previous such runs.
	best    sighting
	earlier []sighting
	tries   int
	// chances is how often a candidate is run before it counts as passing.
	chances int
	// passed has the names of the candidates that have passed.
	passed sync.Map
	// missed is set once a candidate has failed in one run and passed in the next.
	missed atomic.Bool
	// careful is set if the reduction began with a short trace. An earlier reduction may have stopped there because a reused cluster misled it.
	careful bool
}

// reductionPatience is the timeout for a reduction's runs. The result is confirmed with [drive.Patience].
const reductionPatience = 1500 * time.Millisecond

// maxChances bounds the runs of a candidate for a violation that does not always reproduce.
const maxChances = 4

// reduce returns successively smaller runs with a violation, from the first to the smallest.
func (e *Engine) reduce(ctx context.Context, first sighting, p subject.Proof, run func(*trace.Trace, drive.Options) sighting) (runs []sighting, tries int) {
	r := &reducer{Engine: e, runCandidate: run, ctx: ctx, best: first, chances: 1, careful: len(first.Trace.Steps) <= 2*subject.FewSteps}
	if p.Hits < p.Runs {
		r.chances = min(maxChances, 2*p.Runs/max(1, p.Hits))
	}
	passes := []func(){
		r.dropEpisodes, r.wakeThreads, r.followEvidence, r.dropWaits, r.dropSetup, r.dropClasses, r.dropParts, r.replaceByLoad,
		r.paceIfFlaky, r.dropFeatures, r.paceIfFlaky, r.dropSteps, r.simplify, r.replaceBySleep, r.dropSteps,
		r.replaceByPlainest, r.dropArguments, r.simplifyNumbers, r.dropSteps, r.simplify, r.dropSetup,
	}
	if r.trace().Virtual {
		passes = r.virtualPasses()
	}
	for _, pass := range passes {
		if ctx.Err() == nil {
			pass()
		}
	}
	return append(r.earlier, r.best), r.tries
}

func (r *reducer) trace() *trace.Trace { return r.best.Trace }

// width is how many candidates run at once. Those that mostly wait cost little.
func (r *reducer) width() int {
	const ifSlow, otherwise, slow = 4, 2, 200 * time.Millisecond
	if r.trace().Virtual {
		return 1
	}
	if r.best.Waited || r.needsFresh() || r.best.Took > slow {
		return ifSlow
	}
	return otherwise
}

// isSlow reports whether a step may make a run wait for seconds.
func isSlow(s trace.Step) bool {
	const long = 500 // milliseconds; that is longer than the rest of a run
	switch s.Verb {
	case trace.Sleep, trace.Await:
		return s.N > long
	case trace.Kill, trace.Truncate, trace.Sync:
		return true
	case trace.Check:
		return s.Args[0] == trace.AfterRestart
	}
	return s.Is("SHUTDOWN") || s.Is("CLUSTER", "FAILOVER")
}

// try runs candidates concurrently, and takes the first that shows the violation. It returns the indexes of all that do. In virtual time no run
// waits, so they run sequentially, up to the first hit.
func (r *reducer) try(spares int, candidates ...*trace.Trace) (hits []int) {
	if r.ctx.Err() != nil {
		return nil
	}
	if r.trace().Virtual && len(candidates) > 1 {
		if at := slices.IndexFunc(candidates, func(t *trace.Trace) bool { return r.try(spares, t) != nil }); at >= 0 {
			return []int{at}
		}
		return nil
	}
	results := make([]chan sighting, len(candidates))
	o := drive.Options{Fresh: r.needsFresh(), Spares: spares, Patience: reductionPatience, Only: r.best.Check}
	o.Limit = 2*r.best.Took + 2*loadTime // a candidate that passes may otherwise wait for a failover or a restart
	for i, t := range candidates {
		results[i] = make(chan sighting, 1)
		go func() { results[i] <- r.attempt(t, o) }()
	}
	best := r.best
	for i, result := range results {
		if s := <-result; s.Violation != nil {
			if hits = append(hits, i); len(hits) == 1 {
				r.earlier, best = append(r.earlier, best), s
			}
		}
	}
	r.best, r.tries = best, r.tries+len(candidates)
	return hits
}

// attempt runs a candidate. In real time a short one must fail twice, or a lucky run could remove the step that orders the others.
func (r *reducer) attempt(t *trace.Trace, o drive.Options) sighting {
	if _, passed := r.passed.Load(nameOf(t)); passed {
		return sighting{}
	}
	s := r.seek(t, o)
	if s.Violation != nil && !t.Virtual && len(t.Steps) <= 2*subject.FewSteps {
		o.Fresh, o.Spares = o.Fresh || r.careful, max(o.Spares, 1)
		if s = r.seek(t, o); s.Violation == nil {
			r.missed.Store(true)
		}
	}
	if s.Violation == nil && s.Complete {
		r.passed.Store(nameOf(t), true)
	}
	return s
}

func (r *reducer) seek(t *trace.Trace, o drive.Options) (s sighting) {
	for n := 0; n < r.chances && s.Violation == nil; n++ {
		s = r.runCandidate(t, o)
	}
	return s
}

// spares is how many clusters to keep ready. A violation that ends a run also ends its cluster.
func (r *reducer) spares() int {
	if r.best.Spent || r.needsFresh() {
		return 2 * confirm.UsualRound // leftover clusters are used to confirm the result
	}
	return 0
}

// dropFrom removes as many of n parts as it can. without returns the trace that lacks those with the given indexes.
func (r *reducer) dropFrom(n int, without func(gone map[int]bool) *trace.Trace) {
	left, gone := make([]int, n), map[int]bool{}
	for i := range left {
		left[i] = i
	}
	also := func(spans ...reduce.Span) map[int]bool {
		more := maps.Clone(gone)
		for _, span := range spans {
			for _, i := range left[span.Lo:span.Hi] {
				more[i] = true
			}
		}
		return more
	}
	for batch := range reduce.Batches(r.ctx, r.width(), func() int { return len(left) }) {
		var candidates []*trace.Trace
		for _, span := range batch {
			candidates = append(candidates, without(also(span)))
		}
		var needless []reduce.Span
		for _, i := range r.try(r.spares(), candidates...) {
			needless = append(needless, batch[i])
		}
		if len(needless) > 1 && r.try(r.spares(), without(also(needless...))) == nil {
			needless = needless[:1]
		}
		gone = also(needless...)
		left = slices.DeleteFunc(left, func(i int) bool { return gone[i] })
	}
}

func (r *reducer) needsFresh() bool { return needsFresh(r.trace(), r.best.Signature()) }

// needsFresh reports whether a reused cluster could show the violation for a reason other than the trace.
func needsFresh(t *trace.Trace, s failure.Signature) bool { return s.Leaks() || hasHistory(t) }

func hasHistory(t *trace.Trace) bool { return len(t.Episodes()) > 1 }

// dropEpisodes tries a trace with a mere reset in the place of its history, and otherwise without each earlier episode.
func (r *reducer) dropEpisodes() {
	episodes := r.trace().Episodes()
	history, last := episodes[:len(episodes)-1], episodes[len(episodes)-1]
	if len(history) == 0 || r.try(r.spares(), last.After([]*trace.Trace{last.With(nil)})) != nil {
		return
	}
	r.dropFrom(len(history), func(gone map[int]bool) *trace.Trace {
		return last.After(slices.DeleteFunc(slices.Clone(history), func(t *trace.Trace) bool { return gone[slices.Index(history, t)] }))
	})
}

// dropSetup tries fewer nodes, and no startup options.
func (r *reducer) dropSetup() {
	t := r.trace()
	features := setupFeatures(&t.Setup)
	shapes := trace.Shapes
	if r.menu != nil { // a saved trace comes without one
		shapes = r.menu.Shapes
	}
	smaller := func(t *trace.Trace) (candidates []*trace.Trace) {
		for _, shape := range shapes {
			if len(shape) < len(t.Nodes) && (len(shape) > 1 || r.best.Check != record.Replicas) {
				candidates = append(candidates, t.On(shape))
			}
		}
		return candidates
	}
	if bare := r.traits.without(t, features...); features != nil && r.try(0, append(smaller(bare), bare)...) != nil {
		return
	}
	if r.try(0, smaller(t)...); len(features) > 1 && len(t.Steps) <= subject.FewSteps {
		t = r.trace()
		r.dropFrom(len(features), func(gone map[int]bool) *trace.Trace {
			return r.traits.without(t, slices.DeleteFunc(slices.Clone(features), func(f string) bool { return !gone[slices.Index(features, f)] })...)
		})
	}
}

// drop tries the trace without some steps, if it has any of them.
func (r *reducer) drop(spares int, gone func(trace.Step) bool) bool {
	t := r.trace()
	return !slices.ContainsFunc(t.Steps, gone) || r.try(spares, keeping(t, func(i int) bool { return !gone(t.Steps[i]) })) != nil
}

// isOfEvent reports whether a drawn step is the operator's.
func isOfEvent(s *trace.Step) bool {
	return slices.Contains([]string{"", "op", trace.Observer}, s.Conn) || s.Is("SHUTDOWN")
}

// dropWaits tries without the events, which make every later run slow.
func (r *reducer) dropWaits() {
	needsCheck := r.best.Check == record.Restarts || r.best.Check == record.Migrates
	if !r.drop(0, func(s trace.Step) bool {
		if s.Verb == trace.Reset || s.Verb == trace.Check && needsCheck {
			return false
		}
		showsIt := s.Conn == trace.Observer && strings.Contains(r.best.Detail, s.Actor())
		return isOfEvent(&s) && !s.Is("CONFIG") && !showsIt
	}) {
		r.drop(0, isSlow)
	}
}

// dropClasses tries without large classes of commands. That takes fewer crashes than halving does.
func (r *reducer) dropClasses() {
	if len(r.trace().Steps) <= manySteps {
		return
	}
	having := func(trait func(*cmdgen.Command) bool) func(trace.Step) bool {
		return func(s trace.Step) bool {
			c := r.traits.catalog.Named(s.Args)
			return s.IsCommand() && c != nil && trait(c)
		}
	}
	drop := func(trait func(*cmdgen.Command) bool) bool { return r.drop(r.spares(), having(trait)) }
	if !drop(func(c *cmdgen.Command) bool { return !c.Keyed }) {
		drop((*cmdgen.Command).Reshapes)
		drop(func(c *cmdgen.Command) bool { return c.Name == "config|set" })
		drop(func(c *cmdgen.Command) bool { return c.Keyed })
	}
	drop(func(c *cmdgen.Command) bool { return c.Keyed && !c.Write })
}

// dropFeatures tries without all the steps of a kind.
func (r *reducer) dropFeatures() {
	if len(r.trace().Steps) <= subject.FewSteps {
		return
	}
	t, index := r.trace(), map[string]int{}
	kindOf := func(s trace.Step) string { return append(r.traits.featuresOf(&s), string(s.Verb))[0] }
	for _, s := range t.Steps {
		if _, seen := index[kindOf(s)]; !seen {
			index[kindOf(s)] = len(index)
		}
	}
	r.dropFrom(len(index), func(gone map[int]bool) *trace.Trace {
		return keeping(t, func(i int) bool { return !gone[index[kindOf(t.Steps[i])]] })
	})
}

// keeping returns a trace with some of its steps. A pipeline that loses its last step is sent by the one before. A trace in virtual time
// keeps all its sleeps.
func keeping(t *trace.Trace, keep func(int) bool) *trace.Trace {
	var steps []trace.Step
	for i, s := range t.Steps {
		switch last := len(steps) - 1; {
		case t.Virtual && isSleep(s):
			steps = appendSleep(steps, s.N)
		case keep(i):
			steps = append(steps, s)
		case last >= 0 && sendsQueued(&s, &steps[last]):
			steps[last].Verb = trace.Do
		}
	}
	return t.With(steps)
}

// sendsQueued reports whether a step ends the pipeline of the one before.
func sendsQueued(s, before *trace.Step) bool {
	return before.Verb == trace.Queue && before.Actor() == s.Actor() && s.Verb != trace.Queue
}

func (r *reducer) dropSteps() {
	t := r.trace()
	removable := indexesOf(t, func(s trace.Step) bool { return !t.Virtual || !isSleep(s) })
	r.dropFrom(len(removable), func(gone map[int]bool) *trace.Trace {
		return keeping(t, func(i int) bool { return !gone[slices.Index(removable, i)] })
	})
}

// manySteps is the length above which a trace is cut in large parts.
const manySteps = 48

// dropParts tries without each eighth of a long trace, for as long as the trace shrinks. It keeps the steps that prepare the nodes.
func (r *reducer) dropParts() {
	const parts = 8
	for length := math.MaxInt; len(r.trace().Steps) > manySteps && len(r.trace().Steps) < length; {
		t := r.trace()
		length = len(t.Steps)
		r.dropFrom(parts, func(gone map[int]bool) *trace.Trace {
			return keeping(t, func(i int) bool { return !gone[i*parts/length] || preparesNodes(&t.Steps[i]) })
		})
	}
}
