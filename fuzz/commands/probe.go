package commands

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// prepare starts the nodes and finds out what streams must leave out for the target, unless that is known already. What is compared thus
// grows with the target, and nothing has to be listed by hand.
func (e *Engine) prepare(ctx context.Context) error {
	if e.target != nil {
		return nil
	}
	sup := cmdgen.SupportOf(e.catalog)
	sup.Reference = bugs.Detect(e.opts.Oracle.Identity())
	if e.opts.SendKnownBugs {
		sup.Reference = sup.Reference.Naming()
	}
	e.bed.support, e.missing = sup, nil
	t, err := e.chooseLayout(ctx)
	if err != nil {
		return err
	}
	sup.Lacks, sup.ActiveExpiry = e.bed.server.Lacks&feature.Commands, !e.bed.stopsActiveExpiry()
	if e.bed.layout != cmdgen.LayoutPuppets {
		sup.Lacks |= feature.Admin
	}
	if err := e.probeCommands(ctx, t); err != nil {
		return err
	}
	if err := e.reuse(ctx, t, nil); err != nil {
		return err
	}
	disputed, err := e.bed.probeDirectives()
	if err != nil {
		return fmt.Errorf("%w; use --without config to leave the configuration alone", err)
	}
	for _, d := range disputed {
		if e.referenceKind() == refkind.OtherBuild && e.reports(cmdgen.Texts("CONFIG", "SET")) {
			e.queueSetting(t, d[0], d[1])
		}
	}
	if err := e.probeExecution(ctx, t); err != nil {
		return err
	}
	if err := e.checkOnly(); err != nil {
		return err
	}
	differing, err := e.probeWrites(ctx, t)
	if err != nil {
		return err
	}
	if line := e.leftOut(differing); line != "" {
		e.opts.Progress(line)
	}
	e.missing = slices.DeleteFunc(e.missing, func(m missingCommand) bool { return !e.reports(cmdgen.Texts(strings.Fields(m.name)...)) })
	for range (e.bed.server.Lacks & Features &^ e.Features()).Each() {
		e.unnamed++
	}
	e.target = sup
	return nil
}

// chooseLayout builds the first layout that the target accepts, and returns the topology for the rest of the probe.
func (e *Engine) chooseLayout(ctx context.Context) (*cmdgen.Topology, error) {
	layouts := e.bed.layouts()
	for i, l := range layouts {
		e.bed.layout = l
		t := cmdgen.NewTopology(rand.New(rand.NewPCG(0, 1)), l)
		for seed := uint64(1); t.Replica || t.State() != "ok"; seed++ {
			t = cmdgen.NewTopology(rand.New(rand.NewPCG(seed, 1)), l)
		}
		err := e.reuse(ctx, t, nil)
		if refusal, ok := errors.AsType[queuedRefusal](err); ok && !refusal.again { // a single refusal must not narrow the whole campaign
			return nil, err
		}
		last := i == len(layouts)-1
		shared := err != nil && (last || !declined(err)) && e.failsOnReference(ctx, t)
		if shared && last {
			return nil, campaign.UnsuitedError(err.Error())
		} else if !shared && (last || !declined(err)) {
			return t, err
		}
		e.opts.Progress("trying a simpler cluster: " + printable(err.Error()))
	}
	return nil, campaign.UnsuitedError("the target starts without slots and lacks CLUSTER ADDSLOTS; use --topology-hook to give it a topology")
}

// failsOnReference reports whether the reference of two builds also fails to set up a topology. Only then may the engine skip that layout.
func (e *Engine) failsOnReference(ctx context.Context, t *cmdgen.Topology) bool {
	if e.referenceKind() != refkind.OtherBuild {
		return false
	}
	opts := e.opts
	opts.Target = opts.Oracle
	control := newTestbed(opts)
	defer control.close()
	control.layout, control.support = e.bed.layout, e.bed.support
	control.bind(ctx)
	return control.build(ctx, t) != nil && ctx.Err() == nil
}

// unanswered is the error for a query of the probe that the oracle has failed on.
func (e *Engine) unanswered(query string, err error) error {
	return sideError{e.bed.sides[oracleSide], fmt.Errorf("%s: %w", query, err)}
}

// needPuppets are the commands whose replies depend on how the cluster was built: they show epochs, links or migrations.
var needPuppets = []string{"cluster|nodes", "cluster|info", "cluster|slots", "cluster|shards", "cluster|migration"}

// probeCommands finds the commands that either side lacks. If the target has no command table, or its table omits a
// command, a harmless call decides, where there is one.
func (e *Engine) probeCommands(ctx context.Context, t *cmdgen.Topology) error {
	sup, cat := e.bed.support, e.catalog
	tables, err := e.commandTables(ctx, t)
	if err != nil {
		return err
	}
	for i := range cat.All {
		c := &cat.All[i]
		lacking, args := cmdgen.FeatureOf(c.Words)&sup.Lacks, harmlessCall(c)
		if lacking != 0 || e.bed.layout != cmdgen.LayoutPuppets && slices.Contains(needPuppets, c.Name) {
			sup.Omit(c)
		}
		unlisted := func(table []resp.Value) bool { return table != nil && (table[i].Nil || table[i].Kind == resp.Null) }
		targetMayLack := tables[targetSide] == nil || unlisted(tables[targetSide])
		switch {
		case unlisted(tables[oracleSide]), unlisted(tables[targetSide]) && args == nil:
			sup.Omit(c)
		case args != nil && lacking&Features == 0 && targetMayLack:
			if err := e.probeCommand(ctx, t, c, args); err != nil {
				return err
			}
		}
	}
	for _, query := range client.Optional { // a fatal query would end every trial, and its crash in the feature probe is judged separately
		if e.bed.server.Fatal&query.Bit != 0 {
			sup.Omit(cat.Named(query.Example))
		}
	}
	info, _, err := e.tryOnTarget(ctx, t, []string{"INFO", "clients"})
	sup.HidesBlocked = !bytes.Contains(info.Str, []byte("blocked_clients:"))
	return err
}

