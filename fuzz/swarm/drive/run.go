// Package drive runs the traces of `slotdiff fuzz swarm` on clusters of real servers, and checks each cluster against itself.
//
// A run has four phases: the steps (steps.go), the end of every connection (drain.go), the checks of the quiet cluster (verify.go), and in real time
// a reset, after which the cluster serves the next trace (pool.go). In virtual time each run has new servers (world.go).
//
// No check needs Redis's sentences: errors are told apart by their codes, and the end of a connection's replies is found by counting them.
// Before the first episode, each shape of cluster and each operation runs once without load, and what the server refuses is left out.
//
// Invariant: the guarantees that a cluster must keep are derived from the trace, not from the generator that drew it (promise.go). Who is to blame
// for a violation is left to triage.
package drive

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/effort"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

// Result is what one run has shown.
type Result struct {
	// Trace has the steps that were run, and History the episodes that the cluster had served before.
	Trace   *trace.Trace
	History []*trace.Trace
	// Stepped is set if the run got through all its steps, and Complete if through its checks too.
	Stepped, Complete bool
	record.Violations
	// Refusal is what the server or its hook has said to an operation that it would not begin.
	Refusal string
	// Replies counts the replies that clients have read, and Facts the checks that have passed or did not apply.
	Replies int
	Facts   outcome.Tally
	// Took is the time since the run got its cluster, and Durations the duration of each step of its last episode. Both are by the servers' clock.
	Took      time.Duration
	Durations []time.Duration
	// Spent is set if the cluster could not be used again.
	Spent bool
	// Logs is nil unless there is a violation.
	Logs    map[string]string
	Clients []Client
	// Transcript has no answers unless the options ask for them, and the run was in virtual time.
	Transcript answers.Transcript
}

// CouldShow reports whether the run got far enough for a violation. For a crash, it is enough that all steps ran, even if a non-fatal check then
// ended the run.
func (r *Result) CouldShow(v *record.Violation) bool {
	if r.Complete || r.Find(v.Signature()) != nil {
		return true
	}
	return v.Check == record.Crash && r.Stepped && !slices.ContainsFunc(r.Violations, (*record.Violation).Fatal)
}

func (r *Result) add(v *record.Violation) {
	if v != nil && r.Find(v.Signature()) == nil {
		r.Violations = append(r.Violations, v)
	}
}

// record records the result of a check, which is nil if it has passed. Once the run is canceled, its nodes are killed, and no check means anything.
func (r *run) record(v *record.Violation) {
	if r.ctx.Err() != nil || v != nil && r.leavesOut(ToCheck(v.Check)) {
		return
	}
	if r.add(v); v == nil {
		r.Facts.Add(outcome.Equal, 1)
	}
}

// Patience is how long a node may take to answer, and a cluster to converge. A manual failover that is abandoned pauses writes for five seconds.
const Patience = 9 * time.Second

// Options say how a trace is run. In virtual time Spares and Limit do not apply, and Patience only limits a turn.
type Options struct {
	// Queued is set for a run that waits for its turn on a cluster, behind all runs without Queued.
	Queued bool
	// Fresh demands a cluster that runs no other trace. A sanitizer build is then shut down cleanly, so that its leaks can be attributed to this
	// trace.
	Fresh bool
	// Spares is how many more such clusters to have ready, because forming one takes seconds.
	Spares int
	// Patience replaces [Patience] unless it is zero. With less, a violation that is [record.Violation].Waited proves nothing.
	Patience time.Duration
	// Limit, unless it is zero, is the time after which the run is abandoned without an error.
	Limit time.Duration
	// Only, if not empty, is the check whose failure is being reproduced. Once it has failed, the slow checks are skipped.
	Only record.Check
	// Transcribe asks for [Result].Transcript. Until, unless it is zero, then ends the run after that step.
	Transcribe bool
	Until      int
}

// run is an episode in progress.
type run struct {
	*cluster
	Result
	promises
	options Options
	// recording is the context of the register, and before counts the trace's steps before this episode.
	recording context.Context
	before    int
	// at is the number of the current step in the whole trace, and loading has the connections of [trace.Load].
	at      int
	loading []net.Conn
	// conns are the open connections by their actors, and all also includes the closed ones.
	conns map[string]*conn
	all   []*conn
	// lastReplies has a string for each operand of [trace.Reply].
	lastReplies sync.Map
	// open is set while the hot slot is being migrated by hand.
	open bool
	// moved is set once the hook has been asked for a migration.
	moved bool
	// overflows counts the closed connections of each node that only its INFO can excuse.
	overflows map[*node]int
	// layout is nil until the checks have found one.
	layout *layout
}

