package importer

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/input/reported"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// comparableField matches the fields of INFO and CLUSTER INFO that the commands of a report decide, rather than its machine or its history.
var comparableField = regexp.MustCompile(`^(cluster_slots_p?fail|connected_slaves|db\d+)$`)

// maxFiltered is the number of fields up to which a reply counts as the result of a search, so that all of them matter.
const maxFiltered = 3

// reportedAnswer returns the comment that holds an action's reply, or "" if the input shows none.
func (b *builder) reportedAnswer(a *action) string {
	text := ""
	switch {
	case a.listing != nil && !b.hasPuppets():
		text = b.describe(a.listing)
	case len(a.reply) == 0, a.reply[0] == reported.More, a.listing != nil:
	case a.lostConnection():
		text = "closed"
	case a.is("INFO", "CLUSTER INFO") && a.failure() == "":
		text = comparableFields(reported.Fields(a.reply))
	case len(a.keys()) > 0 && a.failure() == "": // a value stays as it is, like the argument that it came from
		text = replyText(a.reply)
	default:
		text = b.foldText(replyText(a.reply))
	}
	if text == "" {
		return ""
	}
	return commentText(reported.Prefix + text)
}

func comparableFields(fields map[string]string) string {
	var words []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if len(fields) <= maxFiltered || reported.ClusterField.MatchString(name) || comparableField.MatchString(name) {
			words = append(words, name+":"+fields[name])
		}
	}
	if len(words) > 0 && len(words) < len(fields) {
		words = append(words, reported.More)
	}
	return strings.Join(words, " ")
}

func (b *builder) describe(l *listing) string {
	name := func(id string) string {
		if h := b.withID(id); h != nil && h.name != "" {
			return h.name
		}
		return "?"
	}
	var members []string
	for _, m := range l.members {
		members = append(members, m.Describe(name))
	}
	slices.Sort(members)
	return strings.Join(members, reported.MemberSeparator)
}

// cutMessages removes the messages from what redis-cli printed after a subscription, and returns their comments.
func (a *action) cutMessages() (comments []string) {
	if !strings.HasSuffix(a.name(), "SUBSCRIBE") || len(a.reply) == 0 || a.failure() != "" {
		return nil
	}
	values := reported.Scalars(a.tokens())
	a.reply = nil
	for len(values) >= 3 {
		kind, n := values[0].Text, 3
		if kind == "pmessage" {
			n = min(4, len(values))
		}
		var lines []string
		for i, t := range values[:n] {
			lines = append(lines, strconv.Itoa(i+1)+") "+tokenText(t))
		}
		if strings.HasSuffix(kind, "message") {
			comments = append(comments, commentText(reported.Prefix+replyText(lines)))
		} else if len(a.reply) < 3*max(1, len(a.args)-1) {
			a.reply = append(a.reply, lines...)
		}
		values = values[n:]
	}
	return comments
}

func tokenText(t reported.Token) string {
	switch t.Kind {
	case reported.String:
		return resp.Quote([]byte(t.Text))
	case reported.Integer:
		return "(integer) " + t.Text
	case reported.Nil:
		return "(nil)"
	}
	return t.Text
}

// maxComment is the length of the longest comment, in characters.
const maxComment = 1000

// commentText makes a text fit for the end of a step's line.
func commentText(text string) string {
	runes := []rune(strings.Map(func(r rune) rune {
		if strconv.IsPrint(r) {
			return r
		}
		return '?'
	}, text))
	if len(runes) <= maxComment {
		return strings.TrimSpace(string(runes))
	}
	text = string(runes[:maxComment])
	if end := strings.LastIndex(text, `" `); end > maxComment/2 { // after a complete member
		text = text[:end+2]
	} else if end := strings.LastIndexByte(text, '\\'); end > len(text)-len(`\x00`) {
		text = text[:end]
	}
	return text + reported.More
}
