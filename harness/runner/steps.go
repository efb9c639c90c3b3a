package runner

import (
	"github.com/slotdiff/slotdiff/harness/runner/internal/execute"
	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// These are the types of parsed steps. Package verb documents them.
type (
	// Op is the action of a parsed step, with its arguments; see [verb.Op].
	Op = verb.Op
	// Reading is a parsed step; see [verb.Reading].
	Reading = verb.Reading
	// Verb is one thing that a step can do, with its syntax and documentation; see [verb.Verb].
	Verb = verb.Verb
	// Where is the position of a verb in a step; see [verb.Where].
	Where = verb.Where
	// Sent is a packet that a puppet sends; see [verb.Sent].
	Sent = verb.Sent
	// StartNode starts a server; see [verb.StartNode].
	StartNode = verb.StartNode
	// Directive is a setting in a node's redis.conf; see [verb.Directive].
	Directive = verb.Directive
	// Command sends a command to a node and reads the reply; see [verb.Command].
	Command = verb.Command
	// Send sends commands to a node without reading their replies; see [verb.Send].
	Send = verb.Send
	// Recv reads replies or push messages from a node; see [verb.Recv].
	Recv = verb.Recv
	// StartPuppet starts a scripted peer; see [verb.StartPuppet].
	StartPuppet = verb.StartPuppet
	// Set changes the fields that a puppet announces; see [verb.Set].
	Set = verb.Set
	// Dial opens a link from a puppet to a node's bus port; see [verb.Dial].
	Dial = verb.Dial
	// Packet describes a bus packet to build; see [verb.Packet].
	Packet = verb.Packet
	// SendPacket makes a puppet send a packet; see [verb.SendPacket].
	SendPacket = verb.SendPacket
	// RecvPacket makes a puppet wait for a packet; see [verb.RecvPacket].
	RecvPacket = verb.RecvPacket
	// Awaited describes the packet that a puppet waits for; see [verb.Awaited].
	Awaited = verb.Awaited
	// Reply makes a puppet wait for a packet and answer it; see [verb.Reply].
	Reply = verb.Reply
	// Fence waits until a node has processed all that a puppet has sent on a link; see [verb.Fence].
	Fence = verb.Fence
	// CloseLink closes one of a puppet's bus links; see [verb.CloseLink].
	CloseLink = verb.CloseLink
	// Listen opens a puppet's client port; see [verb.Listen].
	Listen = verb.Listen
	// Accept waits for a node to connect to a puppet's client port; see [verb.Accept].
	Accept = verb.Accept
	// ClientRecv reads a node's commands at a puppet's client port; see [verb.ClientRecv].
	ClientRecv = verb.ClientRecv
	// ClientSend sends a node commands from a puppet's client port; see [verb.ClientSend].
	ClientSend = verb.ClientSend
	// ClientAnswer sends a node one reply from a puppet's client port; see [verb.ClientAnswer].
	ClientAnswer = verb.ClientAnswer
	// ClientClose closes a connection to a puppet's client port; see [verb.ClientClose].
	ClientClose = verb.ClientClose
	// Question is the query that a wait, hold or agree step repeats; see [verb.Question].
	Question = verb.Question
	// Wait polls a node until it gives the expected answer, or checks that it keeps giving it; see [verb.Wait].
	Wait = verb.Wait
	// Agree polls several nodes until all give the expected answer; see [verb.Agree].
	Agree = verb.Agree
	// Snapshot prints one view of a node's state; see [verb.Snapshot].
	Snapshot = verb.Snapshot
	// FullSnapshot reads the facts of every running node; see [verb.FullSnapshot].
	FullSnapshot = verb.FullSnapshot
	// Kill kills a node as SIGKILL does; see [verb.Kill].
	Kill = verb.Kill
	// Restart starts a node again from its files; see [verb.Restart].
	Restart = verb.Restart
	// Pause freezes a node as SIGSTOP does; see [verb.Pause].
	Pause = verb.Pause
	// Resume lets a paused node run again; see [verb.Resume].
	Resume = verb.Resume
	// Partition cuts, heals or delays the bus links between nodes; see [verb.Partition].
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
