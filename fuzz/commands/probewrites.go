package commands

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
)

// timeForWrites is the time that a campaign of two builds must have left to probe each write. On a slow server that takes half a minute, and two
// builds seldom differ in a write. The streams still find a difference, but each stream then ends at it.
const timeForWrites = time.Minute

// probeWrites runs every write command on both sides, with a key of each type to work on. Nothing can be compared after a command that leaves
// different data on the target, so every stream would end there. Such a command becomes a candidate, and streams leave it out. differing counts
// them. A command that [Options].Only names is not probed, because streams must send it.
func (e *Engine) probeWrites(ctx context.Context, t *cmdgen.Topology) (differing int, err error) {
	sup, cat := e.bed.support, e.catalog
	g := cmdgen.NewGenerator(0, t, nodeIDs(), sup, 1)
	home := &t.Groups[cmdgen.PlaceOwned][0]
	data, err := e.probeData(ctx, t, home)
	if err != nil {
		return 0, err
	}
	if e.referenceKind() == refkind.OtherBuild && !campaign.Allows(ctx, timeForWrites) {
		return 0, nil
	}
	for i := range cat.All {
		c := &cat.All[i]
		plainWrite := c.Write && c.Handling.Run && !c.Blocks
		isAskedFor := slices.ContainsFunc(e.opts.Only, func(name string) bool { return strings.EqualFold(name, c.Name) })
		if !plainWrite || sup.Skipped[i] || isAskedFor {
			continue
		}
		var tries [][]cmdgen.Op
		for _, call := range g.Samples(c, home) {
			w := &cmdgen.Window{Target: sup} // its ops point into its buffer, so it cannot be reused
			if g.Put(w, c, call.Argv); w.Len() > 0 {
				ops := w.Ops()
				ops[len(ops)-1].Last = false // all calls go into one window
				tries = append(tries, ops)
			}
		}
		calls, err := e.findFailures(ctx, t, data, tries)
		if err != nil {
			return 0, err
		}
		if sup.Learn(c, calls); sup.Skipped[i] || sup.Forbidden[i] != nil {
			differing++
		}
	}
	return differing, nil
}

// maxFailures is the number of failed calls after which the probe has seen enough of a command.
const maxFailures = 12

// findFailures reports which of the tries differ when they run after the commands in data. It runs them all at once, and halves the batch around a
// difference.
func (e *Engine) findFailures(ctx context.Context, t *cmdgen.Topology, data []cmdgen.Op, tries [][]cmdgen.Op) (calls []cmdgen.Call, err error) {
	for size, failures := len(tries), 0; len(tries) > 0 && failures < maxFailures; {
		batch := tries[:min(size, len(tries))]
		ops := slices.Concat(data, slices.Concat(batch...))
		d, err := e.trial(ctx, t, ops)
		switch {
		case err != nil:
			return nil, err
		case d != nil && d.slow(): // another try would cost as much
			if e.reportsProbed(d, slices.Concat(batch...)...) {
				e.queue(t, append(ops, d.after...), d, 0, len(batch) == 1)
			}
			return []cmdgen.Call{{Failed: true}}, nil
		case d != nil && len(batch) > 1:
			size = len(batch) / 2
			continue
		case d == nil:
			size *= 2
		case e.notes[d.cause()] == "" && e.reportsProbed(d, batch[0]...) && !e.accepted(d):
			e.queue(t, append(ops, d.after...), d, 0, true) // the case is short, and shrinking each would delay the first episode
		}
		for _, try := range batch {
			calls = append(calls, cmdgen.Call{Argv: try[len(try)-1].Argv, Failed: d != nil})
		}
		if tries = tries[len(batch):]; d != nil {
			failures++
		}
	}
	return calls, nil
}

// probeData returns commands that create a key of each type in a group, as far as both sides agree on them. A state query that differs
// for such a key becomes a candidate and is not used again, because it would blame every write.
func (e *Engine) probeData(ctx context.Context, t *cmdgen.Topology, home *cmdgen.Group) (data []cmdgen.Op, err error) {
	sup := e.bed.support
	for f, words := range [...]string{
		cmdgen.FamString: "SET - 5", cmdgen.FamHash: "HSET - f1 1 f2 x", cmdgen.FamList: "RPUSH - 1 2 a",
		cmdgen.FamSet: "SADD - a b 1", cmdgen.FamZset: "ZADD - 1 a 2 b", cmdgen.FamStream: "XADD - 1-1 f v",
	} {
		write := cmdgen.Op{Argv: bytes.Fields([]byte(words))}
		write.Argv[1] = home.Keys[f][0]
		for id := e.catalog.Lookup(write.Argv).ID; !sup.Skipped[id]; {
			d, err := e.trial(ctx, t, []cmdgen.Op{write})
			if err != nil {
				return nil, err
			}
			if d == nil {
				data = append(data, write)
				break
			}
			if e.reportsProbed(d, append([]cmdgen.Op{write}, d.after...)...) && !e.accepted(d) {
				e.queue(t, append([]cmdgen.Op{write}, d.after...), d, 0, true)
			}
			if d.after != nil && !sup.Unread[d.id] {
				sup.Unread[d.id] = true
			} else {
				sup.Skipped[id] = true
			}
		}
	}
	return data, nil
}

// trial runs ops and returns the first difference that leaves different data or connections behind, or nil.
func (e *Engine) trial(ctx context.Context, t *cmdgen.Topology, ops []cmdgen.Op) (*difference, error) {
	p := &session{bed: e.bed, coverage: newCoverage(e.catalog), pass: func(d *difference) bool { return d.harmless }}
	d, err := e.execute(ctx, p, t, ops)
	if d == nil && err == nil && !p.tainted {
		if d, err = p.counts(ctx); d == nil && err == nil {
			d, err = p.keys(ctx, 1, 0)
		}
		if d != nil && d.slow() {
			e.stopFailed()
		}
	} else if d != nil && d.differs() && d.slow() {
		e.stopFailed() // a server that stays slow would make every later trial wait
	}
	e.queueReports(t, ops)
	if errors.Is(err, errBothSilent) {
		e.stopFailed()
		return nil, nil
	}
	return d, err
}
