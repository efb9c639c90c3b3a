package drive

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Client is how far a connection of a trace has got. Steps are numbered from 1 in the whole trace, and zero is none.
type Client struct {
	Node trace.Role
	// ID is the server's, or empty.
	ID string
	// Answered is the last step that has its reply, and Waiting the first that has none.
	Answered, Waiting int
	// Replies holds the short replies to the first steps of the trace, by step.
	Replies map[int][]byte
	// Answers leaves out the commands that a transaction has only queued.
	Answers []Answer
}

// Answer is the reply to a step.
type Answer struct {
	// Step is its number, from 1.
	Step int
	// Reply is nil unless it is an error, or the step has a mark or awaits it.
	Reply []byte
	// Unsure is set if the connection gets messages too, so that the reply may be that of another step.
	Unsure bool
}

// IsError reports whether the command was refused or has failed.
func (a *Answer) IsError() bool { return len(a.Reply) > 0 && a.Reply[0] == byte(resp.Error) }

// These bound [Client].Replies to what a page shows.
const (
	keptSteps = 40
	keptBytes = 300
)

// noteReply requires c.mu.
func (c *conn) noteReply(q request, raw []byte) {
	c.lastStep = max(c.lastStep, q.step)
	if q.step > 0 && string(raw) != "+QUEUED\r\n" {
		a := Answer{Step: q.step, Unsure: !q.paired}
		if q.keep || raw[0] == byte(resp.Error) {
			a.Reply = bytes.Clone(raw)
		}
		c.answers = append(c.answers, a)
	}
	if shown := q.step > 0 && q.step <= keptSteps; shown && c.replyMode == counted && len(raw) <= keptBytes {
		c.replies[q.step] = bytes.Clone(raw)
	}
}

func (c *conn) client() Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := Client{Node: c.node.role, ID: c.id, Answered: c.lastStep, Replies: maps.Clone(c.replies), Answers: slices.Clip(c.answers)}
	if len(c.open) > 0 {
		out.Waiting = c.open[0].step
	}
	return out
}

// currentClient matches the id of the client that a crash report names.
var currentClient = lazyre.New(`CLIENT INFO -+\s+id=(\d+) `)

// FailingStep returns the number of the step at which a node has probably crashed or hung, or zero. That is the open request of the client
// in its crash report, or else the first one after its last reply.
func (r *Result) FailingStep(v *record.Violation) (step int) {
	if v.Step > 0 {
		return v.Step
	}
	clients := slices.DeleteFunc(slices.Clone(r.Clients), func(c Client) bool { return !v.Fatal() || !strings.HasPrefix(v.Detail, string(c.Node)) })
	answered := 0
	for _, c := range clients {
		if m := currentClient.FindStringSubmatch(r.Logs[string(c.Node)]); m != nil && m[1] == c.ID && c.Waiting > 0 {
			return c.Waiting
		}
		answered = max(answered, c.Answered)
	}
	for _, c := range clients {
		if c.Waiting > answered {
			step = min(cmp.Or(step, c.Waiting), c.Waiting)
		}
	}
	return step
}
