package drive

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
)

// Transcript is all that the clients of a run in virtual time have received, in order.
type Transcript []Received

// Received is a reply, a push message, or the end of a connection.
type Received struct {
	Actor string
	// At is the step during which it has arrived.
	At int
	// Text is RESP, with a placeholder for the node's directory. It is empty if the node has closed the connection.
	Text string
}

// transcribe takes nil for the end of the connection.
func (c *conn) transcribe(raw []byte) {
	r := c.run
	if !r.options.Transcribe || !r.setup.Virtual {
		return
	}
	text := string(raw)
	if housed, ok := c.node.Node.(oracle.Housed); ok {
		text = strings.ReplaceAll(text, housed.Dir(), strings.Repeat(".", len(housed.Dir())))
	}
	r.Transcript = append(r.Transcript, Received{Actor: c.actor, At: r.at, Text: text})
}

// Diff describes the first place in which two transcripts differ. It is empty if they are equal.
func (t Transcript) Diff(other Transcript) string {
	const context = 60
	for i := range min(len(t), len(other)) {
		if a, b := t[i], other[i]; a != b {
			same := 0
			for same < min(len(a.Text), len(b.Text)) && a.Text[same] == b.Text[same] {
				same++
			}
			from := max(0, same-context)
			return fmt.Sprintf("%s at step %d: %.120q, and %s at step %d: %.120q", a.Actor, a.At, a.Text[from:], b.Actor, b.At, b.Text[from:])
		}
	}
	if len(t) != len(other) {
		return fmt.Sprintf("%d replies, and %d", len(t), len(other))
	}
	return ""
}
