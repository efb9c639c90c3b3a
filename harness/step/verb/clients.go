package verb

import (
	"errors"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
)

// Listen is a parsed "listen" step, which opens a puppet's client port.
type Listen struct{}

func (*Listen) isOp() {}

var verbListen = &Verb{
	Name: "listen", Where: OnPuppet,
	Usage: "PUPPET listen",
	Doc:   "Opens the puppet's client port, which nodes connect to in order to copy its keys. Until then, connections are refused.",
	read:  func(*reader) Op { return &Listen{} },
	fixed: -1,
}

// Accept is a parsed "accept" step, which waits for a node to connect to a puppet's client port.
type Accept struct{ Within time.Duration }

func (*Accept) isOp() {}

var verbAccept = &Verb{
	Name: "accept", Where: OnClient,
	Usage: "PUPPET/CONN accept within=D",
	Doc:   "Waits for the next connection to the client port and names it CONN. The answer is `nothing` on timeout.",
	read: func(r *reader) Op {
		within, _, _ := r.awaitedClient()
		return &Accept{within}
	},
	fixed: 2,
}

// ClientRecv is a parsed "recv" step that reads a node's commands from a connection to a puppet's client port.
type ClientRecv struct {
	Count  int
	Within time.Duration
	With   scenario.Word
}

func (*ClientRecv) isOp() {}

var verbClientRecv = &Verb{
	Name: "recv", Where: OnClient,
	Usage: "PUPPET/CONN recv [count=N] within=D [with=WORD]",
	Doc: "Reads one command from the node, or N of them. With `with=`, commands are skipped until one contains this word. The answer " +
		"is `nothing` on timeout and `closed` if the node closed the connection. A replica's keepalives, which are empty lines, are skipped.",
	read: func(r *reader) Op {
		within, count, with := r.awaitedClient()
		return &ClientRecv{count, within, with}
	},
	fixed: 2,
}

// ClientSend is a parsed "send" step that sends commands to a node over a connection to a puppet's client port.
type ClientSend struct{ Send }

var verbClientSend = &Verb{
	Name: "send", Where: OnClient,
	Usage: "PUPPET/CONN send WORD ...",
	Doc:   "Sends one command to the node, as a master or the source of a slot migration does. Each input line is an additional command.",
	read:  func(r *reader) Op { return &ClientSend{Send{r.commands()}} },
	lines: true, fixed: 2,
}

func (*ClientSend) describe() string { return verbClientSend.Name }

func (op *ClientSend) allowed(r *dryRun, actor string, g loopback.Guard) error {
	for _, words := range op.Commands {
		args, _ := r.names.ExpandAll(words) // a command that cannot be expanded is never sent
		for _, arg := range args {
			if err := g.Embedded(arg); err != nil {
				return err
			}
		}
	}
	return op.Send.allowed(r, actor, g)
}

// ClientAnswer is a parsed "answer" step, which sends a node one reply, such as +OK, from a puppet's client port.
type ClientAnswer struct{ Text scenario.Word }

func (*ClientAnswer) isOp() {}

var verbClientAnswer = &Verb{
	Name: "answer", Where: OnClient,
	Usage: "PUPPET/CONN answer TEXT",
	Doc:   "Sends one line to the node verbatim: a reply such as `+OK` or `\"-ERR no\"`, or `\"\"` as a keepalive.",
	read: func(r *reader) Op {
		if len(r.words) != 1 {
			r.fail("%w", errAnswer)
			return nil
		}
		return &ClientAnswer{r.words[0]}
	},
	fixed: 2,
}

var errAnswer = errors.New("want one line of RESP such as +OK or \"-ERR no\"")

func (op *ClientAnswer) check(r *dryRun, _ string) error {
	_, err := op.Line(r.names)
	return err
}

// Line returns the line to send. It rejects a line that a node could take for a command.
func (op *ClientAnswer) Line(n *names.Table) (string, error) {
	text, err := op.Text.Expand(n.Lookup)
	if err == nil && (strings.ContainsAny(text, "\r\n") || text != "" && !strings.ContainsAny(text[:1], "+-:$")) {
		err = errAnswer
	}
	return text, err
}

// ClientClose is a parsed "close" step that closes a connection to a puppet's client port.
type ClientClose struct{ Reset bool }

func (*ClientClose) isOp() {}

var verbClientClose = &Verb{
	Name: "close", Where: OnClient,
	Usage: "PUPPET/CONN close [how=reset]",
	Doc:   "Closes the connection from the puppet's end, with `how=reset` by a TCP reset.",
	read: func(r *reader) Op {
		r.options("how")
		return &ClientClose{r.reset()}
	},
	fixed: 2,
}

// awaitedClient parses the options of a verb that waits on a connection.
func (r *reader) awaitedClient() (within time.Duration, count int, with scenario.Word) {
	r.options("within", "count", "with")
	r.end()
	return r.duration("within"), r.count("count"), r.opts["with"]
}
