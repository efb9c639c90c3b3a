package runner

import "github.com/slotdiff/slotdiff/harness/scenario"

// Puppets returns the names of the puppets that a case starts.
func Puppets(c *scenario.Case) map[string]bool {
	out := map[string]bool{}
	for _, st := range c.Steps() {
		if st.Actor == verbPuppet.Name && len(st.Words) > 0 {
			out[st.Words[0].String()] = true
		}
	}
	return out
}

// Describe says what a step of c does, without its arguments: "GET", "CLUSTER SETSLOT", "wait CLUSTER INFO",
// "snapshot nodes", "recv PONG", "recv of GET".
func Describe(c *scenario.Case, st *scenario.Step) string {
	r := readStep(st, Puppets(c))
	if _, isRecv := r.Op.(*Recv); isRecv {
		return verbRecv.Name + pending(c, st)
	}
	if op, ok := r.Op.(describer); ok {
		return op.describe()
	}
	if r.Verb == nil {
		return "?"
	}
	return r.Verb.Name
}

// commandName returns the name of a command, including the subcommand if it is a container command.
func commandName(words []scenario.Word) string {
	if len(words) == 0 {
		return ""
	}
	return commandKind(spell(words[:min(2, len(words))]))
}

// spell returns words as the case has them, with their references unexpanded.
func spell(words []word) (out []string) {
	for _, w := range words {
		out = append(out, w.String())
	}
	return out
}

// pending names the last command sent on the connection that a recv step reads.
func pending(c *scenario.Case, recv *scenario.Step) string {
	name := ""
	for _, st := range Read(c) {
		if st.Step == recv || st.Step.Line != 0 && st.Step.Line == recv.Line {
			break
		}
		if op, isSend := st.Op.(*Send); isSend && st.Step.Actor == recv.Actor {
			name = " of " + commandName(op.Commands[len(op.Commands)-1])
		}
	}
	return name
}

// Sent is a packet that a puppet sends.
type Sent struct {
	Step   *scenario.Step
	Puppet string
	// Frame has placeholder ids and ports instead of those of a real run.
	Frame []byte
}

// Packets returns, in order, every packet that the puppets of a case send with send or reply. Packets that cannot be built are omitted.
func Packets(c *scenario.Case) []Sent {
	var out []Sent
	steps := Read(c)
	r := newDryRun(steps)
	for _, st := range steps {
		var p *Packet
		switch op := st.Op.(type) {
		case *StartPuppet:
			_ = r.setFields(op.Name, op.Fields) // [Check] reports the error
		case *Set:
			_ = r.setFields(st.Actor, op.Fields)
		case *SendPacket:
			p = &op.Packet
		case *Reply:
			p = &op.Packet
		}
		if p == nil {
			continue
		}
		if frame, err := r.frame(st.Actor, p); err == nil {
			out = append(out, Sent{st.Step, st.Actor, frame})
		}
	}
	return out
}
