package swarm

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/base/lazyre"
	"github.com/slotdiff/slotdiff/internal/fuzz/cmdgen"
	"github.com/slotdiff/slotdiff/internal/fuzz/shrink"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/swarm/trace"
)

// reducer makes a trace smaller while the target still shows a violation.
type reducer struct {
	*inquiry
	// ctx ends the reduction.
	ctx context.Context
	// best is the last run that has shown it, and earlier are those before.
	best    sighting
	earlier []sighting
	tries   int
}

// hastyPatience is that of a reduction's runs. The result is confirmed with the usual one.
const hastyPatience = 1500 * time.Millisecond

// reduce returns ever smaller runs with the violation, from the first to the smallest. complete is false if ctx has ended first.
func (in *inquiry) reduce(ctx context.Context, first sighting) (runs []sighting, tries int, complete bool) {
	r := &reducer{inquiry: in, ctx: ctx, best: first}
	for _, pass := range []func(){
		r.dropEpisodes, r.dropUnrelated, r.dropWaits, r.dropSetup, r.dropBeginning, r.dropClasses, r.dropFeatures, r.dropSteps,
		r.simplify, r.replaceBySleep, r.dropArguments, r.dropSteps, r.replaceByPing, r.dropSetup,
	} {
		pass()
	}
	return append(r.earlier, r.best), r.tries, ctx.Err() == nil
}

func (r *reducer) trace() *trace.Trace { return r.best.Trace }

// width is how many candidates run at once. Those that mostly wait cost little.
func (r *reducer) width() int {
	if r.best.Waited || r.needsFresh() || r.best.Took > time.Second || slices.ContainsFunc(r.trace().Steps, isSlow) {
		return 4
	}
	return 1
}

// isSlow reports whether a step may make a run wait for seconds.
func isSlow(s trace.Step) bool {
	return s.Verb == trace.Sleep && s.N > 500 || s.Verb == trace.Kill || s.Verb == trace.Truncate || s.Is("SHUTDOWN") ||
		s.Verb == trace.Sync || s.Is("CLUSTER", "FAILOVER") || s.Verb == trace.Check && s.Args[0] == trace.AfterRestart
}

