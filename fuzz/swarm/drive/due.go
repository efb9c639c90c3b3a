package drive

import (
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// dueReplies lists the unanswered requests of a connection, the oldest first. It keeps count even though pub/sub messages come between the replies.
// It goes by the form of what arrives, not by the wording of replies.
type dueReplies []dueReply

type dueReply struct {
	command string
	// confirmations is the number of confirmations that are still due if the request subscribes or unsubscribes: one for each channel. A single reply
	// of another kind, such as an error, also answers the request.
	confirmations int
}

func (d *dueReplies) add(args []string) {
	*d = append(*d, dueReply{args[0], len(args) - 1})
}

// settle notes that a reply or a message has arrived, and removes the oldest request if that is now answered.
func (d *dueReplies) settle(raw []byte, mode replyMode) {
	if len(*d) == 0 {
		return
	}
	if name := messageName(raw, mode); name != "" {
		oldest := &(*d)[0]
		if name == "monitor" || !strings.EqualFold(oldest.command, name) {
			return
		}
		if oldest.confirmations--; oldest.confirmations > 0 {
			return
		}
	}
	*d = (*d)[1:]
}

// messageName returns the first word of a message or of a subscription's confirmation, and "" for any other reply.
func messageName(raw []byte, mode replyMode) string {
	const head = 64
	if mode == counted && raw[0] != byte(resp.Push) {
		return ""
	}
	return answers.MessageName(string(raw[:min(head, len(raw))]))
}
