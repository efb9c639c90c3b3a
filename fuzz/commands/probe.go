package commands

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// prepare starts the nodes and finds out what streams must leave out for the target, unless that is known already. What is compared thus
// grows with the target, and nothing has to be listed by hand.
func (e *Engine) prepare(ctx context.Context) error {
	if e.target != nil {
		return nil
	}
	sup := newSupport()
	e.bed.support, e.missing = sup, nil
	t, err := e.chooseLayout(ctx)
	if err != nil {
		return err
	}
	sup.lacks, sup.activeExpiry = e.bed.server.Lacks&feature.Commands, !e.bed.stopsActiveExpiry()
	if e.bed.layout != layoutPuppets {
		sup.lacks |= feature.Admin
	}
	if err := e.probeCommands(ctx, t); err != nil {
		return err
	}
	if err := e.setUp(ctx, func() error { return e.bed.reuse(ctx, t, nil) }); err != nil {
		return err
	}
	if err := e.bed.probeDirectives(); err != nil {
		return fmt.Errorf("%w; use --without config to leave the configuration alone", err)
	}
	if err := e.probeNotExecuted(t); err != nil {
		return err
	}
	differing, err := e.probeWrites(ctx, t)
	if err != nil {
		return err
	}
	if line := e.leftOut(differing); line != "" {
		e.opts.Progress(line)
	}
	e.target = sup
	return nil
}

// chooseLayout builds the first layout that the target accepts, and returns the topology for the rest of the probe.
func (e *Engine) chooseLayout(ctx context.Context) (*topology, error) {
	layouts := e.bed.layouts()
	for i, l := range layouts {
		e.bed.layout = l
		t := newTopology(rand.New(rand.NewPCG(0, 1)), l)
		for seed := uint64(1); t.replica || t.state() != "ok"; seed++ {
			t = newTopology(rand.New(rand.NewPCG(seed, 1)), l)
		}
		err := e.setUp(ctx, func() error { return e.bed.reuse(ctx, t, nil) })
		if err == nil || !declined(err) || i == len(layouts)-1 {
			return t, err
		}
		e.opts.Progress(fmt.Sprintf("trying a simpler cluster: %v", err))
	}
	return nil, errors.New("the target starts without slots and lacks CLUSTER ADDSLOTS; use --topology-hook to give it a topology")
}

// needPuppets are the commands whose replies depend on how the cluster was built: they show epochs, links or migrations.
var needPuppets = []string{"cluster|nodes", "cluster|info", "cluster|slots", "cluster|shards", "cluster|migration"}

// probeCommands finds the commands that either side lacks. A command that a command table does not vouch for is called.
func (e *Engine) probeCommands(ctx context.Context, t *topology) error {
	sup, cat := e.bed.support, loadCatalog()
	tables, err := e.commandTables(ctx, t)
	if err != nil {
		return err
	}
	for i := range cat.all {
		c := &cat.all[i]
		lacking, args := featureOf(c.words)&sup.lacks, harmlessCall(c)
		if lacking != 0 || e.bed.layout != layoutPuppets && slices.Contains(needPuppets, c.Name) {
			sup.omit(c)
		}
		unlisted := func(table []resp.Value) bool { return table != nil && (table[i].Nil || table[i].Kind == resp.Null) }
		switch {
		case unlisted(tables[oracleSide]), unlisted(tables[targetSide]) && args == nil:
			sup.omit(c)
		case args != nil && lacking&Features == 0 && (tables[targetSide] == nil || unlisted(tables[targetSide])):
			if err := e.probeCommand(ctx, t, c, args); err != nil {
				return err
			}
		}
	}
	info, _, err := e.tryOnTarget(ctx, t, []string{"INFO", "clients"})
	sup.hidesBlocked = !bytes.Contains(info.Str, []byte("blocked_clients:"))
	return err
}

// commandTables returns what COMMAND INFO says on each side about every command of the catalog. A table is nil if the reply has
// another shape.
func (e *Engine) commandTables(ctx context.Context, t *topology) (tables [2][]resp.Value, err error) {
	cat := loadCatalog()
	query := []string{"COMMAND", "INFO"}
	for i := range cat.all {
		query = append(query, cat.all[i].name())
	}
	var replies [2]resp.Value
	if replies[oracleSide], err = e.bed.sides[oracleSide].probe.Do(query...); err != nil {
		return tables, fmt.Errorf("oracle: COMMAND INFO: %w", err)
	}
	replies[targetSide], _, err = e.tryOnTarget(ctx, t, query)
	for i, r := range replies {
		if len(r.Elems) == len(cat.all) {
			tables[i] = r.Elems
		}
	}
	return tables, err
}

// probeCommand leaves a command out if the target does not know it, or fails at a harmless call.
func (e *Engine) probeCommand(ctx context.Context, t *topology, c *command, args []string) error {
	got, ok, err := e.tryOnTarget(ctx, t, args)
	if err != nil || ok && !isUnknown(got) {
		return err
	}
	if e.bed.support.omit(c); !ok {
		return nil
	}
	s := e.bed.sides[oracleSide]
	want, err := s.probe.Do(args...)
	if err == nil && !want.IsError() {
		err = s.reconnect() // the command may have changed the state of the connection
	}
	if err != nil {
		return fmt.Errorf("oracle: %s: %w", c.kind(), err)
	}
	m := newMissingCommand(args, want, got)
	if !isUnknown(want) && !slices.Contains(e.missing, m) { // the subcommands of a missing command may share a cause
		e.missing = append(e.missing, m)
	}
	return nil
}

