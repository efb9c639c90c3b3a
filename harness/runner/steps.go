package runner

import (
	"github.com/slotdiff/slotdiff/harness/runner/internal/execute"
	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// These are the types of parsed steps. Package verb documents them.
type (
	// Op is [verb.Op].
	Op = verb.Op
	// Reading is [verb.Reading].
	Reading = verb.Reading
	// Verb is [verb.Verb].
	Verb = verb.Verb
	// Where is [verb.Where].
	Where = verb.Where
	// Sent is [verb.Sent].
	Sent = verb.Sent
	// StartNode is [verb.StartNode].
	StartNode = verb.StartNode
	// Directive is [verb.Directive].
	Directive = verb.Directive
	// Command is [verb.Command].
	Command = verb.Command
	// Send is [verb.Send].
	Send = verb.Send
	// Recv is [verb.Recv].
	Recv = verb.Recv
	// StartPuppet is [verb.StartPuppet].
	StartPuppet = verb.StartPuppet
	// Set is [verb.Set].
	Set = verb.Set
	// Dial is [verb.Dial].
	Dial = verb.Dial
	// Packet is [verb.Packet].
	Packet = verb.Packet
	// SendPacket is [verb.SendPacket].
	SendPacket = verb.SendPacket
	// RecvPacket is [verb.RecvPacket].
	RecvPacket = verb.RecvPacket
	// Awaited is [verb.Awaited].
	Awaited = verb.Awaited
	// Reply is [verb.Reply].
	Reply = verb.Reply
	// Fence is [verb.Fence].
	Fence = verb.Fence
	// CloseLink is [verb.CloseLink].
	CloseLink = verb.CloseLink
	// Listen is [verb.Listen].
	Listen = verb.Listen
	// Accept is [verb.Accept].
	Accept = verb.Accept
	// ClientRecv is [verb.ClientRecv].
	ClientRecv = verb.ClientRecv
	// ClientSend is [verb.ClientSend].
	ClientSend = verb.ClientSend
	// ClientAnswer is [verb.ClientAnswer].
	ClientAnswer = verb.ClientAnswer
	// ClientClose is [verb.ClientClose].
	ClientClose = verb.ClientClose
	// Question is [verb.Question].
	Question = verb.Question
	// Wait is [verb.Wait].
	Wait = verb.Wait
	// Agree is [verb.Agree].
	Agree = verb.Agree
	// Snapshot is [verb.Snapshot].
	Snapshot = verb.Snapshot
	// FullSnapshot is [verb.FullSnapshot].
	FullSnapshot = verb.FullSnapshot
	// Kill is [verb.Kill].
	Kill = verb.Kill
	// Restart is [verb.Restart].
	Restart = verb.Restart
	// Pause is [verb.Pause].
	Pause = verb.Pause
	// Resume is [verb.Resume].
	Resume = verb.Resume
	// Partition is [verb.Partition].
	Partition = verb.Partition
)

// These say where a verb may stand in a step: at the start of the line, or after the name of a node, a puppet or a client.
const (
	OnLine   = verb.OnLine
	OnNode   = verb.OnNode
	OnPuppet = verb.OnPuppet
	OnClient = verb.OnClient
)

// Verbs lists every verb in the order of the documentation.
func Verbs() []*Verb { return verb.Verbs() }

// Read parses every step of a case.
func Read(c *scenario.Case) []*Reading { return verb.Read(c) }

// Check validates a case without running it. It reports unknown verbs, views, conditions and needs, and arguments or input lines that a
// verb does not take. Each error starts with the file and line.
func Check(c *scenario.Case) error { return verb.Check(c) }

// Validate formats and reparses an edited case, which gives its steps line numbers, and then checks it.
func Validate(c *scenario.Case) (*scenario.Case, error) {
	out, err := c.Reparse()
	if err != nil {
		return nil, err
	}
	if err := Check(out); err != nil {
		return nil, err
	}
	return out, nil
}

// Sound is the old name of [Validate].
//
// Deprecated: Use Validate.
func Sound(c *scenario.Case) (*scenario.Case, error) { return Validate(c) }

// Puppets returns the names of the puppets that a case starts.
func Puppets(c *scenario.Case) map[string]bool { return verb.Puppets(c) }

// Describe says what a step of c does, without its arguments: "GET", "CLUSTER SETSLOT", "wait CLUSTER INFO",
// "snapshot nodes", "recv PONG", "recv of GET".
func Describe(c *scenario.Case, st *scenario.Step) string { return verb.Describe(c, st) }

// Packets returns, in order, every packet that the puppets of a case send with send, reply or inject. Packets that cannot be built are omitted.
func Packets(c *scenario.Case) []Sent { return verb.Packets(c) }

// NeedsTLS reports whether a case is written for TLS.
func NeedsTLS(c *scenario.Case) bool { return verb.NeedsTLS(c) }

// FencePacket returns the words that describe the packet of a [Fence].
func FencePacket() []string { return execute.FencePacket() }
