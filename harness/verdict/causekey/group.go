package causekey

import (
	"slices"
	"strings"
)

// Group is what a cause has in common with others that a person fixes or accepts in one go. Reports and baselines show them as one.
type Group struct {
	// Theme is the same for the whole group: "a value, not -MOVED". Baselines store it, so it must not change.
	Theme string
	// Member is the command that shows the cause, or the code of a reworded error.
	Member string
}

// These themes have a meaning outside this package.
const (
	MissingCommands = "missing commands"
	AnyWording      = "wording"
	RDBVersion      = "RDB version"
)

// AnyOrder is the entry of a baseline that accepts the members of a reply in any order, where the command promises none.
const AnyOrder = "order"

// RDBVersionRead is the group of a payload that only one side restores.
var RDBVersionRead = Group{RDBVersion, "read"}

// shardFacts are the kinds of fact that all say which nodes CLUSTER SHARDS puts together.
var shardFacts = []string{"shard", "shard-order", "shard-slots"}

// The themes that say too little to join two commands.
const (
	wrongRouting = "wrong routing"
	wrongData    = "wrong data"
)

// wordingOf precedes the class of the reference's error in the key of a reworded one.
const wordingOf = "wording of "

// Reworded is the key of an error that has the right code and another sentence. class is that of the reference's error.
func Reworded(class string) string {
	return Key{Kind: Divergence, Subject: AnyError, Got: wordingOf + class}.String()
}

// MissingCommand is the key of a command that the server does not have.
func MissingCommand(name string) string {
	return Key{Kind: Divergence, Subject: name, Got: UnknownCommand}.String()
}

// pending precedes a command whose answer is read by a later step.
const pending = "recv of "

// Direct returns the key that the difference has if the command's own step reads the answer.
func (k Key) Direct() Key {
	k.Subject = strings.Replace(k.Subject, pending, "", 1)
	return k
}

// Command returns the subject without the verb that repeats the command or reads its reply.
func (k Key) Command() string {
	name := k.Subject
	for _, verb := range []string{"wait ", "hold ", "agree ", pending} {
		name = strings.TrimPrefix(name, verb)
	}
	return name
}

// GroupOf returns the group of the cause with this key. ok is false if it stands alone.
func GroupOf(text string) (g Group, ok bool) {
	k := Parse(text)
	switch {
	case k.Subject == AnyError:
		code, _ := ErrorCode(strings.TrimPrefix(k.Got, wordingOf))
		return Group{AnyWording, code}, true
	case k.Subject == AnyPayload && strings.HasPrefix(k.Got, RDBVersion) && k.Want == "":
		return RDBVersionRead, true
	case k.Subject == AnyPayload && strings.HasPrefix(k.Got, RDBVersion):
		return Group{RDBVersion, "written"}, true
	case k.Subject == Snapshot && slices.Contains(shardFacts, k.Got):
		return Group{"shards in a snapshot", k.Got}, true
	}
	g.Member, _, _ = strings.Cut(k.Command(), " of ")
	if k.Kind != Divergence || k.Anywhere() || k.OfFacts() || g.Member == "" || strings.Contains(g.Member, ",") {
		return Group{}, false
	}
	got, want := k.classes()
	_, gotError := ErrorCode(got)
	_, wantError := ErrorCode(want)
	switch severity := k.ofAnswers(); {
	case got == UnknownCommand && want == "":
		g.Theme = MissingCommands
	case severity == Missing && gotError:
		g.Theme = "missing options"
	case severity == Missing || severity == Wording || got == StrayReply:
		return Group{}, false
	case gotError && wantError && severity == Type:
		g.Theme = strings.TrimSuffix("another error code, not "+side(want), beforeWant+anError)
	case gotError || wantError || slices.Contains(noReply, got):
		g.Theme = side(got) + beforeWant + side(want)
	case severity == Type:
		g.Theme = "another type"
	case severity == Routing:
		g.Theme = wrongRouting
	default:
		g.Theme = wrongData
	}
	return g, true
}

const aValue, anError = "a value", "an error"

// side names one of two answers in a theme.
func side(class string) string {
	code, isError := ErrorCode(class)
	switch {
	case slices.Contains(routingCodes, code):
		return "-" + code
	case isError:
		return anError
	case slices.Contains(noReply, class):
		return class
	}
	return aValue
}

// List is the text of a group: "missing commands: COPY, LCS".
func List(theme string, members []string) string {
	return theme + beforeGot + strings.Join(members, ", ")
}

// ParseList reads what [List] writes. members is nil if the text is only a theme.
func ParseList(text string) (theme string, members []string) {
	theme, rest, ok := strings.Cut(text, beforeGot)
	if !ok {
		return text, nil
	}
	for m := range strings.SplitSeq(rest, ",") {
		members = append(members, strings.TrimSpace(m))
	}
	return theme, members
}

// In reports whether a text names the group's member, or its theme as a whole.
func (g Group) In(text string) bool {
	if g.Theme == "" || !strings.HasPrefix(text, g.Theme) {
		return false
	}
	theme, members := ParseList(text)
	return theme == g.Theme && (members == nil || slices.Contains(members, g.Member))
}

// Order places a cause among others, lower first: by severity, and a value where a redirect or another refusal of the keys is due before
// other wrong routing, because no client notices it.
func Order(key string) int {
	order := 2 * int(SeverityOf(key))
	if g, _ := GroupOf(key); !strings.HasPrefix(g.Theme, aValue+beforeWant+"-") {
		order++
	}
	return order
}
