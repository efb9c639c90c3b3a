package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Of returns the causes in the result of a case: none if the sides agree or the harness failed, and two if oracle and target fail at the
// same step in different ways.
func Of(c *scenario.Case, res *verdict.Result) []Cause {
	step := deciding(res)
	if step == nil {
		return nil
	}
	return OfStep(c, res, step)
}

// OfStep is [Of] for one step, which need not have been added to the result yet.
func OfStep(c *scenario.Case, res *verdict.Result, step *verdict.Step) []Cause {
	if _, ok := harnessFailed(step); ok {
		return nil
	}
	var out []Cause
	for _, side := range []struct {
		w verdict.Source
		a *verdict.Answer
	}{{verdict.Oracle, step.Oracle}, {verdict.Target, step.Target}} {
		if side.a != nil && side.a.Fault != nil {
			out = append(out, ofFault(c, res, step, side.w, side.a.Fault))
		}
	}
	if len(out) == 2 && out[0].Kind == causekey.OracleCorrupt && out[1].Kind == Invariant && out[0].Core == out[1].Core {
		out = out[:1] // the target has the oracle's bug
	}
	if out == nil && step.Verdict == verdict.Fail {
		out = append(out, ofAnswers(c, res, step))
	}
	return out
}

// HarnessFailed reports whether the harness could not run a step, and why.
func HarnessFailed(res *verdict.Result) (why string, failed bool) {
	for i := range res.Steps {
		if why, ok := harnessFailed(&res.Steps[i]); ok {
			return why, true
		}
	}
	return "", false
}

func harnessFailed(step *verdict.Step) (string, bool) {
	for _, a := range []*verdict.Answer{step.Oracle, step.Target} {
		if a != nil && a.Fault != nil && a.Fault.Kind == verdict.FaultHarness {
			return a.Fault.Detail, true
		}
	}
	return "", false
}

// deciding returns the first step in which a side failed or the sides differ.
func deciding(res *verdict.Result) *verdict.Step {
	for i := range res.Steps {
		if v := res.Steps[i].Verdict; v == verdict.Fail || v == verdict.OracleFault {
			return &res.Steps[i]
		}
	}
	return nil
}

func ofFault(c *scenario.Case, res *verdict.Result, step *verdict.Step, w verdict.Source, f *verdict.Fault) Cause {
	first, _, _ := strings.Cut(f.Detail, "\n")
	out := Cause{Title: fmt.Sprintf("%s: %s at %s: %s", w, f.Kind, describe(c, step), first)}
	pick := func(ofOracle, ofTarget Kind) {
		if out.Kind = ofTarget; w == verdict.Oracle {
			out.Kind = ofOracle
		}
	}
	terse := false
	switch f.Kind {
	case verdict.FaultCrash:
		pick(causekey.OracleCrash, causekey.TargetCrash)
		var log string
		if side := res.Sides[w]; side != nil {
			log = side.NodeLogs[f.Node]
		}
		report := crashReport(log, f.Detail) // a server that crashed as it started left no log but the detail
		if report == nil {
			out.Core, out.Trigger = safetext.Fold(first), trigger(c, step.Line)
			break
		}
		out.Core, terse = report.Key(), report.Terse
		out.Title = fmt.Sprintf("%s: %s at %s: %s", w, f.Kind, describe(c, step), out.Core)
		if !report.Located() {
			out.Trigger = trigger(c, step.Line)
		}
	case verdict.FaultHang:
		pick(causekey.OracleHang, causekey.TargetHang)
		out.Core = "hang"
		out.Trigger = trigger(c, step.Line)
		if out.Trigger == "" {
			out.Core += " at " + describe(c, step)
		}
	default:
		pick(causekey.OracleCorrupt, Invariant)
		if f.Report != "" {
			out.Core = "logged " + f.Report
			break
		}
		out.Core = invariant(f.Detail)
		out.Trigger = trigger(c, step.Line)
	}
	return withRedisBug(out, terse, c, step, f)
}

// invariant returns the message of a broken invariant without its values.
func invariant(detail string) string {
	first, rest, _ := strings.Cut(detail, "\n")
	core := safetext.Fold(first)
	// A server that does not start from its nodes.conf gives the reason in its log.
	for line := range strings.Lines(rest) {
		for _, mark := range []string{"==> ", "Unrecoverable error: "} {
			if _, said, ok := strings.Cut(line, mark); ok {
				return core + " " + safetext.Fold(said)
			}
		}
	}
	return core
}

