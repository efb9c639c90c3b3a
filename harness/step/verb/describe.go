package verb

import (
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/packetmatrix"
)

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
	if Has[*Recv](r) {
		if command := Pending(Read(c), st); command != nil {
			return verbRecv.Name + " of " + CommandName(command)
		}
	}
	return Label(r)
}

// Label is [Describe] for a parsed step. It does not say which command a recv belongs to.
func Label(r *Reading) string {
	if op, ok := r.Op.(describer); ok {
		return op.describe()
	}
	if r.Verb == nil {
		return "?"
	}
	return r.Verb.Name
}

// CommandName returns the name of a command, including the subcommand if it is a container command.
func CommandName(words []scenario.Word) string {
	if len(words) == 0 {
		return ""
	}
	return CommandKind(Spell(words[:min(2, len(words))]))
}

// Spell returns words as the case has them, with their references unexpanded.
func Spell(words []scenario.Word) (out []string) {
	for _, w := range words {
		out = append(out, w.String())
	}
	return out
}

// Pending returns the last command sent on the connection that a recv step reads, or nil.
func Pending(steps []*Reading, recv *scenario.Step) (command []scenario.Word) {
	for _, st := range steps {
		if st.Step == recv || st.Step.Line != 0 && st.Step.Line == recv.Line {
			break
		}
		if op, isSend := st.Op.(*Send); isSend && st.Step.Actor == recv.Actor {
			command = op.Commands[len(op.Commands)-1]
		}
	}
	return command
}

// Sent is a packet that a puppet sends.
type Sent struct {
	Step   *scenario.Step
	Puppet string
	// Frame has placeholder ids and ports instead of those of a real run.
	Frame []byte
}

// Packets returns, in order, every packet that the puppets of a case send with send, reply or inject. Packets that cannot be built are omitted.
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
		case *Inject:
			out = append(out, Sent{st.Step, st.Actor, op.Frame(packetmatrix.Scene{})})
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