// Run runs a trace. A trace that cannot run in virtual time gets a cluster of the pool, and the result's trace says so. The error is ctx's error or a
// failure of the harness.
func (p *Pool) Run(ctx context.Context, t *trace.Trace, o Options) (*Result, error) {
	effort.Defer(ctx)
	takesTurns := p.Server.TakesTurns() && (t.Reference == nil || p.reference.TakesTurns())
	if t.Virtual && takesTurns && !NeedsRealTime(t) {
		return runInWorld(ctx, p.Server, p.reference, t, o)
	}
	t = t.InRealTime()
	c, err := p.take(ctx, &t.Setup, o)
	if c == nil {
		return &Result{Trace: t}, err
	}
	_, end := effort.Begin(ctx)
	defer end()
	for _, n := range c.nodes {
		register.Assign(ctx, n.Node)
	}
	res := &Result{Trace: t.With(nil), History: slices.Clip(c.history)}
	began, limited := time.Now(), ctx
	if o.Limit > 0 {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeout(ctx, o.Limit)
		defer cancel()
	}
	interruptible := context.AfterFunc(limited, c.abort)
	if err == nil {
		c.patience = cmp.Or(o.Patience, Patience)
		err = c.serve(ctx, t, o, res)
	}
	if !interruptible() {
		err, c.spent = ctx.Err(), true
		res.Stepped, res.Complete = false, false
	}
	err = c.conclude(res, err)
	res.Spent, res.Took = c.spent, time.Since(began)
	p.release(c, o)
	return res, err
}

// conclude records in res why its run ended. It returns err only if the servers are not to blame for it.
func (c *cluster) conclude(res *Result, err error) error {
	if declined, ok := errors.AsType[declinedError](err); ok {
		res.Facts.Add(outcome.Unavailable, 1)
		res.Refusal, err, c.spent = declined.Error(), nil, true
	}
	if errors.Is(err, errCutShort) {
		err = nil
	}
	v, ended := errors.AsType[*record.Violation](err)
	c.spent = c.spent || err != nil
	if crashed := c.crashed(); crashed != nil || ended {
		res.add(cmp.Or(crashed, v)) // a crash explains why the other nodes do not converge
		err, c.spent = nil, true
	}
	if res.Violations != nil {
		res.Logs = c.logs()
	}
	return err
}

// serve runs the episodes of a trace, and fills in its result. The earlier ones are only the history of the last, so their wrong data and
// replies do not count.
func (c *cluster) serve(ctx context.Context, t *trace.Trace, o Options, res *Result) error {
	episodes, before := t.Episodes(), 0
	for i, episode := range episodes {
		r := &run{cluster: c, Trace: episode, recording: ctx, before: before, conns: map[string]*conn{}}
		last := i == len(episodes)-1
		if last {
			r.options = o
		}
		err := r.execute()
		for _, c := range r.all {
			c.close()
			res.Replies += c.state().answered
			res.Clients = append(res.Clients, c.client())
		}
		for _, v := range r.Violations {
			if last || v.Fatal() {
				res.add(v)
			}
		}
		res.Facts.Merge(r.Facts)
		res.Refusal, res.Durations = r.Refusal, r.Durations
		if c.setup.Virtual { // a run that has fallen back to real time must not look like one without replies
			res.Transcript = r.Transcript
		}
		res.Trace, res.Stepped, res.Complete = r.Trace.After(episodes[:i]), last && r.Stepped, last && err == nil
		if c.history, before = append(c.history, episode), before+len(episode.Steps)+1; err != nil || c.spent {
			return err
		}
	}
	return nil
}

// execute returns the violation that has ended the run, if any. Others are only recorded.
func (r *run) execute() error {
	r.promises = promisesOf(r.Trace, r.server.Catalog)
	r.beginTranscript()
	for _, phase := range []func() error{r.steps, r.drain, r.verify, r.reset} {
		if err := phase(); err != nil {
			r.Transcript.Data = nil
			return err
		}
		r.Stepped, r.Transcript.Reached = true, r.at
	}
	reports := r.logged()
	for _, v := range reports {
		r.add(v)
	}
	if reports == nil {
		r.record(nil)
	}
	if r.options.Fresh && r.server.Driver.Identity().FindsLeaks {
		r.checkLeaks()
	}
	return nil
}
