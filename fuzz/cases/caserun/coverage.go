package caserun

import (
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// measure returns the counts and the coverage of a run. Offers lists the mutants that passed, with their tokens, as candidates for the corpus.
func measure(j *joined, res *verdict.Result) (s campaign.Stats) {
	compared := map[int]*verdict.Step{}
	for i := range res.Steps {
		if st := &res.Steps[i]; st.Verdict != verdict.Skip && st.Verdict != verdict.Unknown && st.Line > 0 {
			compared[st.Line] = st
			bothAnswered := st.Oracle != nil && st.Target != nil
			if st.Verdict == verdict.Pass && bothAnswered && !slices.Equal(st.Oracle.Raw, st.Target.Raw) {
				s.Masked++
			}
		}
	}
	if len(compared) == 0 {
		if o := res.Unreached; o == outcome.ReferenceLacks || o == outcome.ReferenceStops {
			s.Ruled.Add(o, len(j.mutants))
		}
		return s
	}
	s.Facts = res.Facts
	last, _ := j.reached(res)
	s.Cases, s.Commands = uint64(last+1), uint64(len(compared))
	tokens := make([]map[string]bool, last+1)
	for i := range tokens {
		tokens[i] = map[string]bool{}
	}
	for _, st := range verb.Read(j.Case) {
		if step := compared[st.Step.Line]; step != nil && step.Oracle != nil {
			addCommand(tokens[j.mutantAt(step.Line)], st, step.Oracle.Lines)
		}
	}
	for _, p := range verb.Packets(j.Case) {
		if compared[p.Step.Line] != nil {
			s.Packets++
			s.Commands--
			addPacket(tokens[0], p.Frame)
		}
	}
	for i, set := range tokens {
		list := slices.Sorted(maps.Keys(set))
		s.Tokens = append(s.Tokens, list...)
		if (i < last || res.Verdict == verdict.Pass) && !j.Header.ProbeAtEnd { // a long history is never used as a seed
			s.Offers = append(s.Offers, campaign.Offer{Case: j.mutants[i], Tokens: list})
		}
	}
	return s
}

// addCommand adds the tokens of a step with its answer, if the step is a command that Redis has.
func addCommand(tokens map[string]bool, st *verb.Reading, answer []string) {
	op, ok := st.Op.(*verb.Command)
	if !ok || len(answer) == 0 {
		return
	}
	name, _ := Lookup(op.Words)
	class := token(cause.AnswerClass(answer))
	tokens["answer:"+class] = true
	if name != "" {
		tokens["command:"+name], tokens["reply:"+name+":"+class] = true, true
	}
}

// addPacket adds the tokens of a packet: its type, the validation rule that it matches, and the combination of both.
func addPacket(tokens map[string]bool, frame []byte) {
	rule := guard.Check(bus.Redis, frame).Rule.String()
	tokens["rule:"+rule] = true
	if p, err := guard.Parse(bus.Redis, frame); err == nil {
		tokens["packet:"+token(p.Type.String())] = true
	}
	if typ, ok := (puppet.Event{Frame: frame}).Type(); ok && typ <= bus.TypeModule {
		tokens["packet-rule:"+token(typ.String())+":"+rule] = true
	}
}

// RecordedTokens returns the coverage tokens that the seeds' recordings reach. A mutant is kept only if it reaches a new token.
func RecordedTokens(seeds []*scenario.Case) map[string]bool {
	tokens := map[string]bool{}
	for _, s := range seeds {
		for _, st := range verb.Read(s) {
			addCommand(tokens, st, st.Step.Expect)
		}
		for _, p := range verb.Packets(s) {
			addPacket(tokens, p.Frame)
		}
	}
	return tokens
}

// AllTokens implements [campaign.Total] for the finite classes: rules and packet types.
func (e *Engine) AllTokens() []string {
	var out []string
	for _, r := range bus.Rules() {
		out = append(out, "rule:"+r.String())
	}
	for t := bus.TypePing; t <= bus.TypeModule; t++ {
		out = append(out, "packet:"+token(t.String()))
	}
	return out
}

// token replaces blanks and non-ASCII bytes, so that s is one word.
func token(s string) string {
	b := []byte(s)
	for i, c := range b {
		if c <= ' ' || c > '~' {
			b[i] = '-'
		}
	}
	return string(b)
}
