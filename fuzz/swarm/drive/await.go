package drive

import (
	"regexp"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/clock"
)

const (
	// awaitEvery is the longest pause between the requests of [trace.Await], so that it sees a state that is held for a tenth of a second.
	awaitEvery = 25 * time.Millisecond
	// stalledWait limits that step while a node is frozen or down. What it waits for may need that node.
	stalledWait = 100 * time.Millisecond
)

// awaitState repeats the command of [trace.Await], which has been sent once. Other steps need nothing more.
func (r *run) awaitState(c *conn, s *trace.Step) {
	if s.Verb != trace.Await || c.node.paused {
		return
	}
	within := time.Duration(s.N) * time.Millisecond
	if slices.ContainsFunc(r.nodes, func(n *node) bool { return n.paused || n.down() }) {
		within = min(within, stalledWait)
	}
	wanted := regexp.MustCompile(s.Until) // the parser has checked it
	end := clock.Of(r.ctx).In(within).And(r.ctx, c.node.Addr())
	for pause := time.Millisecond; !end.Passed() && r.ctx.Err() == nil; pause = min(2*pause, awaitEvery) {
		if !r.world.await(c, end.Left()) || c.state().closed || wanted.Match(c.lastAnswer()) {
			return
		}
		r.sleep(pause)
		r.connStep(c, s)
	}
}

func (c *conn) lastAnswer() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.answers) == 0 {
		return nil
	}
	return c.answers[len(c.answers)-1].Reply
}
