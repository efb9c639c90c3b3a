package runner

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/internal/run/judge"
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
				side.Nodes = append(side.Nodes, state.Node{Name: name, Conn: conn, Origin: n.origin})
			}
		}
	}
	lines := side.Read(func(n state.Node, err error) { failed(n.Name, err) })
	if side.Several {
		return output{kind: mask.ClusterSnapshot, lines: lines}, fault
	}
	return output{kind: mask.NodeSnapshot, lines: lines}, fault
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

// finalSnapshot compares the sides after the last step. It returns nil if the case has not shown that they should be in one state.
func (r *run) finalSnapshot(ctx context.Context) *verdict.Step {
	target := r.lastSide()
	if !r.cfg.Snapshot || len(r.sides) < 2 || r.res.Verdict != verdict.Pass || r.over || target.hardened ||
		r.missingCommand.need != "" {
		return nil
	}
	if b := target.builder; b != nil && (b.method != asWritten || b.build != nil || target.server.Lacks&snapshotNeeds != 0) {
		return nil
	}
	ctx, cancel := r.within(ctx, endAllowance)
	defer cancel()
	st := FullSnapshotStep()
	return r.fullSnapshot(ctx, "state at the end", readStep(&st, nil))
}

// judgeSnapshot judges the final snapshot once the servers have stopped. Nothing was recorded for it, so the judge first asks whether the
// facts that differ also vary between runs of the oracle.
func (r *run) judgeSnapshot(ctx context.Context, step *verdict.Step) {
	if step == nil || r.res.Verdict != verdict.Pass {
		return
	}
	if !step.Faulty() {
		differences := state.Differences(step.Want, step.Target.Lines)
		if differences == nil {
			return
		}
		step.Want, step.Target.Lines = state.Select(step.Want, differences), state.Select(step.Target.Lines, differences)
		step.Oracle.Lines = step.Want
		switch {
		case r.cfg.Oracle == r.cfg.Reused: // an earlier case may have left that state, so [runReusing] starts over
			r.res.Verdict = verdict.Unknown
			return
		case !r.cfg.Proven.differsEverywhere(step) && r.varies(ctx, step, differences):
			step.Target.Lines, step.Target.Masks = step.Want, append(step.Target.Masks, mask.SnapshotVaries)
		default:
			r.cfg.Proven.noteDifferences(differences)
		}
	}
	r.judge(step)
	r.res.Steps = append(r.res.Steps, *step)
}

// varies runs the case on the oracle alone, and reports whether that explains the target's side of the differences.
func (r *run) varies(ctx context.Context, step *verdict.Step, differences []state.Difference) bool {
	c := r.c.Clone()
	last := &c.Sections[len(c.Sections)-1]
	last.Steps = append(last.Steps, FullSnapshotStep())
	c.Header.Deadline = c.Deadline() * foreignSlowdown
	trial := judge.Trial{
		Seen: judge.Run{Hit: true, Reference: step.Want, Target: step.Target.Lines}, Runs: sampleRuns, Parallel: sampleRuns,
		Control: func(ctx context.Context, _ int, _ bool) judge.Run {
			alone := Config{Oracle: r.cfg.Oracle, Seed: r.cfg.Seed, Mode: Strict, Omit: r.cfg.Omit, SkipEnd: true, starts: r.cfg.starts}
			return judge.Run{Reference: state.Select(OracleAnswer(Run(ctx, c, alone), 0).Given(), differences)}
		},
	}
	return trial.Confirm(ctx).Noise > 0
}

// differingKinds counts, for each kind of fact, the cases whose final snapshot differs in it.
type differingKinds struct {
	mu    sync.Mutex
	cases map[string]int
}

// manyCases is in how many cases a kind of fact must differ before later ones spend little time on it.
const manyCases = 10

func (p *Proven) noteDifferences(differences []state.Difference) {
	if p == nil {
		return
	}
	p.differing.mu.Lock()
	defer p.differing.mu.Unlock()
	if p.differing.cases == nil {
		p.differing.cases = map[string]int{}
	}
	for i, d := range differences {
		if !slices.ContainsFunc(differences[:i], func(e state.Difference) bool { return e.Want.Kind == d.Want.Kind }) {
			p.differing.cases[d.Want.Kind]++
		}
	}
}

// differsEverywhere reports whether a snapshot differs only in kinds of fact in which many cases have.
func (p *Proven) differsEverywhere(step *verdict.Step) bool {
	if p == nil {
		return false
	}
	p.differing.mu.Lock()
	defer p.differing.mu.Unlock()
	return !slices.ContainsFunc(state.Differences(step.Want, step.Target.Lines), func(d state.Difference) bool {
		return p.differing.cases[d.Want.Kind] < manyCases
	})
}
