package importer

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// comparableField matches the fields of INFO and CLUSTER INFO whose values follow from a report's commands, and not from the reporter's machine or from
// what the server did before.
var comparableField = lazyre.New(`^(cluster_slots_p?fail|connected_slaves|db\d+)$`)

// maxFiltered is the number of fields up to which a reply to INFO is taken for the output of a filter such as grep. The reporter has then chosen the
// fields, so they are compared even if [comparableField] does not match them.
const maxFiltered = 3

// reportedAnswer returns the comment that holds an action's reply, or "" if the input shows none.
func (b *builder) reportedAnswer(a *session.Action) string {
	text := ""
	switch {
	case a.Listing != nil && !b.hasPuppets():
		text = b.describe(a.Listing)
	case len(a.Reply) == 0, a.Reply[0] == reported.More, a.Listing != nil:
	case connectionWasLost(a):
		text = "closed"
	case a.Is("INFO", "CLUSTER INFO") && a.Failure() == "":
		text = b.comparableFields(b.foldFields(a))
	case len(a.Keys()) > 0 && a.Failure() == "": // a value stays as it is, like the argument that it came from
		text = session.ReplyText(a.Reply)
	case a.Is("ROLE") && a.Failure() == "":
		text = b.foldRole(a)
	default:
		text = b.foldText(session.ReplyText(a.Reply))
	}
	if text == "" {
		return ""
	}
	return commentText(reported.Prefix + text)
}

// comparableNames returns the names of the reported fields that the case should reproduce. Key counts such as db0 are not expected before the report's
// first write, because the keys that the server had until then are unknown.
func (b *builder) comparableNames(fields map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(fields)), func(name string) bool {
		decided := reported.ClusterField.MatchString(name) || comparableField.MatchString(name) && (b.hasWritten || !strings.HasPrefix(name, "db"))
		return replicaField.MatchString(name) || len(fields) > maxFiltered && !decided
	})
}

func (b *builder) comparableFields(fields map[string]string) string {
	var words []string
	for _, name := range b.comparableNames(fields) {
		words = append(words, name+":"+fields[name])
	}
	if len(words) > 0 && len(words) < len(fields) {
		words = append(words, reported.More)
	}
	return strings.Join(words, " ")
}

func (b *builder) describe(l *session.Listing) string {
	name := func(id string) string {
		if h := b.withID(id); h != nil && h.name != "" {
			return h.name
		}
		return "?"
	}
	var members []string
	for _, m := range l.Members {
		members = append(members, m.Describe(name))
	}
	slices.Sort(members)
	return strings.Join(members, reported.MemberSeparator)
}

// cutMessages removes the Pub/Sub messages from the reply to a SUBSCRIBE command, where redis-cli prints them. It returns a "reported:" comment for each,
// for the step that will receive the message.
func cutMessages(a *session.Action) (comments []string) {
	if !strings.HasSuffix(a.Name(), "SUBSCRIBE") || len(a.Reply) == 0 || a.Failure() != "" {
		return nil
	}
	values := reported.Scalars(a.Tokens())
	a.Reply = nil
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
			comments = append(comments, commentText(reported.Prefix+session.ReplyText(lines)))
		} else if len(a.Reply) < 3*max(1, len(a.Args)-1) {
			a.Reply = append(a.Reply, lines...)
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

// commentText makes a text fit as the comment at the end of a step's line. It replaces unprintable characters with "?", and cuts the text to maxComment
// characters.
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
