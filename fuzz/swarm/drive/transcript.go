package drive

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file writes [Result].Transcript. Unlike the check of replies, it must know the request of each reply on a connection that also gets
// messages, because the request selects the masks.

// errCutShort ends a run after the step [Options].Until.
var errCutShort = errors.New("the run has reached its last step")

// transcriber follows one connection.
type transcriber struct {
	// expected has the requests without a reply, and queued those of the open transaction.
	expected, queued []answers.Answer
}

func (r *run) transcribes() bool { return r.options.Transcribe && r.setup.Virtual }

func (r *run) beginTranscript() {
	if !r.transcribes() {
		return
	}
	r.Transcript = answers.Transcript{Data: map[string]dataset.Data{}, Names: map[string]string{}, Unpaired: map[string]bool{}}
	r.Transcript.Times = map[answers.Place]time.Time{}
	for _, n := range r.nodes {
		r.Transcript.Names[n.id] = "$" + string(n.role) + ".id"
	}
}

// expect notes a request, unless replies can no longer be paired. A script stands for its last call, whose reply it returns.
func (c *conn) expect(q *request) {
	if !c.run.transcribes() || c.replyMode == unframed {
		return
	}
	if q.lastCall != nil {
		q = q.lastCall
	}
	a := answers.Answer{Actor: c.actor, Step: q.step, Command: strings.ToUpper(q.args[0])}
	if known := c.node.server.Catalog.Named(q.args); known != nil {
		a.Command = known.MaskName()
	}
	c.expected = append(c.expected, a)
}

// transcribe records a reply or a message. raw is nil if the node has closed the connection.
func (c *conn) transcribe(raw []byte) {
	if !c.run.transcribes() {
		return
	}
	unasked := answers.Answer{Kind: answers.Message, Actor: c.actor, Step: c.run.at}
	if raw == nil {
		unasked.Kind = answers.Close
	}
	if raw != nil && c.feed.hasAsked && len(c.expected) == 0 { // a replica gets ids, offsets and snapshots, which no mask covers
		return
	}
	if raw == nil || c.isMessage(raw) || len(c.expected) == 0 {
		c.note(unasked, raw)
		return
	}
	a := c.expected[0]
	c.expected = c.expected[1:]
	switch {
	case a.Step == 0: // the harness's own
	case string(raw) == endReply:
		c.run.Transcript.Unpaired[c.actor] = true
		c.note(a, raw)
	case string(raw) == "+QUEUED\r\n":
		c.queued = append(c.queued, a)
		c.note(a, raw)
	case a.Command == "MULTI" && raw[0] != byte(resp.Error):
		c.queued = nil
		c.note(a, raw)
	case a.Command == "EXEC":
		c.noteExecuted(a, raw)
	default:
		c.note(a, raw)
	}
}

// isMessage reports whether raw is a message rather than a reply. Subscription confirmations count as messages, because one request may get any
// number of them. The first confirmation removes that request from expected.
func (c *conn) isMessage(raw []byte) bool {
	name := messageName(raw, c.replyMode)
	if name != "" && name != "monitor" && len(c.expected) > 0 && strings.EqualFold(c.expected[0].Command, name) {
		c.expected = c.expected[1:]
	}
	return name != ""
}

// noteExecuted notes each member of the reply to EXEC as a reply to its own command.
func (c *conn) noteExecuted(exec answers.Answer, raw []byte) {
	members, ok := bytes.CutPrefix(raw, []byte("*"+strconv.Itoa(len(c.queued))+"\r\n"))
	if !ok {
		c.note(exec, raw)
		return
	}
	c.note(exec, []byte("+EXECUTED\r\n"))
	for _, a := range c.queued {
		scanner := resp.Scanner{Limits: resp.NoLimits()}
		n, _ := scanner.Scan(members) // the complete reply has been scanned
		a.Executed = true
		c.note(a, members[:n])
		members = members[n:]
	}
}

// note adds an answer to the transcript. It masks the node's directory, which differs in each run.
func (c *conn) note(a answers.Answer, raw []byte) {
	a.At, a.Text = c.run.at, string(raw)
	if housed, ok := c.node.Node.(oracle.Housed); ok {
		a.Text = strings.ReplaceAll(a.Text, housed.Dir(), strings.Repeat(".", len(housed.Dir())))
	}
	c.run.Transcript.Add(a)
	c.run.Transcript.Times[a.Place] = c.run.now()
}
