package reduce

import (
	"context"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// trials answers the batches of a search. While it waits for one, it can run the candidates that will probably come next.
//
// Invariant: the search gets only the outcomes of complete runs, and only when it asks for them. So its result does not depend on what is run ahead.
type trials struct {
	ctx      context.Context
	original *scenario.Case
	opts     Options
	runs     *runs
	tried    map[string]bool // the texts of the variants that the search has asked for
	history  [][]hit         // the answer to each batch so far
}

// variant is a candidate that has been built and is valid.
type variant struct {
	index  int // in its batch
	c      *scenario.Case
	text   string
	likely bool
}

// untried builds the candidates, and adds them to tried. It leaves out those that are invalid or already there.
func untried(candidates []candidate, tried map[string]bool) (batch []variant) {
	for i, given := range candidates {
		c, err := verb.Validate(given.build())
		if err != nil {
			continue
		}
		if text := string(scenario.Format(c)); !tried[text] {
			tried[text] = true
			batch = append(batch, variant{index: i, c: c, text: text, likely: given.likely})
		}
	}
	return batch
}

// try runs a batch, and returns its hits. If the time runs out, it returns those that it has by then.
func (t *trials) try(candidates []candidate) []hit {
	batch := untried(candidates, t.tried)
	for t.ctx.Err() == nil && slices.ContainsFunc(batch, t.runs.isOpen) {
		t.runs.switchTo(t.ctx, t.foresee(batch))
		t.runs.wait()
	}
	hits := hitsOf(batch, t.runs.hasShown)
	t.history = append(t.history, hits)
	return hits
}

// foresee returns the variants that are worth running now, the most urgent first. The current batch's variants without an outcome lead.
// Then come the variants that the search will ask for if every guess is right. To find them, it repeats the search, with a guess in place of each
// missing outcome.
func (t *trials) foresee(current []variant) (open []variant) {
	ctx, stop := context.WithCancel(t.ctx)
	defer stop()
	guess := func(v variant) bool {
		if !t.runs.isOpen(v) {
			return t.runs.hasShown(v)
		}
		if open = append(open, v); len(open) >= t.runs.width {
			stop()
		}
		return v.likely
	}
	answers := append(slices.Clip(t.history), hitsOf(current, guess))
	if t.opts.Ahead == 0 {
		return open
	}
	tried := maps.Clone(t.tried)
	search(ctx, t.original, t.opts.Parallel, func(candidates []candidate) (hits []hit) {
		if len(answers) == 0 {
			return hitsOf(untried(candidates, tried), guess)
		}
		hits, answers = answers[0], answers[1:]
		return hits
	})
	return open
}

func hitsOf(batch []variant, shows func(variant) bool) (hits []hit) {
	for _, v := range batch {
		if shows(v) {
			hits = append(hits, hit{v.index, v.c})
		}
	}
	return hits
}
