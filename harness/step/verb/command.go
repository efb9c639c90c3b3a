package verb

import (
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Command is a parsed step that sends a command to a node and reads the reply.
type Command struct {
	Words  []scenario.Word
	Fields []string // the fields of the reply to keep; nil keeps all
}

func (*Command) isOp() {}

var verbCommand = &Verb{
	Name: "COMMAND", Where: OnNode,
	Usage: "NODE[/CONN] WORD ... [| FIELD ...]",
	Doc: "Sends one RESP command and reads its reply, including any push messages before it. A connection is opened when it is first " +
		"used and stays open until the case ends; without a name it is the node's default connection. After a pipe, only the named " +
		"lines of a `field:value` text are kept, in that order; also members of a map, and entries of a bare COMMAND with the " +
		"places of their keys, or the count `malformed-entries`. `closed` means that the server closed the connection, `nothing` that " +
		"it is alive but did not reply within five seconds.",
	read: func(r *reader) Op {
		words, fields := r.pipe(r.words)
		return &Command{words, fields}
	},
	fixed: 1,
}

// pipe splits words at "|", which needs a command before it and a field after it.
func (r *reader) pipe(words []scenario.Word) (command []scenario.Word, fields []string) {
	command, fields = scenario.SplitPipe(words)
	switch {
	case len(command) == 0:
		r.fail("a command is missing")
	case fields != nil && len(fields) == 0:
		r.fail("a field is missing after |")
	}
	return command, fields
}

func (op *Command) describe() string { return CommandName(op.Words) }

func (op *Command) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.command(g, op.Words)
}

// CommandKind returns the name that selects the masks for a reply: the command, plus the subcommand of a container command.
func CommandKind(args []string) string {
	kind := strings.ToUpper(args[0])
	switch kind {
	case "CLUSTER", "CLIENT", "CONFIG", "COMMAND", "DEBUG", "MEMORY", "OBJECT", "PUBSUB", "SCRIPT", "FUNCTION", "ACL", "LATENCY",
		"SLOWLOG", "XINFO", "MODULE":
		if len(args) > 1 {
			kind += " " + strings.ToUpper(args[1])
		}
	}
	return kind
}

// Send is a parsed "send" step that sends commands to a node without reading their replies.
type Send struct{ Commands [][]scenario.Word }

func (*Send) isOp() {}

var verbSend = &Verb{
	Name: "send", Where: OnNode,
	Usage: "NODE[/CONN] send WORD ...",
	Doc: "Sends one RESP command without reading the reply, for commands that block; `recv` reads it later. Each input line is a " +
		"further command of the same pipeline.",
	read:  func(r *reader) Op { return &Send{r.commands()} },
	lines: true, fixed: 2,
}

func (op *Send) describe() string { return "send " + CommandName(op.Commands[0]) }

func (op *Send) allowed(r *dryRun, _ string, g loopback.Guard) error {
	return r.command(g, op.Commands...)
}

// Recv is a parsed "recv" step that reads replies or push messages from a node.
type Recv struct {
	Count  int
	Within time.Duration
	With   string // if it is not empty, only arrays with this word count
}

func (*Recv) isOp() {}

var verbRecv = &Verb{
	Name: "recv", Where: OnNode,
	Usage: "NODE[/CONN] recv [count=N] within=D [with=WORD]",
	Doc: "Reads one reply or push message, or N of them. With `with=`, messages are skipped until one is an array that contains this " +
		"word. The answer is `nothing` if none arrived in time and `closed` if the server closed the connection.",
	read: func(r *reader) Op {
		op := new(Recv)
		op.Within, op.Count, _ = r.awaitedClient()
		if with, given := r.text("with"); given {
			op.With = with
		}
		return op
	},
	fixed: 1,
}
