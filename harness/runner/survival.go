package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// judgeSurvival judges a step of a target-only case. Any answer passes, and so does a step that the server made impossible, for
// example by closing a link. Only a server that does not start, or a fault, ends the case.
func (r *run) judgeSurvival(op *Reading, step *verdict.Step) {
	a := cmp.Or(step.Target, step.Oracle)
	if _, isReply := op.Op.(*Reply); isReply && r.unsent == 0 && slices.Equal(a.Lines, []string{"nothing"}) {
		r.unsent = step.Line
	}
	if a.Fault != nil && a.Fault.Kind == verdict.FaultHarness && r.sides[0].stepImpossible {
		a.Fault = nil
	}
	step.Want = a.Lines
	if _, isStart := op.Op.(*StartNode); isStart {
		step.Want = ok.lines
	}
	r.judge(step)
}

// finishSurvival keeps a target-only case from passing if the target never got its packets, and says if Redis has the bug that it shows.
func (r *run) finishSurvival() {
	switch res := r.res; {
	case res.Verdict == verdict.Pass && r.unsent != 0:
		res.Verdict = verdict.Skip
		res.Cause = fmt.Sprintf("line %d: the target did not send the packet that the case has to answer", r.unsent)
	case res.Verdict == verdict.Fail && len(res.Steps) > 0:
		if step := &res.Steps[len(res.Steps)-1]; step.Target != nil && step.Target.Fault != nil {
			if remark := RedisBugRemark(r.c, step, step.Target.Fault); remark != "" {
				step.Target.Fault.Detail += "\n" + remark
			}
		}
	}
}

// RedisBugRemark says how a fault in a case relates to the known bug of Redis that the case triggers. It is empty if there is none.
func RedisBugRemark(c *scenario.Case, step *verdict.Step, f *verdict.Fault) string {
	bug := c.Header.RedisBug
	atRestart := step.Line == 0 || strings.HasPrefix(step.Text, "restart ")
	switch {
	case bug.Name == "" || f.Kind == verdict.FaultHarness:
		return ""
	case bug.Effect == string(f.Kind), bug.Effect == "corrupt" && (f.Kind == verdict.FaultInvariant || atRestart):
		return fmt.Sprintf("Redis %s has the same bug: %s", bug.Version, bug.Name)
	}
	return fmt.Sprintf("Redis %s fails on this input in another way: %s (%s)", bug.Version, bug.Name, bug.Effect)
}

// fenceOrPing is the fence of a target-only case. For a server that does not count packets, it makes two round trips on a client connection
// instead: by then an event loop has polled the link since the last write.
func (c *call) fenceOrPing(ctx context.Context, link string, within time.Duration) (output, error) {
	n := c.node
	conn, err := n.prober(ctx)
	if err != nil {
		return output{}, err
	}
	info, err := conn.Do("CLUSTER", "INFO")
	if err == nil && !n.uncounted && strings.Contains(string(info.Str), "cluster_stats_messages_received:") {
		out, err := c.fence(ctx, link, min(within, countedWithin))
		n.uncounted = slices.Equal(out.lines, []string{"nothing"})
		return out, err
	}
	if err == nil {
		_, err = conn.Do("PING")
	}
	if err != nil {
		conn.Close()
		return output{}, n.explain(ctx, fmt.Errorf("fence: node %s: %w", n.name, err))
	}
	return ok, nil
}

// countedWithin is how long a fence of a target-only case waits to be counted. A server may count packets, but not those of a fence.
const countedWithin = time.Second

// restartInPlace kills a node of a target-only case and starts it in its own directory. It is for servers whose state cannot be copied
// as a nodes.conf.
func (s *side) restartInPlace(ctx context.Context, n *node) error {
	if !s.targetOnly || n.down || n.frozen || !n.driver.Capabilities().Has(oracle.CapKill|oracle.CapRestart) {
		return nil
	}
	n.closeConns()
	n.down = true
	err := n.live.Restart(ctx)
	if se, ok := errors.AsType[*oracle.StartError](err); err == nil || ctx.Err() != nil || ok && !se.OfServer() {
		return err
	}
	if crash := crashAtStart(ctx, n.name, err); crash != err {
		return crash
	}
	return n.broken("it does not restart from its own state: %v", err)
}
