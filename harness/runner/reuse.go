package runner

import (
	"context"
	"regexp"
	"slices"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// runReusing runs a case with [Config.Reused] as the oracle. It returns nil if the case must run on a fresh oracle.
func runReusing(ctx context.Context, c *scenario.Case, cfg Config) *verdict.Result {
	if cfg.Reused == nil || cfg.Target == nil || cfg.Explore || !cfg.trusts(c, cfg.Reused) || isForeign(c, cfg.Reused) || !reusable(c) {
		return nil
	}
	cfg.Oracle = cfg.Reused
	res := runOnce(ctx, c, cfg)
	if ctx.Err() == nil && !res.TargetFailed() && (res.Verdict == verdict.Unknown || slices.ContainsFunc(res.Steps, offRecording)) {
		return nil
	}
	return res
}

// offRecording reports whether the oracle did not answer as recorded.
func offRecording(step verdict.Step) bool {
	o := step.Oracle
	return o != nil && (o.Fault != nil || !slices.Equal(o.Lines, step.Want))
}

// discardSuspect keeps a side's reused servers from later cases if they did not answer as recorded.
func (r *run) discardSuspect(s *side) {
	if s.role != verdict.Oracle || s.driver != r.cfg.Reused || !slices.ContainsFunc(r.res.Steps, offRecording) {
		return
	}
	for _, n := range s.nodes {
		_ = n.live.Kill() // closing the side reports a server that does not exit
	}
}

// reusable reports whether a case has one node, and is unlikely to read or leave anything that outlives a reset. A wrong guess costs a
// second run, not a wrong verdict.
func reusable(c *scenario.Case) bool {
	needs, err := Needs(c)
	declared := slices.ContainsFunc(c.Header.Needs, func(need string) bool { return need != needTLS })
	if err != nil || declared || needs&^(oracle.CapConf|oracle.CapFresh) != 0 || goesDownAgain(c) || mixed(Read(c)) {
		return false
	}
	return !slices.ContainsFunc(c.StepList(), func(st *scenario.Step) bool { return outlivesReset.MatchString(st.Text()) })
}

// outlivesReset matches steps about state that CLUSTER RESET keeps.
var outlivesReset = regexp.MustCompile(`(?im)\b(` +
	`p?sync|replconf|migration|syncslots|` + // replication offsets
	`mflags|ext|meet \$a|` + // whether the node has seen packet extensions, its own included
	`freeport\d?|disk|` + // the harness finds a server by its port and files
	`function|script|evalsha|acl|pause|appendonly|bgsave|bgrewriteaof|shutdown|` +
	`slowlog|latency|memory|monitor|client (list|kill))\b|^(\S{1,6} )?info\b`) // statistics; not CLUSTER INFO
