package packets

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/quirks"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/base/shrink"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// episode runs a hunt.
func (ln *solo) episode(ctx context.Context, e *Episode, seen *repeats, known *quirks.List) (r result) {
	r = result{Stats: campaign.Stats{Digest: e.Digest(), Held: e.Held}, tokens: map[string]bool{}}
	out, err := ln.run(ctx, trial{met: e.Met, steps: scriptOf(e).steps, end: true})
	r.Packets, r.Windows = out.packets, out.windows
	out.reached.into(r.tokens)
	if out.kind == "" {
		if err != nil {
			r.err = fmt.Errorf("seed %d: %w", e.Seed, err)
		}
		return r
	}
	r.Restarts, r.candidate = 1, ln.candidate(ctx, out, e.Seed, seen, known)
	return r
}

// candidate reduces the failure of an outcome and returns it as a case.
func (ln *solo) candidate(ctx context.Context, out *outcome, seed uint64, seen *repeats, known *quirks.List) *triage.Candidate {
	return seen.candidate(string(out.kind)+" "+out.signature, func(shrink bool) *triage.Candidate {
		small := out
		if shrink {
			small = ln.shrink(ctx, out)
		}
		c := soloCase(small, seed, ln.s.gaps)
		if len(small.steps) <= attributable {
			if q := known.MatchCase(oracle.BaselineVersion, c); q != nil && q.Effect != "" { // a hold has no effect
				c.Header.RedisBug = q.Bug()
			}
		}
		after, _ := lastPacket(ln.s.gaps.Dialect, small.steps)
		return &triage.Candidate{Case: c, Kind: small.kind, Note: "target: " + small.signature + after, Small: true, Log: out.log, Report: out.report}
	})
}

// attributable is the largest number of steps for which a failure is attributed to a known Redis bug that they match.
const attributable = 12

// lastPacket describes the last packet of some steps, and returns the rule that applies to it. The text is empty if there is none.
func lastPacket(d bus.Dialect, steps []step) (text string, rule bus.Rule) {
	for _, st := range slices.Backward(steps) {
		if st.do != DoSend {
			continue
		}
		name := "a frame"
		if v := bus.View(st.frame); d == bus.Valkey && v.Light() {
			name = "light " + typeToken(v.BaseType())
		} else if v.Whole() {
			name = typeToken(v.Type())
		}
		rule = d.Check(st.frame).Rule
		return fmt.Sprintf(" after %s, rule %s", name, rule), rule
	}
	return "", bus.RuleNone
}

// shrink removes the steps that a failure does not need, and returns the smallest outcome.
func (ln *solo) shrink(ctx context.Context, best *outcome) *outcome {
	if _, limited := ln.s.driver.(oracle.Limited); limited {
		return best // an external server cannot be replaced
	}
	ctx, cancel := context.WithTimeout(ctx, shrinkTime)
	defer cancel()
	progress := ln.sent
	ln.impatient, ln.sent = best.kind == triage.TargetHang, nil
	defer func() { ln.impatient, ln.sent = false, progress }()
	try := func(met []int, steps []step) bool {
		got, err := ln.run(ctx, trial{met, steps, best.end})
		smaller := len(got.steps) < len(best.steps) || len(got.met) < len(best.met) // a dial that was dropped comes back
		if err != nil || got.kind != best.kind || got.signature != best.signature || !smaller {
			return false
		}
		best = got
		return true
	}
	// Most parser bugs need only the last packet.
	for _, n := range []int{1, 2, windowPackets} {
		if n < len(best.steps) && try(best.met, best.steps[len(best.steps)-n:]) {
			break
		}
	}
	for lo, hi := range shrink.Spans(ctx, func() int { return len(best.steps) }) {
		if hi-lo > 1 || best.steps[lo].do != DoDial {
			try(best.met, slices.Concat(best.steps[:lo], best.steps[hi:]))
		}
	}
	for _, a := range slices.Clone(best.met) {
		try(without(best.met, a), best.steps)
	}
	return best
}

// soloCase renders an outcome as a case that runs on the target alone.
func soloCase(out *outcome, seed uint64, g *gaps) *scenario.Case {
	e := &Episode{Seed: seed, Met: out.met, Dialect: g.Dialect}
	for _, st := range out.steps {
		e.Ops = append(e.Ops, Op{Do: st.do, Link: st.link, Frame: st.frame, Args: st.args})
	}
	w := newWriter(e, g)
	w.c.Header.TargetOnly, w.c.Header.ProbeAtEnd = true, true
	w.c.Header.Deadline = scenario.DefaultDeadline + time.Duration(len(out.steps))*20*time.Millisecond
	w.start(e)
	if !g.lacks("SUBSCRIBE") {
		w.add("a/sub SUBSCRIBE c", nil, nil)
	}
	greeting := "MEET"
	for _, a := range out.met {
		if !g.Lacks.Has(feature.Admin) {
			w.meet(a)
			continue
		}
		meet := introduction(a)
		w.step(&step{do: DoDial, link: meet.link}, false)
		w.send(&meet)
		greeting = "PING"
	}
	for _, a := range out.met {
		if !out.unanswered {
			w.handshake(a, greeting)
			w.wrote(&step{link: Link{a, In}})
		}
	}
	w.c.Sections = append(w.c.Sections, scenario.Section{Title: "episode"})
	for i := range out.steps {
		st := &out.steps[i]
		if w.fencesBefore(st); st.do == DoSettle {
			w.hold(2 * tick)
		} else {
			w.step(st, false)
		}
	}
	w.fences(Link{}, true)
	w.hold(2 * tick)
	return w.c
}

// hold lets the node run its cron.
func (w *writer) hold(d time.Duration) {
	w.add("hold a for="+d.String(), []string{"PING"}, []string{"+PONG"})
}