// commandTables returns what COMMAND INFO says on each side about every command of the catalog. A table is nil if the reply has
// another shape.
func (e *Engine) commandTables(ctx context.Context, t *cmdgen.Topology) (tables [2][]resp.Value, err error) {
	cat := e.catalog
	query := []string{"COMMAND", "INFO"}
	for i := range cat.All {
		query = append(query, cat.All[i].LowerName())
	}
	var replies [2]resp.Value
	if replies[oracleSide], err = e.bed.sides[oracleSide].admin.Do(query...); err != nil {
		return tables, e.unanswered("COMMAND INFO", err)
	}
	replies[targetSide], _, err = e.tryOnTarget(ctx, t, query)
	for i, r := range replies {
		if len(r.Elems) == len(cat.All) {
			tables[i] = r.Elems
		}
	}
	return tables, err
}

// probeCommand leaves a command out if the target does not know it, or fails at a harmless call.
func (e *Engine) probeCommand(ctx context.Context, t *cmdgen.Topology, c *cmdgen.Command, args []string) error {
	got, ok, err := e.tryOnTarget(ctx, t, args)
	if err != nil || ok && !isUnknown(got) {
		return err
	}
	if e.bed.support.Omit(c); !ok {
		return nil
	}
	s := e.bed.sides[oracleSide]
	want, err := s.admin.Do(args...)
	if err == nil && !want.IsError() {
		err = s.reconnect() // the command may have changed the state of the connection
	}
	if err != nil {
		return e.unanswered(c.MaskName(), err)
	}
	m := newMissingCommand(args, want, got)
	if !isUnknown(want) && !slices.Contains(e.missing, m) { // the subcommands of a missing command may share a cause
		e.missing = append(e.missing, m)
	}
	return nil
}

// probeExecution finds the commands that the target lists and routes, but does not execute. They are missing commands too.
func (e *Engine) probeExecution(ctx context.Context, t *cmdgen.Topology) error {
	sup, g := e.bed.support, cmdgen.NewGenerator(0, t, nodeIDs(), cmdgen.SupportOf(e.catalog), 1)
	cat := e.catalog
	for i := range cat.All {
		c := &cat.All[i]
		sup.Skipped[i] = sup.Skipped[i] || c.Handling.Reason != ""
		plainKeyed := c.Keyed && !c.Blocks && !c.Handling.Scene
		if sup.Skipped[i] || !plainKeyed {
			continue
		}
		w := &cmdgen.Window{Target: sup}
		if g.Put(w, c, g.Plain(c)); w.Len() != 1 {
			continue
		}
		args := cmdgen.Strings(w.Argv(0))
		got, _, err := e.tryOnTarget(ctx, t, args)
		if err != nil {
			return err
		}
		if !isUnknown(got) {
			continue
		}
		want, err := e.bed.sides[oracleSide].admin.Do(args...)
		if err != nil {
			return e.unanswered(c.MaskName(), err)
		}
		if !isUnknown(want) {
			sup.Skipped[i], e.missing = true, append(e.missing, newMissingCommand(args, want, got))
		}
	}
	return nil
}

// harmlessCall returns a call that shows whether a server has a command, or nil if there is none. It has a wrong number of arguments,
// or it is the bare name of a command that streams execute anyway.
func harmlessCall(c *cmdgen.Command) []string {
	args := strings.Fields(c.MaskName())
	switch {
	case c.Arity == len(args):
		args = append(args, "127.0.0.1") // a server that does not count arguments may dial it
	case c.ArityOK(len(args)) && c.Handling.Reason != "":
		return nil
	}
	if !cmdgen.StaysLocal(cmdgen.Texts(args...)) {
		return nil
	}
	return args
}

// tryOnTarget sends one command to the target. If no reply comes, ok is false, the command is queued as a candidate, and the testbed
// is ready again.
func (e *Engine) tryOnTarget(ctx context.Context, t *cmdgen.Topology, args []string) (reply resp.Value, ok bool, err error) {
	s, ops := e.bed.sides[targetSide], []cmdgen.Op{{Argv: cmdgen.Texts(args...)}}
	e.lastSent = func() (*cmdgen.Topology, []cmdgen.Op) { return t, ops }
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
	if e.reportsProbed(d, ops...) {
		e.queue(t, ops, d, 0, true)
	}
	if !d.differs() {
		e.stopFailed()
	}
	return reply, false, e.reuse(ctx, t, nil)
}

// queueReports blames ops for the crash reports that running servers have logged.
func (e *Engine) queueReports(t *cmdgen.Topology, ops []cmdgen.Op) {
	for _, d := range e.bed.loggedReports() {
		e.queue(t, tail(ops, d), d, 0, false)
	}
}

func newMissingCommand(args []string, want, got resp.Value) missingCommand {
	name := verb.Describe(&scenario.Case{}, &scenario.Step{Actor: cmdgen.NodeName, Words: scenario.Words(args...)})
	class := cause.Difference(canonical("", want, nil), canonical("", got, nil))
	key := cause.Stable(fmt.Sprintf("%s %s: %s", causekey.Divergence, name, class))
	return missingCommand{name, verdict.Cause{Key: key, General: key, Kind: string(causekey.Divergence), Title: "the target lacks " + name}}
}
