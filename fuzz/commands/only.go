package commands

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
)

// This file decides what [Options].Only names. A difference in any other command is counted, and not reported. A crash, a hang and a broken
// invariant are always reported.

// checkOnly returns an error for the first name in [Options].Only that the generated streams would never execute. A campaign for such a name would
// pass without testing anything.
func (e *Engine) checkOnly() error {
	for _, name := range e.opts.Only {
		if why := e.whyNotExecuted(name); why != "" {
			return fmt.Errorf("--only %s would not be sent: %s", name, why)
		}
	}
	return nil
}

// whyNotExecuted returns why streams never execute the command or the group of commands called name. It returns "" if they execute the command, or
// any command of the group.
func (e *Engine) whyNotExecuted(name string) (why string) {
	why = "it is no group, and no command of the reference that streams can execute; write a subcommand as xinfo|stream"
	for i := range e.catalog.All {
		switch c := &e.catalog.All[i]; {
		case !c.IsCalled(name):
		case !e.bed.support.Skipped[i]:
			return ""
		case c.Handling.Reason != "":
			why = fmt.Sprintf("streams never execute %s, because %s", c.MaskName(), c.Handling.Reason)
		case slices.ContainsFunc(e.missing, func(m missingCommand) bool { return m.name == c.MaskName() }):
			why = "the target lacks " + c.MaskName()
		default:
			why = fmt.Sprintf("a server lacks %s, or a feature that it needs", c.MaskName())
		}
	}
	return why
}

// names reports whether the campaign is about a command, which may be nil for one that no server has.
func (e *Engine) names(c *cmdgen.Command) bool {
	return len(e.opts.Only) == 0 || c != nil && slices.ContainsFunc(e.opts.Only, c.IsCalled)
}

// namesCall reports whether the campaign is about a call, or about a command that the call wraps, as COMMAND GETKEYS and scripts do.
func (e *Engine) namesCall(argv [][]byte) bool {
	c := e.catalog.Lookup(argv)
	switch {
	case e.names(c):
		return true
	case c == nil:
		return false
	case strings.HasPrefix(c.Name, "command|getkeys"):
		return e.names(e.catalog.Lookup(argv[2:]))
	case !isScript(argv):
		return false
	}
	words := bytes.FieldsFunc(bytes.Join(argv[1:], []byte(" ")), func(r rune) bool { return !unicode.IsLetter(r) && r != '_' && r != '-' })
	for i := range words {
		if e.names(e.catalog.Lookup(words[i:])) {
			return true
		}
	}
	return false
}

func isScript(argv [][]byte) bool {
	return len(argv) > 0 && cmdgen.FeatureOf(argv)&(feature.Scripts|feature.Functions) != 0
}

// Features implements [campaign.Narrowed].
func (e *Engine) Features() (named feature.Set) {
	if len(e.opts.Only) == 0 {
		return feature.All | feature.TLS
	}
	for i := range e.catalog.All {
		if c := &e.catalog.All[i]; e.names(c) {
			named |= cmdgen.FeatureOf(c.Words)
		}
	}
	return named
}

// countUnnamed counts a difference that is left out, and returns false for its caller to return.
func (e *Engine) countUnnamed() (reported bool) {
	e.unnamed++
	return false
}

// reports says whether to report what the probe has found about a call, and otherwise counts it.
func (e *Engine) reports(argv [][]byte) bool { return e.namesCall(argv) || e.countUnnamed() }

// reportsProbed is [Engine.reports] for a difference that the probe has found in some calls, or in a query of the state after them.
func (e *Engine) reportsProbed(d *difference, calls ...cmdgen.Op) bool {
	isNamed := func(o cmdgen.Op) bool { return e.namesCall(o.Argv) }
	inNamedReply := d.window >= 0 && e.names(e.catalog.ByID(d.id))
	return !d.differs() || inNamedReply || slices.ContainsFunc(calls, isNamed) || e.countUnnamed()
}

// reportsInStream says whether to report a difference of an episode, and otherwise counts it. A named command may leave wrong data that only
// another command shows, so a difference that ends the stream counts as that of another command only if it also shows without the named ones.
func (e *Engine) reportsInStream(ctx context.Context, ep *episode, d *difference) (bool, error) {
	switch {
	case len(e.opts.Only) == 0, !d.differs(), e.names(e.catalog.ByID(d.id)):
		return true, nil
	case d.harmless && isScript(d.argv): // both sides have refused the script, in the words of their interpreters
		return e.countUnnamed(), nil
	case e.namesCall(d.argv):
		return true, nil
	case d.harmless && d.argv != nil:
		return e.countUnnamed(), nil
	}
	all := ep.ops(d)
	stream := all[:len(all)-len(d.after)]
	others := slices.DeleteFunc(slices.Clone(stream), func(o cmdgen.Op) bool { return e.namesCall(o.Argv) })
	if len(others) < len(stream) {
		got, err := e.replay(ctx, ep.topo, append(others, d.after...), d)
		if ctx.Err() != nil { // there was no time to find out, so a wrong state is reported and another command's reply is not
			return d.window < 0 || e.countUnnamed(), err
		}
		if got == nil || got.cause() != d.cause() {
			return true, err
		}
	}
	return e.countUnnamed(), nil
}
