package calibrate

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/app/calibrate/tape"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
)

const (
	// Cases mostly wait, so at least minMutantsPerCPU mutants are tried at once for each processor. maxMutantsPerCPU limits how many servers start
	// together.
	minMutantsPerCPU = 3
	maxMutantsPerCPU = 16
	// startAttempts is how often a mutant must fail to start before it counts as killed, so that a single failure of the machine does not kill it.
	startAttempts = 2
	// Tapes (the recorded inputs of a node's core in one case) are replayed in batches. The size of a batch starts at firstTapes, which is enough to kill
	// most mutants, and doubles up to maxTapes.
	firstTapes = 4
	maxTapes   = 64
	// A strong candidate is a case in which a mutant changes a reply to a client, and a weak one is a case in which it changes only something else. The
	// search for strong ones ends once it has found more than candidatesPerRun weak ones for each case that may run.
	candidatesPerRun = 32
	// unmutated is the number of the node without a mutant. Mutants count from 1.
	unmutated = 0
)

// Mutation selects mutants, and limits the work on each.
type Mutation struct {
	// Patterns are files, directories and functions. None selects all.
	Patterns []string
	Shard    campaign.Shard
	// Record is the file that keeps the verdicts, so that a later run can resume.
	Record string
	// Limit is how many cases run for each mutant at most. A negative one is no limit.
	Limit int
}

// selectMutants returns all mutants, their overlay, and the numbers of the selected ones.
func (m Mutation) selectMutants() (overlay *faults.Overlay, all []faults.Mutant, numbers []int, err error) {
	if overlay, all, err = faults.Mutate(".", faults.Mutated); err == nil {
		numbers, err = faults.SelectMutants(all, m.Patterns)
	}
	return overlay, all, OfShard(numbers, m.Shard), err
}

// List returns the selected mutants.
func (m Mutation) List() (out []faults.Mutant, err error) {
	_, all, numbers, err := m.selectMutants()
	for _, n := range numbers {
		out = append(out, all[n-1])
	}
	return out, err
}

// mutator is the state of one call of [Mutants].
type mutator struct {
	*engine
	limit int

	mu sync.Mutex // guards killers, the record and Progress
	// killers has for each function the cases that have killed one of its mutants. They are the most likely to kill the next.
	killers map[string]map[string]bool
}

// Mutants tries the selected mutants and returns their verdicts, including those of earlier runs that still hold.
func Mutants(ctx context.Context, o Options, selection Mutation) (_ []faults.Trial, err error) {
	e, err := newEngine(o)
	if err != nil {
		return nil, err
	}
	overlay, all, numbers, err := selection.selectMutants()
	if err == nil {
		err = errors.Join(overlay.Tape(), e.cacheIn(filepath.Join(filepath.Dir(selection.Record), "mutants")))
	}
	if err != nil {
		return nil, err
	}
	record, err := faults.OpenTrials(selection.Record, digestOfCases(o.Cases...))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, record.Close()) }()
	closeAll, err := e.build(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeAll()) }()
	m := &mutator{engine: e, limit: selection.Limit, killers: map[string]map[string]bool{}}
	trials := make([]*faults.Trial, len(numbers))
	var untried []int // indexes of numbers
	for i, number := range numbers {
		mutant := &all[number-1]
		if _, ok := faults.WithoutEffect(mutant); ok {
			trials[i] = &faults.Trial{Mutant: *mutant, Verdict: faults.NoEffect}
		} else if t, known := record.Get(mutant); known && t.Verdict != faults.Undecided {
			trials[i] = &t
			m.note(&t)
		} else {
			untried = append(untried, i)
		}
	}
	if len(untried) > 0 {
		if err := e.traceCases(ctx, len(all)+1); err != nil {
			return present(trials), err
		}
	}
	group, trying := errgroup.WithContext(ctx)
	group.SetLimit(m.atOnce())
	for _, i := range untried {
		if trying.Err() != nil {
			break
		}
		group.Go(func() error {
			t, err := m.try(trying, &all[numbers[i]-1], numbers[i])
			if err != nil {
				return err
			}
			m.mu.Lock()
			defer m.mu.Unlock()
			trials[i] = &t
			m.note(&t)
			return record.Put(t)
		})
	}
	if err = group.Wait(); err == nil {
		err = ctx.Err()
	}
	return present(trials), err
}

// atOnce returns how many mutants are tried at a time. If the cases per mutant are limited, it is raised to as many mutants as can run all their cases
// within Parallel, up to maxMutantsPerCPU for each processor.
func (m *mutator) atOnce() int {
	n := minMutantsPerCPU * resources.CPUs()
	if m.limit > 0 {
		n = max(n, min(m.Parallel/m.limit, maxMutantsPerCPU*resources.CPUs()))
	}
	return n
}

// note remembers the case that killed a mutant, or prints a mutant that no case has killed.
func (m *mutator) note(t *faults.Trial) {
	function := t.File + " " + t.Func
	switch {
	case t.Case != "" && m.killers[function] == nil:
		m.killers[function] = map[string]bool{t.Case: true}
	case t.Case != "":
		m.killers[function][t.Case] = true
	case t.Verdict != faults.Killed && (t.Verdict != faults.Undecided || t.Played > 0):
		fmt.Fprintf(m.Progress, "%-9s %s\n", t.Verdict, &t.Mutant)
	}
}

