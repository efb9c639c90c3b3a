package calibrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	registry "github.com/slotdiff/slotdiff/app/calibrate/faults"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/harness/witness/panel"
	"github.com/slotdiff/slotdiff/oracle"
)

// Leniency says how many faults get past --oracle recorded:any.
type Leniency struct {
	Tried int `json:"tried"`
	// Common counts the faults in behavior that all references share: Redis's recorded answers catch the fault in a case that every reference has answered
	// completely.
	Common int `json:"common"`
	// Missed names the faults among Common that no case catches under recorded:any.
	Missed []string `json:"missed"`
}

// TooMany reports whether more than 5 % are missed.
func (l *Leniency) TooMany() bool { return 20*len(l.Missed) > l.Common }

// WriteText prints the result.
func (l *Leniency) WriteText(w io.Writer) error {
	_, err := fmt.Fprintf(w, "%d of %d faults are in behavior that all references have; recorded:any catches %d of them (%.1f %%)\n",
		l.Common, l.Tried, l.Common-len(l.Missed), 100*float64(l.Common-len(l.Missed))/float64(max(1, l.Common)))
	return err
}

// Any measures how many faults --oracle recorded:any catches. It tries only the cases that a fault is known to fail, if there are any, so
// the result is a lower bound.
func Any(ctx context.Context, o Options, faults []registry.Fault) (_ *Leniency, err error) {
	plain, err := newEngine(o)
	if err != nil {
		return nil, err
	}
	lenient, err := newEngine(o)
	if err != nil {
		return nil, err
	}
	if lenient.references, err = witness.All(); err != nil {
		return nil, err
	}
	all := registry.Faults()
	overlay, _, err := registry.Trace(".", all)
	if err != nil {
		return nil, err
	}
	closeAll, err := plain.build(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, closeAll()) }()
	lenient.clean, lenient.Parallel = plain.clean, max(1, plain.Parallel/faultsAtOnce)
	common := map[*scenario.Case]bool{}
	for _, c := range o.Cases {
		common[c] = allCanJudge(lenient.references, c)
	}

	l := &Leniency{Missed: []string{}}
	var counting sync.Mutex
	faults = slices.DeleteFunc(slices.Clone(faults), func(f registry.Fault) bool { return f.Hardened() }) // no reference has a hardened mode
	progress := plain.Progress
	plain.Progress = io.Discard
	_, err = plain.forEach(ctx, faults, func(f *registry.Fault, out *registry.Outcome) (err error) {
		node, err := plain.start(ctx, numberOf(all, f))
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, node.Close()) }()
		cases := plain.knownToFail(f)
		if cases == nil {
			cases = plain.byRelevance(f)[0]
		}
		strict := *out
		if err := plain.searchTwice(ctx, &strict, node, slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool { return !common[c] })); err != nil {
			return err
		}
		if strict.Detected() {
			first := slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool { return c.Name() != strict.Case })
			if err := lenient.searchTwice(ctx, out, node, first, cases); err != nil {
				return err
			}
		}
		counting.Lock()
		defer counting.Unlock()
		l.Tried++
		if !strict.Detected() {
			return nil
		}
		l.Common++
		if !out.Detected() {
			l.Missed = append(l.Missed, f.Name)
			out.Doc = fmt.Sprintf("recorded:any misses it; against Redis, the case %s shows %s", strict.Case, strict.Title)
		}
		printOutcome(progress, out)
		return nil
	})
	slices.Sort(l.Missed)
	return l, err
}

// searchTwice looks for a case that detects the fault, first with the node's clock sped up, and then, if none does, in real time.
func (e *engine) searchTwice(ctx context.Context, o *registry.Outcome, node oracle.Driver, lists ...[]*scenario.Case) error {
	if err := e.search(ctx, o, subject{Driver: node}, lists...); err != nil || o.Detected() {
		return err
	}
	return e.search(ctx, o, subject{Driver: node, realTime: true}, lists...)
}

// allCanJudge reports whether every reference has answers to the whole of a case, and knows all its commands.
func allCanJudge(refs witness.References, c *scenario.Case) bool {
	steps, recordings := c.StepList(), refs.Of(c)
	for _, r := range recordings {
		if !r.End.Covers(len(steps)) {
			return false
		}
		for number, lines := range r.Answers {
			if panel.MissingCommand(lines, steps[number-1].Expect) != "" {
				return false
			}
		}
	}
	return len(recordings) == len(refs)
}
