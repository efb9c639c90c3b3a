package commands

import (
	"bytes"
	"context"
	"slices"
)

// The probe calls a command until each of its options has come up probeWords times, within these bounds.
const (
	probeWords    = 3
	probeMinCalls = 36
	probeMaxCalls = 4 * probeMinCalls
)

// samples returns calls of a command with more and more of its options.
func (g *generator) samples(c *command, generate func() [][]byte) (out []call) {
	words := tokensOf(c.args)
	seen := map[string]int{}
	rare := func(w string) bool { return seen[w] < probeWords }
	for try := 0; try < probeMinCalls || try < probeMaxCalls && slices.ContainsFunc(words, rare); try++ {
		g.f.optionalPercent = 3 * (try % probeMinCalls)
		sample := call{argv: slices.Clone(generate())}
		out = append(out, sample)
		for _, w := range words {
			if hasOption(sample.argv, w) {
				seen[w]++
			}
		}
	}
	return out
}

func tokensOf(args []arg) (out []string) {
	for i := range args {
		if len(args[i].token) > 0 {
			out = append(out, string(args[i].token))
		}
		out = append(out, tokensOf(args[i].kids)...)
	}
	return out
}

// probeWrites runs every write command on both sides, with a key of each type to work on. Nothing can be compared after a command that
// leaves other data on the target, so every stream would end there. Such a command becomes a candidate, and streams leave it out.
// differing counts them.
func (e *Engine) probeWrites(ctx context.Context, t *topology) (differing int, err error) {
	sup, cat := e.bed.support, loadCatalog()
	g := newGenerator(0, t, nodeIDs(), sup, 1)
	home := &t.groups[placeOwned][0]
	data, err := e.probeData(ctx, t, home)
	if err != nil {
		return 0, err
	}
	for i := range cat.all {
		c := &cat.all[i]
		if !c.write || !c.handling.run || c.blocks || sup.skipped[i] {
			continue
		}
		var tries [][]op
		for _, call := range g.samples(c, func() [][]byte { g.f.main, g.f.mix = home, false; return g.f.command(c) }) {
			w := &window{target: sup} // its ops point into its buffer, so it cannot be reused
			if g.put(w, c, call.argv); w.len() > 0 {
				ops := w.ops()
				ops[len(ops)-1].last = false // all calls go into one window
				tries = append(tries, ops)
			}
		}
		calls, err := e.findFailures(ctx, t, data, tries)
		if err != nil {
			return 0, err
		}
		if sup.learn(c, calls); sup.skipped[i] || sup.forbidden[i] != nil {
			differing++
		}
	}
	return differing, nil
}

// maxFailures is the number of failed calls after which the probe has seen enough of a command.
const maxFailures = 12

// findFailures says which of the tries differ after data. It runs them all at once, and halves the batch around a difference.
func (e *Engine) findFailures(ctx context.Context, t *topology, data []op, tries [][]op) (calls []call, err error) {
	for size, failures := len(tries), 0; len(tries) > 0 && failures < maxFailures; {
		batch := tries[:min(size, len(tries))]
		ops := slices.Concat(data, slices.Concat(batch...))
		d, err := e.trial(ctx, t, ops)
		switch {
		case err != nil:
			return nil, err
		case d != nil && d.slow(): // another try would cost as much
			e.queue(t, append(ops, d.after...), d, 0, len(batch) == 1)
			return []call{{failed: true}}, nil
		case d != nil && len(batch) > 1:
			size = len(batch) / 2
			continue
		case d == nil:
			size *= 2
		case e.notes[d.cause()] == "" && !e.accepted(d): // the case is short, and shrinking each would delay the first episode
			e.queue(t, append(ops, d.after...), d, 0, true)
		}
		for _, try := range batch {
			calls = append(calls, call{try[len(try)-1].argv, d != nil})
		}
		if tries = tries[len(batch):]; d != nil {
			failures++
		}
	}
	return calls, nil
}

// probeData returns commands that create a key of each type in a group, as far as both sides agree on them. A state query that differs
// for such a key becomes a candidate and is not used again, because it would blame every write.
func (e *Engine) probeData(ctx context.Context, t *topology, home *group) (data []op, err error) {
	sup := e.bed.support
	for f, words := range [...]string{
		famString: "SET - 5", famHash: "HSET - f1 1 f2 x", famList: "RPUSH - 1 2 a", famSet: "SADD - a b 1", famZset: "ZADD - 1 a 2 b",
		famStream: "XADD - 1-1 f v",
	} {
		write := op{argv: bytes.Fields([]byte(words))}
		write.argv[1] = home.keys[f][0]
		for id := loadCatalog().lookup(write.argv).id; !sup.skipped[id]; {
			d, err := e.trial(ctx, t, []op{write})
			if err != nil {
				return nil, err
			}
			if d == nil {
				data = append(data, write)
				break
			}
			if !e.accepted(d) {
				e.queue(t, append([]op{write}, d.after...), d, 0, true)
			}
			if d.after != nil && !sup.unread[d.id] {
				sup.unread[d.id] = true
			} else {
				sup.skipped[id] = true
			}
		}
	}
	return data, nil
}

// trial runs ops and returns the first difference that leaves other data or connections behind, or nil.
func (e *Engine) trial(ctx context.Context, t *topology, ops []op) (*difference, error) {
	p := &session{bed: e.bed, coverage: newCoverage(), pass: func(d *difference) bool { return d.harmless }}
	d, err := e.execute(ctx, p, t, ops)
	if d == nil && err == nil && !p.tainted {
		if d, err = p.counts(ctx); d == nil && err == nil {
			d, err = p.keys(ctx, 1, 0)
		}
		if d != nil && d.slow() {
			e.stopFailed(d)
		}
	}
	e.queueReports(t, ops)
	return d, err
}