// try runs the cases that reach a mutant until one kills it.
func (m *mutator) try(ctx context.Context, mutant *faults.Mutant, number int) (t faults.Trial, err error) {
	t = faults.Trial{Mutant: *mutant, Verdict: faults.Unreached}
	cases, _ := partition(shortestFirst(m.Cases), func(c *scenario.Case) bool { return m.traces[c.Name()].sites[mutant.Site] != 0 })
	if len(cases) == 0 {
		return t, nil
	}
	m.mu.Lock()
	killers := m.killers[mutant.File+" "+mutant.Func]
	likely, others := partition(cases, func(c *scenario.Case) bool { return killers[c.Name()] })
	m.mu.Unlock()
	t.Verdict = faults.Survived
	left := m.limit
	if left < 0 {
		left = len(cases)
	}
	for batch, err := range m.candidates(ctx, mutant, number, append(likely, others...)) {
		if err != nil {
			return t, err
		}
		n := min(len(batch), left)
		left -= n
		if err := m.runBatch(ctx, &t, number, batch[:n]); err != nil || t.Verdict == faults.Killed {
			return t, err
		}
		if n < len(batch) {
			t.Verdict = faults.Undecided
			break
		}
	}
	return t, nil
}

// runBatch runs cases on a mutant until one fails, and adds the result to t.
func (m *mutator) runBatch(ctx context.Context, t *faults.Trial, number int, cases []*scenario.Case) (err error) {
	if len(cases) == 0 {
		return nil
	}
	node, err := m.startMutant(ctx, t, number)
	if node == nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	var o faults.Outcome
	if err := m.search(ctx, &o, subject{Driver: node}, cases); err != nil {
		return err
	}
	t.Played += o.Played
	if o.Detected() {
		t.Verdict, t.Case, t.Title = faults.Killed, o.Case, o.Title
	}
	return nil
}

// startMutant opens the node with a mutant. A mutant that keeps the node from starting counts as killed, and the driver is then nil. After each failed
// start, the node must start without the mutant. If it does not, the machine is to blame, and startMutant returns an error.
func (m *mutator) startMutant(ctx context.Context, t *faults.Trial, number int) (oracle.Driver, error) {
	var failure error
	for range startAttempts {
		node, err := m.start(ctx, number)
		if err == nil {
			return node, nil
		}
		failure = err
		control, err := m.start(ctx, unmutated)
		if err == nil {
			err = control.Close()
		}
		if err != nil {
			return nil, fmt.Errorf("%s: no verdict, because the node does not start without this mutant either: %w", &t.Mutant, err)
		}
	}
	t.Verdict, t.Title = faults.Killed, failure.Error()
	return nil, nil
}

type batches = iter.Seq2[[]*scenario.Case, error]

// candidates yields, in batches, the cases that might kill a mutant. For a mutant in the node's core, it replays the cases' tapes to choose. The cases in
// which the mutant changes a reply to a client are yielded as soon as they are found, so most mutants are killed after a few tapes. The cases in which it
// changes nothing are left out.
func (m *mutator) candidates(ctx context.Context, mutant *faults.Mutant, number int, cases []*scenario.Case) batches {
	return func(yield func([]*scenario.Case, error) bool) {
		if !mutant.InCore() {
			yield(cases, nil)
			return
		}
		var by [tape.Asked + 1][]*scenario.Case
		for rest, size := cases, firstTapes; len(rest) > 0; size = min(2*size, maxTapes) {
			dirs := make([]string, min(size, len(rest)))
			for i := range dirs {
				dirs[i] = m.traces[rest[i].Name()].dir
			}
			differ, err := m.replayer.compare(ctx, number, dirs)
			if err != nil {
				yield(nil, err)
				return
			}
			if differ == nil { // the mutant crashes or hangs the replayer
				by[tape.Asked], rest = rest, nil
			}
			for i, d := range differ {
				by[d] = append(by[d], rest[i])
			}
			if !yield(by[tape.Asked], nil) {
				return
			}
			by[tape.Asked], rest = nil, rest[len(differ):]
			if m.limit >= 0 && len(by[tape.Plain])+len(by[tape.Times]) > candidatesPerRun*m.limit {
				break
			}
		}
		likely, others := partition(append(by[tape.Plain], by[tape.Times]...), seesMoreThanReplies)
		yield(append(likely, others...), nil)
	}
}

// seesMoreThanReplies reports whether a case waits for packets or pushes, or reads nodes.conf.
func seesMoreThanReplies(c *scenario.Case) bool {
	for _, st := range c.Steps() {
		if text := st.Text(); strings.Contains(text, " recv ") || strings.HasSuffix(text, " conf") {
			return true
		}
	}
	return false
}

// partition keeps the order of the cases in both results.
func partition(cases []*scenario.Case, match func(*scenario.Case) bool) (matching, others []*scenario.Case) {
	for _, c := range cases {
		if match(c) {
			matching = append(matching, c)
		} else {
			others = append(others, c)
		}
	}
	return matching, others
}
