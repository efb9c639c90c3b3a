package runner

import (
	"context"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/oracle"
)

// SetUp is something that a case sets up before it can compare anything: its topology, or a node with certain redis.conf directives.
type SetUp struct {
	// Kind is equal for set-ups that are so alike that a server which manages one can be expected to manage the others.
	Kind string
	// Cost ranks the set-ups of one kind. It is lower for a set-up that needs fewer other things and takes less time, and so is the better one to try.
	Cost int

	c     *scenario.Case
	until int // the line of its last step
}

// SetUps returns the set-ups of a case on the probed server. The case must be able to run on that server.
func (d Demand) SetUps(p *Probed, driver oracle.Driver) (out []SetUp) {
	method, _ := d.plan.Choose(p.Server, p.Hook != "", canStartPeers(driver))
	for _, s := range d.plan.SetUps(method) {
		out = append(out, SetUp{Kind: s.Kind, Cost: s.Cost, c: d.c, until: s.Until})
	}
	return out
}

// Try builds the set-up on the target, and returns why that failed, or "". cfg needs only Target, Probed and Pace.
func (s SetUp) Try(ctx context.Context, cfg Config) (why string) {
	cfg.SkipEnd, cfg.Mode = true, verdict.Strict
	// Accept every cause, because a broken invariant is a result of the case, and does not mean that its set-up has failed.
	cfg.Causes = func(*scenario.Case, *verdict.Result, *verdict.Step) []verdict.Cause {
		return []verdict.Cause{{Known: "only the set-up is tried"}}
	}
	res := attempt{Config: cfg, until: s.until, onlySetUp: true}.run(ctx, s.c)
	for _, st := range res.Steps {
		if t := st.Target; t != nil && t.Fault != nil && (t.Fault.Kind == verdict.FaultCrash || t.Fault.Kind == verdict.FaultHang) {
			step, _, _ := strings.Cut(st.Text, "\n")
			return fmt.Sprint(t.Fault.Kind, " at ", step)
		}
	}
	if res.Verdict != verdict.Skip || len(res.Steps) == 0 { // a skip before any step is due to the harness, not the target
		return ""
	}
	last := &res.Steps[len(res.Steps)-1]
	if n := len(res.Causes); n > 0 && res.Causes[n-1].Kind == verdict.SetUp {
		return causekey.Parse(res.Causes[n-1].Key).Name()
	}
	if !res.NotRun {
		return res.Cause
	}
	if _, why, _ := strings.Cut(res.Cause, ": "); strings.HasPrefix(last.Text, "node ") { // the cause has the last line of the server's log
		return why
	}
	return strings.ReplaceAll(last.Text, "\n", " ") + " " + judge.FirstDifference(last.Want, last.Target.Lines)
}
