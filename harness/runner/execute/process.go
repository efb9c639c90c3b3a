package execute

import (
	"context"
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

func (c *call) kill(op *verb.Kill) (Output, error) {
	n := c.node
	n.down = true
	n.closeConns()
	kill := n.live.Kill
	if op.OnlyParent {
		kill = func() error { return errors.ErrUnsupported }
		if killer, can := n.live.(oracle.ParentKiller); can {
			kill = killer.KillParent
		}
	}
	return n.unlessUnsupported("children that outlive their server", kill())
}

func (c *call) restart(ctx context.Context, op *verb.Restart) (Output, error) {
	n := c.node
	n.closeConns()
	restart := func() error { return n.live.Restart(ctx) }
	var refused Output
	if op.KeepsFiles {
		restart = func() (err error) {
			refused, err = c.side.upgrade(ctx, n)
			return err
		}
	} else if op.Other {
		restart = func() error { return c.side.replace(ctx, n) }
	}
	if err := c.side.inTurn(ctx, restart); err != nil {
		// The case timed out between the kill and the start, which is not a crash.
		n.down = n.down || ctx.Err() != nil && n.live.Err() == nil
		return c.okUnless(failureAtStart(ctx, n.name, err))
	}
	if refused.Lines != nil {
		return refused, nil
	}
	n.down, n.frozen, n.diskFull, n.movedTo = false, false, false, 0
	if n.auth || n.refuses {
		return ok, nil
	}
	return c.okUnless(c.side.greet(ctx, n))
}

func (c *call) pause() (Output, error) {
	c.node.frozen = true
	return c.okUnless(c.node.live.Pause())
}

func (c *call) resume() (Output, error) {
	err := c.node.live.Resume()
	c.node.frozen = c.node.frozen && err != nil
	return c.okUnless(err)
}

// okUnless returns the answer "ok" if err is nil. Otherwise it returns err, prefixed with the step's verb and node.
func (c *call) okUnless(err error) (Output, error) {
	if err != nil {
		return Output{}, fmt.Errorf("%s %s: %w", c.Verb.Name, c.node.name, err)
	}
	return ok, nil
}
