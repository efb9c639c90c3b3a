package runner

import (
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

// Kill is the op of kill.
type Kill struct {
	Node       string
	onlyParent bool
}

var verbKill = &Verb{
	Name: "kill", Where: OnLine, Usage: "kill NODE [only=parent]", fixed: -1,
	Doc: "Kills a node as SIGKILL does. Its connections are lost; its files and ports are kept for `restart`. " +
		"With `only=parent`, a child that it has forked to save runs on. A container cannot do that, so there the case is skipped.",
	read: func(r *reader) Op {
		r.options("only")
		only, given := r.text("only")
		if given && only != "parent" {
			r.fail("only=%s: want only=parent", only)
		}
		return &Kill{r.node(), given}
	},
}

func (*Kill) needs() oracle.Capabilities { return oracle.CapKill }

func (op *Kill) run(_ context.Context, c *call) (output, error) {
	n := c.node
	n.down = true
	n.closeConns()
	kill := n.live.Kill
	if op.onlyParent {
		kill = func() error { return errors.ErrUnsupported }
		if killer, can := n.live.(oracle.ParentKiller); can {
			kill = killer.KillParent
		}
	}
	return n.unlessUnsupported("children that outlive their server", kill())
}

// Restart is the op of restart.
type Restart struct {
	Node string
	// Other replaces the node with the other server of a mixed cluster.
	Other bool
}

// makeOther is the value of make= that selects the other server.
const makeOther = "other"

var verbRestart = &Verb{
	Name: "restart", Where: OnLine, Usage: "restart NODE [make=other]", fixed: -1,
	Doc: "Starts a node again with its ports, configuration and files, killing it first if it runs, and waits until it accepts " +
		"connections. The target's node starts after the oracle's. With `make=other` the other server of a mixed cluster takes its " +
		"place, with the same ports, directives and nodes.conf; on the oracle side that is real Redis again.",
	read: func(r *reader) Op {
		r.options(scenario.MakeKey)
		text, other := r.text(scenario.MakeKey)
		if other && text != makeOther {
			r.fail("%s=%s: want %s=%s", scenario.MakeKey, text, scenario.MakeKey, makeOther)
		}
		return &Restart{r.node(), other}
	},
}

func (op *Restart) needs() oracle.Capabilities {
	if op.Other {
		return oracle.CapRestart | oracle.CapFiles | oracle.CapConf | oracle.CapFresh
	}
	return oracle.CapRestart
}

func (op *Restart) run(ctx context.Context, c *call) (output, error) {
	n := c.node
	n.closeConns()
	restart := func() error { return n.live.Restart(ctx) }
	if op.Other {
		restart = func() error { return c.side.replace(ctx, n) }
	}
	if err := c.side.inTurn(ctx, restart); err != nil {
		// The case timed out between the kill and the start, which is not a crash.
		n.down = n.down || ctx.Err() != nil && n.live.Err() == nil
		return c.okUnless(crashAtStart(ctx, n.name, err))
	}
	n.down, n.frozen, n.diskFull, n.movedTo = false, false, false, 0
	if n.auth {
		return ok, nil
	}
	return c.okUnless(c.side.learnID(ctx, n))
}

// Pause is the op of pause.
type Pause struct{ Node string }

var verbPause = &Verb{
	Name: "pause", Where: OnLine, Usage: "pause NODE", fixed: -1,
	Doc:  "Freezes a node as SIGSTOP does: its connections stay open and it does not answer.",
	read: func(r *reader) Op { return &Pause{r.node()} },
}

func (*Pause) needs() oracle.Capabilities { return oracle.CapPause }

func (*Pause) run(_ context.Context, c *call) (output, error) {
	c.node.frozen = true
	return c.okUnless(c.node.live.Pause())
}

// Resume is the op of resume.
type Resume struct{ Node string }

var verbResume = &Verb{
	Name: "resume", Where: OnLine, Usage: "resume NODE", fixed: -1,
	Doc:  "Resumes a paused node.",
	read: func(r *reader) Op { return &Resume{r.node()} },
}

func (*Resume) needs() oracle.Capabilities { return oracle.CapPause }

func (*Resume) run(_ context.Context, c *call) (output, error) {
	err := c.node.live.Resume()
	c.node.frozen = c.node.frozen && err != nil
	return c.okUnless(err)
}

func (op *Kill) names() []string    { return []string{op.Node} }
func (op *Restart) names() []string { return []string{op.Node} }
func (op *Pause) names() []string   { return []string{op.Node} }
func (op *Resume) names() []string  { return []string{op.Node} }

// okUnless answers ok, or returns err with the verb and the node.
func (c *call) okUnless(err error) (output, error) {
	if err != nil {
		return output{}, fmt.Errorf("%s %s: %w", c.Verb.Name, c.node.name, err)
	}
	return ok, nil
}
