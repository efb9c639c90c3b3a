package session

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

var (
	// marked matches a line that is recognizably a reply as redis-cli prints it, such as OK, "(integer) 1" or a quoted string. It need not match errors.
	marked = lazyre.New(
		`^(\+?(OK|PONG|QUEUED|RESET|NOKEY)$|\((integer|nil|empty|error|double|true|false|big number)|\d+[)#~]( |$)|".*"$|-?\d+$|BUMPED |STILL )`)
	member  = lazyre.New(`^\d+[)#~]( |$)`)
	elapsed = lazyre.New(`^\((\d+\.\d+s)\)$`)
	// status matches a status reply, such as "Background saving started", which redis-cli prints at a prompt without quotes or a type.
	status   = lazyre.New(`^([\pL\d_.:+-]*[\pL\d]|Background .*(started|scheduled)|OK .*)$`)
	infoLine = lazyre.New(`^(# [A-Z][A-Za-z]*|[a-z][\w|.-]*:\S.*|[a-z]\w*_\w+:)$`)
	// LostConnection matches what redis-cli prints in place of a reply.
	LostConnection = lazyre.New(`^(Error: (Server closed|Connection reset)|Could not connect to )`)
	ellipsis       = lazyre.New(`^[(\[<]?(\.{3,}|…)[)\]>]?$`)
	// afterReply matches a remark that the report's author has written after a reply, such as "<-- wrong".
	afterReply = lazyre.New(`\s+(<-+|<=+|←|//|#\s|--\s|-+>)[^"]*$|\s\s+#\s.*$`)
	// bold matches the marks of Markdown's emphasis at either end of a line.
	bold = lazyre.New(`^\*\*\b|^\*\*(\()|(\w|\))\*\*$`)
	// certainReply matches a line that no prose looks like.
	certainReply = lazyre.New(`^(\d+\) +)*(\((integer|nil|error|empty)\b)|^(\d+\) +)+"|^cluster_state:`)
)

func isReply(text string) bool { return marked.MatchString(text) || reported.ErrorText(text) != "" }

// awaitsReply reports whether the action is a command for which the input has shown no reply so far.
func (a *Action) awaitsReply() bool { return a.Event == nil && a.Listing == nil && len(a.Reply) == 0 }

// output collects the lines that follow a typed line, for as long as they can be the replies to that line's commands.
type output struct {
	actions []*Action
	lines   []string
	raw     bool // redis-cli may print values without quotes, types or indexes
	oneShot bool // redis-cli was started for these commands only, and shows no prompt
	gap     bool // a blank line precedes the current one
	resumed bool // other commands came between the command and its reply
	cut     bool // the typed line runs further commands, which were dropped at the session's limit
	took    time.Duration
	// showsRESP3 is set if a raw reply has a type of that protocol.
	showsRESP3 bool
}

// expects reports whether a line that looks like a command is rather a reply, as "set" is to TYPE.
func (o *output) expects(text string) bool {
	return len(o.actions) == 1 && len(o.lines) == 0 && (o.actions[0].Is("TYPE") && text == "set" || o.actions[0].Is("RESET") && text == "RESET")
}

// isField reports whether a line is a field in the reply to INFO. Such a line may look like something else: "executable:/bin/redis-server" looks like the
// start of a server.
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

// resume is called at a label such as "Terminal 1:". If a blocking command in that terminal has no reply yet, the next lines are read as its reply.
func (r *textReader) resume() {
	if open := r.current.open; len(open) > 0 {
		if a := open[len(open)-1].last; a != nil && a.MayBlock() && a.awaitsReply() {
			r.output = output{actions: []*Action{a}, gap: true, resumed: true}
		}
	}
}

// closeOutput assigns the collected lines to their commands as replies, and resets the output.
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
			a.RESP3 = o.showsRESP3
		}
	}
}

// splitReplies splits the output of several commands into replies. Each line starts a new reply, except that "2) ...", "3) ..." and so on continue an
// array.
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

// ReplyText joins the lines of a reply into one, and stops after a "..." that marks an omission. If there are several lines and the first has no index
// such as "1)", they are raw output of redis-cli, and get indexes as the members of an array.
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