func ofAnswers(c *scenario.Case, res *verdict.Result, step *verdict.Step) Cause {
	if hasFacts(step) {
		return ofSnapshot(step)[0]
	}
	first := differingParts(c, res, step)[0]
	what, want, have := first.name, first.want, first.got
	d := compare(want, have)
	out := Cause{Kind: causekey.Divergence, Core: coreOf(what, d.class), Title: title(what, d.got, d.want)}
	if d.header != "" && packetVerb(what) {
		out.Core = coreOf(anyPacket, d.header)
		return out
	}
	if d.state || packetVerb(what) {
		out.Trigger = trigger(c, cmp.Or(first.multi, step.Line))
	}
	if first.multi != 0 && out.Trigger == "" {
		out.Trigger = "MULTI"
	}
	return out
}

func coreOf(subject, class string) string { return causekey.Key{Subject: subject, Got: class}.Name() }

func isArray(lines []string) bool { return len(lines) > 0 && lineClass(lines[0]) == "array" }

// asksAbout returns the command that is the argument of COMMAND GETKEYS, or "" for any other step.
func asksAbout(c *scenario.Case, step *verdict.Step) string {
	st := find(c, step)
	if st == nil || len(st.Words) < 3 {
		return ""
	}
	switch verb.Describe(c, st) {
	case "COMMAND GETKEYS", "COMMAND GETKEYSANDFLAGS":
		return strings.ToUpper(st.Words[2].String())
	}
	return ""
}

// anyPacket is the subject of a difference in the header of every packet.
const anyPacket = "any packet"

// packetVerb reports whether a step's answer depends on packets and not on its own words.
func packetVerb(what string) bool {
	verb, _, _ := strings.Cut(what, " ")
	switch verb {
	case "recv", "reply", "send", "snapshot", "wait", "hold", "dial":
		return true
	}
	return false
}

// find returns the step of c that a result's step belongs to, or nil for the final invariants.
func find(c *scenario.Case, step *verdict.Step) *scenario.Step {
	for _, st := range c.Steps() {
		if st.Line == step.Line && step.Line != 0 {
			return st
		}
	}
	return nil
}

func describe(c *scenario.Case, step *verdict.Step) string {
	if st := find(c, step); st != nil {
		return verb.Describe(c, st)
	}
	return "the end"
}

// trigger names the last packet sent up to a line, with the rule that rejects it, or else the last command. Line 0 is the end of the case.
func trigger(c *scenario.Case, line int) string {
	out := ""
	awaitsClose := func(st *scenario.Step) bool { return st.Line == line && verb.Describe(c, st) == "recv MFSTART" }
	pastClosing := c.Header.Source == causekey.BusEpisode && !slices.ContainsFunc(c.StepList(), awaitsClose)
	for _, p := range verb.Packets(c) {
		if line != 0 && p.Step.Line > line {
			break
		}
		if name := packetName(p.Frame); !pastClosing || name != causekey.ClosingPacket {
			out = name
		}
	}
	if out != "" {
		return out
	}
	for _, st := range c.Steps() {
		if line != 0 && st.Line >= line {
			break
		}
		if what := verb.Describe(c, st); what != "" && what[0] >= 'A' && what[0] <= 'Z' {
			out = what
		}
	}
	return out
}

func packetName(frame []byte) string {
	v := guard.Check(bus.Redis, frame)
	name := "a frame"
	if typ, ok := (puppet.Event{Frame: frame}).Type(); ok {
		name = typ.String()
	}
	if bus.IsLight(frame) {
		v, name = guard.Check(bus.Valkey, frame), "light "+name
	}
	if v.Rule != bus.RuleNone {
		return name + " " + v.Rule.String()
	}
	p, err := guard.Parse(bus.Redis, frame)
	if err != nil {
		return name
	}
	for _, word := range oddities(p) {
		name += " " + word
	}
	return name
}

// oddities names the features that distinguish a well-formed packet from a plain one.
func oddities(p *bus.Packet) []string {
	var out []string
	if p.Flags&bus.FlagReplica != 0 {
		out = append(out, "replica")
	}
	if p.Flags&^(bus.FlagReplica|bus.FlagMaster|bus.FlagMyself) != 0 {
		out = append(out, "flags")
	}
	ping, ok := p.Body.(*bus.Ping)
	if !ok {
		return out
	}
	if len(ping.Gossip) > 0 {
		out = append(out, "gossip")
	}
	seen := map[bus.ExtType]bool{}
	for i := range ping.Exts {
		if typ := ping.Exts[i].Type; !seen[typ] {
			seen[typ] = true
			out = append(out, "ext", typ.String())
		}
	}
	return out
}

// PacketName names a packet as the trigger of a cause does: by its type, and by the rule that it breaks or what is unusual in it.
func PacketName(frame []byte) string { return packetName(frame) }
