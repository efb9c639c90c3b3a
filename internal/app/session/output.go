package session

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/app/reported"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
)

var (
	// marked matches a line that only redis-cli writes, apart from errors.
	marked = lazyre.New(
		`^(\+?(OK|PONG|QUEUED|RESET|NOKEY)$|\((integer|nil|empty|error|double|true|false|big number)|\d+[)#~]( |$)|".*"$|-?\d+$|BUMPED |STILL )`)
	member  = lazyre.New(`^\d+[)#~]( |$)`)
	elapsed = lazyre.New(`^\((\d+\.\d+s)\)$`)
	// status matches what redis-cli prints without a mark at a prompt.
	status   = lazyre.New(`^([\pL\d_.:+-]*[\pL\d]|Background .*(started|scheduled)|OK .*)$`)
	infoLine = lazyre.New(`^(# [A-Z][A-Za-z]*|[a-z][\w|.-]*:\S.*|[a-z]\w*_\w+:)$`)
	// LostConnection matches what redis-cli prints in place of a reply.
	LostConnection = lazyre.New(`^(Error: (Server closed|Connection reset)|Could not connect to )`)
	ellipsis       = lazyre.New(`^[(\[<]?(\.{3,}|…)[)\]>]?$`)
	// afterReply matches what people write after a reply.
	afterReply = lazyre.New(`\s+(<-+|<=+|←|//|#\s|--\s|-+>)[^"]*$|\s\s+#\s.*$`)
	// bold matches the marks of Markdown's emphasis at either end of a line.
	bold = lazyre.New(`^\*\*\b|^\*\*(\()|(\w|\))\*\*$`)
	// certainReply matches a line that no prose looks like.
	certainReply = lazyre.New(`^(\d+\) +)*(\((integer|nil|error|empty)\b)|^(\d+\) +)+"|^cluster_state:`)
)

func isReply(text string) bool { return marked.MatchString(text) || reported.ErrorText(text) != "" }

// awaitsReply reports whether the action is a command for which the input has shown nothing.
func (a *Action) awaitsReply() bool { return a.Event == nil && a.Listing == nil && len(a.Reply) == 0 }

// output collects what follows a typed line, as long as that can be the replies to its commands.
type output struct {
	actions []*Action
	lines   []string
	raw     bool // redis-cli may print values without marks
	oneShot bool // it has no prompt
	gap     bool // a blank line precedes the current one
	resumed bool // other commands came between the command and its reply
	cut     bool // the line has further commands, beyond the limit
	took    time.Duration
}

// expects reports whether a line that looks like a command is rather a reply, as "set" is to TYPE.
func (o *output) expects(text string) bool {
	return len(o.actions) == 1 && len(o.lines) == 0 && (o.actions[0].Is("TYPE") && text == "set" || o.actions[0].Is("RESET") && text == "RESET")
}

// isField reports whether a line continues an answer to INFO. It may look like something else, as "executable:/bin/redis-server" does.
func (o *output) isField(text string) bool {
	return len(o.actions) > 0 && o.actions[0].Is("INFO") && infoLine.MatchString(text) && !strings.ContainsAny(text, " >")
}

// take adds a line to the replies, and reports whether it belongs to them.
func (o *output) take(text string) bool {
	if len(o.actions) == 0 {
		return false
	}
	if plain := bold.ReplaceAllString(text, "$1$2"); isReply(plain) || infoLine.MatchString(plain) {
		text = plain
	}
	if plain := afterReply.ReplaceAllString(text, ""); isReply(plain) && strings.Count(plain, `"`)%2 == 0 {
		text = plain
	}
	a, gap := o.actions[0], o.gap
	o.gap = false
	if m := elapsed.FindStringSubmatch(text); m != nil {
		o.took, _ = time.ParseDuration(m[1])
		return true
	}
	switch {
	case strings.HasPrefix(text, "Warning: Using a password"), strings.HasPrefix(text, "Reading messages..."):
		return true
	case ellipsis.MatchString(text):
		text = reported.More
	case LostConnection.MatchString(text), a.Is("INFO", "CLUSTER INFO") && infoLine.MatchString(text):
	case len(o.lines) > 0 && len(o.actions) == 1 && isReply(o.lines[0]) && !o.isRaw():
		if !member.MatchString(text) || !member.MatchString(o.lines[0]) {
			return false
		}
	case isReply(text):
	case gap, len(o.lines) > 0 && !o.raw:
		return false
	case o.raw:
		if len(strings.Fields(text)) > 3 && !a.Is("GET", "HGET") || isProse(text) || strings.ContainsAny(text[:1], "#$") ||
			strings.HasSuffix(text, ":") {
			return false
		}
	case !status.MatchString(text):
		return false
	}
	o.lines = append(o.lines, text)
	return true
}

// isRaw reports whether the first line may be a member of an array that redis-cli printed into a pipe.
func (o *output) isRaw() bool {
	_, err := strconv.Atoi(o.lines[0])
	return o.raw && err == nil
}

// resume lets the lines after a terminal's label answer the command that waits in that terminal.
func (r *textReader) resume() {
	if open := r.current.open; len(open) > 0 {
		if a := open[len(open)-1].last; a != nil && a.MayBlock() && a.awaitsReply() {
			r.output = output{actions: []*Action{a}, gap: true, resumed: true}
		}
	}
}

// closeOutput gives the collected lines to their commands.
func (r *textReader) closeOutput() {
	o := r.output
	r.output = output{}
	if len(o.lines) == 0 {
		return
	}
	replies := [][]string{o.lines}
	if len(o.actions) > 1 {
		replies = splitReplies(o.lines)
		o.actions = slices.DeleteFunc(o.actions, func(a *Action) bool { return a.filtered })
	}
	if o.cut && !slices.Contains(o.lines, reported.More) {
		replies = replies[:min(len(replies), len(o.actions))]
	}
	if len(replies) != len(o.actions) {
		if len(o.actions) > 0 {
			r.Note(o.actions[0].Where, "the output does not have one answer for each command of the line, so record cannot check them")
		}
		return
	}
	for i, a := range o.actions {
		if !a.filtered || a.Is("INFO", "CLUSTER INFO") {
			a.Reply, a.Took, a.Blocked = replies[i], o.took, o.took > 0 || o.resumed
		}
	}
}

// splitReplies takes each line for a reply, except for the further members of an array.
func splitReplies(lines []string) (replies [][]string) {
	for _, text := range lines {
		if len(replies) > 0 && member.MatchString(text) && !strings.HasPrefix(text, "1)") {
			replies[len(replies)-1] = append(replies[len(replies)-1], text)
		} else {
			replies = append(replies, []string{text})
		}
	}
	return replies
}

// ReplyText joins the lines of a reply, up to an omission. Lines without marks become the members of an array.
func ReplyText(lines []string) string {
	var b strings.Builder
	for i, text := range lines {
		if text == reported.More {
			b.WriteString(text)
			break
		}
		if len(lines) > 1 && !member.MatchString(lines[0]) {
			b.WriteString(strconv.Itoa(i+1) + ") ")
		}
		b.WriteString(text + " ")
	}
	return strings.TrimSpace(b.String())
}