// harmlessCall returns a call that shows whether a server has a command, or nil if there is none. It has a wrong number of arguments,
// or it is the bare name of a command that streams execute anyway.
func harmlessCall(c *command) []string {
	args := strings.Fields(c.kind())
	switch {
	case c.Arity == len(args):
		args = append(args, "127.0.0.1") // a server that does not count arguments may dial it
	case c.arityOK(len(args)) && c.handling.reason != "":
		return nil
	}
	if !staysLocal(texts(args...)) {
		return nil
	}
	return args
}

// tryOnTarget sends one command to the target. If no reply comes, ok is false, the command is queued as a candidate, and the testbed
// is ready again.
func (e *Engine) tryOnTarget(ctx context.Context, t *topology, args []string) (reply resp.Value, ok bool, err error) {
	s, ops := e.bed.sides[targetSide], []op{{argv: texts(args...)}}
	e.lastSent = func() (*topology, []op) { return t, ops }
	c, err := s.conn(0)
	if err == nil {
		reply, err = c.Do(args...)
	}
	if !reply.IsError() {
		s.closeStreams() // the command may have changed the state of the connection
	}
	if err == nil {
		e.queueReports(t, ops)
		return reply, true, nil
	}
	d, err := e.bed.explain(ctx, &difference{window: -1, what: strings.ToLower(args[0])}, [2]error{targetSide: err})
	if err != nil {
		return reply, false, err
	}
	if e.queue(t, ops, d, 0, true); d.fault != faultDiffers {
		e.stopFailed(d)
	}
	return reply, false, e.setUp(ctx, func() error { return e.bed.reuse(ctx, t, nil) })
}

// queueReports blames ops for the crash reports that running servers have logged.
func (e *Engine) queueReports(t *topology, ops []op) {
	for _, d := range e.bed.loggedReports() {
		e.queue(t, tail(ops, d), d, 0, false)
	}
}

func newMissingCommand(args []string, want, got resp.Value) missingCommand {
	name := runner.Describe(&scenario.Case{}, &scenario.Step{Actor: nodeName, Words: scenario.Words(args...)})
	class := cause.Difference(canonical("", want, nil), canonical("", got, nil))
	key := cause.Stable(fmt.Sprintf("%s %s: %s", cause.Divergence, name, class))
	return missingCommand{name, verdict.Cause{Key: key, General: key, Kind: string(cause.Divergence), Title: "the target lacks " + name}}
}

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
			if sample.hasOption(w) {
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

// probeNotExecuted finds the commands and options that the bundled node knows but declines to execute.
func (e *Engine) probeNotExecuted(t *topology) error {
	sup, cat, s := e.bed.support, loadCatalog(), e.bed.sides[targetSide]
	declines := strings.HasPrefix(cause.NotExecuted, "-ERR "+s.driver.Identity().Product+" ")
	g := newGenerator(0, t, nodeIDs(), nil, 1)
	for i := range cat.all {
		c := &cat.all[i]
		if c.handling.reason != "" {
			sup.skipped[i] = true
		}
		if !declines || sup.skipped[i] || c.blocks || c.handling.scene {
			continue
		}
		var b []byte
		calls := g.samples(c, func() [][]byte { g.f.at(placeOwned); return g.f.command(c) })
		for i := range calls {
			b = resp.AppendCommand(b, calls[i].argv...)
		}
		s.probe.Begin()
		if err := s.probe.Write(b); err != nil {
			return err
		}
		raw, ends, err := s.probe.Frames(len(calls), nil, nil)
		if err != nil {
			return fmt.Errorf("target: probing %s: %w", c.name(), err)
		}
		from, telling := 0, calls[:0]
		for i, end := range ends {
			frame := raw[from:end]
			from = end
			calls[i].failed = bytes.HasPrefix(frame, []byte(cause.NotExecuted))
			if calls[i].failed || frame[0] != byte(resp.Error) { // another error proves nothing
				telling = append(telling, calls[i])
			}
		}
		sup.learn(c, telling)
	}
	return nil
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
				tries = append(tries, w.ops())
			}
		}
		all := slices.Concat(data, slices.Concat(tries...))
		for j := range all {
			all[j].last = false // one window saves a round trip for each call
		}
		d, err := e.trial(ctx, t, all)
		if err != nil {
			return 0, err
		}
		if d == nil {
			continue
		}
		differing++
		if err := e.blameOptions(ctx, t, c, data, tries, all, d); err != nil {
			return 0, err
		}
	}
	return differing, nil
}

// blameOptions tries the calls of a command one by one. Together, as all, they have shown d.
func (e *Engine) blameOptions(ctx context.Context, t *topology, c *command, data []op, tries [][]op, all []op, d *difference) error {
	if d.slow() {
		e.queue(t, append(all, d.after...), d, 0, false)
		e.bed.support.skipped[c.id] = true
		return nil
	}
	var calls []call
	for _, try := range tries {
		ops := slices.Concat(data, try)
		d, err := e.trial(ctx, t, ops)
		if err != nil {
			return err
		}
		if calls = append(calls, call{try[len(try)-1].argv, d != nil}); d == nil {
			continue
		}
		if e.known[d.cause()] == nil && !e.accepted(d) { // the case is short, and shrinking each would delay the first episode by minutes
			e.queue(t, append(ops, d.after...), d, 0, true)
		}
		if d.slow() {
			break
		}
	}
	e.bed.support.learn(c, calls)
	return nil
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