// try runs candidates at once, and takes the first that shows the violation. It returns the indexes of all that do.
func (r *reducer) try(spares int, candidates ...*trace.Trace) (hits []int) {
	if r.ctx.Err() != nil {
		return nil
	}
	results := make([]chan sighting, len(candidates))
	o := drive.Options{Fresh: r.needsFresh(), Spares: spares, Patience: hastyPatience, Only: r.best.Check}
	o.Limit = 2*r.best.Took + time.Second // a candidate that passes may otherwise wait for a failover or a restart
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

// attempt runs a candidate. A short one with several nodes must fail twice, or luck could take away the step that puts the nodes in order.
func (r *reducer) attempt(t *trace.Trace, o drive.Options) sighting {
	s := r.onTarget(r.ctx, t, o, r.best.Signature())
	if s.Violation != nil && len(t.Nodes) > 1 && len(t.Steps) <= fewCommands {
		return r.onTarget(r.ctx, t, o, r.best.Signature())
	}
	return s
}

// spares is how many clusters to keep ready. A violation that ends a run also ends its cluster.
func (r *reducer) spares() int {
	if r.best.Spent || r.needsFresh() {
		return 2 * firstRound // those that are left over serve the proof
	}
	return 0
}

// dropFrom removes as many of n parts as it can. without returns the trace that lacks those with the given indexes.
func (r *reducer) dropFrom(n int, without func(gone map[int]bool) *trace.Trace) {
	left, gone := make([]int, n), map[int]bool{}
	for i := range left {
		left[i] = i
	}
	also := func(spans ...shrink.Span) map[int]bool {
		more := maps.Clone(gone)
		for _, span := range spans {
			for _, i := range left[span.Lo:span.Hi] {
				more[i] = true
			}
		}
		return more
	}
	for batch := range shrink.Batches(r.ctx, r.width(), func() int { return len(left) }) {
		var candidates []*trace.Trace
		for _, span := range batch {
			candidates = append(candidates, without(also(span)))
		}
		var needless []shrink.Span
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

// needsFresh reports whether a used cluster would show the violation for another reason than the trace.
func (r *reducer) needsFresh() bool { return r.best.Signature().Leaks() || hasHistory(r.trace()) }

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

// dropSetup tries fewer nodes, and none of what they start with.
func (r *reducer) dropSetup() {
	t := r.trace()
	features := setupFeatures(&t.Setup)
	shapes := trace.Shapes
	if r.menu != nil { // a saved trace comes without one
		shapes = r.menu.Shapes
	}
	smaller := func(t *trace.Trace) (candidates []*trace.Trace) {
		for _, shape := range shapes {
			if len(shape) < len(t.Nodes) && (len(shape) > 1 || r.best.Check != drive.Replicas) {
				candidates = append(candidates, t.On(shape))
			}
		}
		return candidates
	}
	if bare := r.triggers.without(t, features...); features != nil && r.try(0, append(smaller(bare), bare)...) != nil {
		return
	}
	if r.try(0, smaller(t)...); len(features) > 1 && len(t.Steps) <= fewCommands {
		t = r.trace()
		r.dropFrom(len(features), func(gone map[int]bool) *trace.Trace {
			return r.triggers.without(t, slices.DeleteFunc(slices.Clone(features), func(f string) bool { return !gone[slices.Index(features, f)] })...)
		})
	}
}

// drop tries the trace without some steps, if it has any of them.
func (r *reducer) drop(spares int, gone func(trace.Step) bool) bool {
	t := r.trace()
	return !slices.ContainsFunc(t.Steps, gone) || r.try(spares, keeping(t, func(i int) bool { return !gone(t.Steps[i]) })) != nil
}

// dropWaits tries without the events, which make every later run slow.
func (r *reducer) dropWaits() {
	needsCheck := r.best.Check == drive.Restarts || r.best.Check == drive.Migrates
	if !r.drop(0, func(s trace.Step) bool {
		if s.Verb == trace.Reset || s.Verb == trace.Check && needsCheck {
			return false
		}
		return s.Conn == "" || s.Conn == "op" && !s.Is("CONFIG") || s.Is("SHUTDOWN")
	}) {
		r.drop(0, isSlow)
	}
}

// dropUnrelated tries without the commands on other keys and connections than those that the violation or the crash report names.
func (r *reducer) dropUnrelated() {
	text := r.best.Detail + strings.Join(slices.Collect(maps.Values(r.best.Logs)), "")
	isKey := func(arg string) bool { return strings.HasPrefix(arg, "{") }
	named := map[string]bool{}
	for _, m := range quotedKey.FindAllStringSubmatch(text, -1) {
		named[m[1]] = true
	}
	isNamed := func(s trace.Step) bool {
		return s.Conn != "" && (strings.HasPrefix(text, s.Actor()+" ") || strings.HasPrefix(text, s.Actor()+":") ||
			slices.ContainsFunc(s.Args, func(arg string) bool { return named[arg] }))
	}
	unrelated := func(s trace.Step) bool { return s.IsCommand() && s.Conn != "op" && !isNamed(s) }
	if slices.ContainsFunc(r.trace().Steps, isNamed) && !r.drop(0, unrelated) {
		r.drop(0, func(s trace.Step) bool { return unrelated(s) && slices.ContainsFunc(s.Args, isKey) })
	}
}

var quotedKey = lazyre.New(`"(\{\w\}[\w-]+)"`)

// dropBeginning tries the end of a trace that a crash has cut short. It keeps the earlier directives only if the end is not enough.
func (r *reducer) dropBeginning() {
	t := r.trace()
	if r.best.Check != drive.Crash {
		return
	}
	for kept := 30; 2*kept < len(t.Steps); kept *= 4 {
		recent := func(i int) bool { return i >= len(t.Steps)-kept }
		if r.try(r.spares(), keeping(t, recent), keeping(t, func(i int) bool { return recent(i) || t.Steps[i].Is("CONFIG", "SET") })) != nil {
			return
		}
	}
}

// dropClasses tries without large classes of commands. That takes fewer crashes than halving does.
func (r *reducer) dropClasses() {
	having := func(trait func(*cmdgen.Command) bool) func(trace.Step) bool {
		return func(s trace.Step) bool {
			c := r.triggers.catalog.Named(s.Args)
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

// replaceByPing finds the commands for which any other would do, so that they do not become part of the trigger.
func (r *reducer) replaceByPing() {
	for i := 0; i < len(r.trace().Steps) && r.trace().Commands() <= fewCommands; i++ {
		if steps := slices.Clone(r.trace().Steps); steps[i].IsCommand() && !steps[i].Is("PING") {
			steps[i].Args = []string{"PING"}
			r.try(r.spares(), r.trace().With(steps))
		}
	}
}

// dropFeatures tries without all the steps of a kind.
func (r *reducer) dropFeatures() {
	t, index := r.trace(), map[string]int{}
	kindOf := func(s trace.Step) string { return append(r.triggers.featuresOf(&s), string(s.Verb))[0] }
	for _, s := range t.Steps {
		if _, seen := index[kindOf(s)]; !seen {
			index[kindOf(s)] = len(index)
		}
	}
	r.dropFrom(len(index), func(gone map[int]bool) *trace.Trace {
		return keeping(t, func(i int) bool { return !gone[index[kindOf(t.Steps[i])]] })
	})
}

// keeping returns a trace with some of its steps. A pipeline that loses its last step is sent by the one before.
func keeping(t *trace.Trace, keep func(int) bool) *trace.Trace {
	var steps []trace.Step
	for i, s := range t.Steps {
		if last := len(steps) - 1; keep(i) {
			steps = append(steps, s)
		} else if last >= 0 && steps[last].Verb == trace.Queue && steps[last].Actor() == s.Actor() && s.Verb != trace.Queue {
			steps[last].Verb = trace.Do
		}
	}
	return t.With(steps)
}

func (r *reducer) dropSteps() {
	t := r.trace()
	r.dropFrom(len(t.Steps), func(gone map[int]bool) *trace.Trace { return keeping(t, func(i int) bool { return !gone[i] }) })
}

// replaceBySleep finds the commands that only let time pass.
func (r *reducer) replaceBySleep() {
	const few, most = 8, 60
	t := r.trace()
	if t.Commands() <= few || len(t.Steps) > most {
		return
	}
	var steps []trace.Step
	for _, s := range t.Steps {
		steps = append(steps, s, trace.Step{Verb: trace.Sleep, N: 10})
	}
	if r.try(r.spares(), t.With(steps)) != nil {
		t = r.trace()
		r.dropFrom((len(t.Steps)+1)/2, func(gone map[int]bool) *trace.Trace {
			return keeping(t, func(i int) bool { return i%2 == 1 || !gone[i/2] })
		})
	}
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
		plain(trace.Send, trace.Queue), plain(trace.Tear), plain(trace.Call),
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
		c := r.triggers.catalog.Named(s.Args)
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
