package runner

import (
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/internal/target/state"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
)

// FullSnapshot is the op of a snapshot without arguments: the facts of every running node.
type FullSnapshot struct{}

// snapshotNeeds are the features without which a cluster is built in another way than Redis's, and is in another state.
const snapshotNeeds = feature.Bus | feature.NodesConf

func (*FullSnapshot) run(ctx context.Context, c *call) (output, error) {
	s, id := c.side, c.side.driver.Identity()
	side := state.Side{
		Fold: s.names.fold, Real: s.isReal, Several: len(s.order) > 1, Polled: s.pollsKeys, Restarted: s.restarts,
		Reference: s.role == verdict.Oracle,
		ShardsBug: !id.SameRelease(oracle.RecordedRelease()) && !isBundled(id), Unsampled: int(slot.Of([]byte(client.CheckKey))),
	}
	var fault error
	failed := func(name string, err error) {
		n := s.nodes[name]
		n.probe.Close()
		if fault == nil {
			fault = n.explain(ctx, nil)
		}
		s.trace.note("snapshot of node " + name + ": " + err.Error())
	}
	for _, name := range s.running() {
		if n := s.nodes[name]; n.reachable() {
			if conn, err := n.prober(ctx); err != nil {
				failed(name, err)
			} else {
				side.Nodes = append(side.Nodes, state.Node{Name: name, Conn: conn, Origin: n.origin, NodesConf: s.nodesConf(n)})
			}
		}
	}
	lines := side.Read(func(n state.Node, err error) { failed(n.Name, err) })
	if side.Several {
		return output{kind: mask.ClusterSnapshot, lines: lines}, fault
	}
	return output{kind: mask.NodeSnapshot, lines: lines}, fault
}

// nodesConf returns the reader of a node's nodes.conf, if the case decides when it is saved. Among real nodes, their timers do.
func (s *side) nodesConf(n *node) func() ([]byte, error) {
	if len(s.order) > 1 || s.server.Lacks.Has(feature.NodesConf) {
		return nil
	}
	return func() ([]byte, error) { return n.live.ReadFile("nodes.conf") }
}

// isReal reports whether an id is, or was, that of a real node of the side.
func (s *side) isReal(id string) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(s.names.fold(id), "$"), ".")
	return s.nodes[name] != nil
}

// IsFullSnapshot reports whether a step is a snapshot of every node.
func IsFullSnapshot(step *verdict.Step) bool { return step.Text == verbSnapshot.Name }

// FullSnapshotStep returns a step that takes a snapshot of every node.
func FullSnapshotStep() scenario.Step { return scenario.Step{Actor: verbSnapshot.Name} }

func takesFullSnapshot(st *Reading) bool {
	_, is := st.Op.(*FullSnapshot)
	return is
}

func restarts(st *Reading) bool {
	_, is := st.Op.(*Restart)
	return is
}

var keyless = regexp.MustCompile(`^(snapshot|CLUSTER|INFO|PING|ROLE|DBSIZE|PUBSUB|CLIENT|CONFIG|WAIT)\b`)

// pollsKeys reports whether a step repeats a command that may have keys.
func pollsKeys(st *Reading) bool {
	switch op := st.Op.(type) {
	case *Wait:
		return !keyless.MatchString(op.Question.describe())
	case *Agree:
		return !keyless.MatchString(op.Question.describe())
	}
	return false
}

// settleTime is how long the sides get to show the same facts. It covers the delay of an election and the start-up delay of a master.
const settleTime = 3 * time.Second

// fullSnapshot takes snapshots of both sides until they agree, for at most settleTime. Without a live oracle, the expected block stands for
// it.
func (r *run) fullSnapshot(ctx context.Context, phase string, op *Reading) *verdict.Step {
	var facts state.Comparison
	begun := time.Now()
	for interval := 10 * pollMin; ; interval = min(2*interval, loggedMax) {
		step := r.lockstep(ctx, phase, op)
		if step.Target == nil || step.Faulty() {
			return step
		}
		if step.Oracle != nil {
			step.Want = step.Oracle.Lines
		}
		agreed := facts.Add(step.Want, step.Target.Lines)
		step.Want, step.Target.Lines = facts.Result()
		if step.Oracle != nil {
			step.Oracle.Lines = step.Want
		}
		limit := slowdown.Limit(ctx, settleTime)
		if r.cfg.Oracle == r.cfg.Reused && step.Oracle != nil || r.cfg.Proven.differsEverywhere(step) {
			limit /= 10
		}
		if agreed || time.Since(begun) > limit || pause(ctx, interval, nil) != nil {
			return step
		}
	}
}
