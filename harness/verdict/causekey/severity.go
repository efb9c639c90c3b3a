package causekey

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Severity ranks a cause by its effect on a client. A lower value is more severe. It orders reports, and never decides a verdict.
type Severity int

// The severities, from most to least severe.
const (
	Crash   Severity = iota + 1 // the server crashes, hangs or logs a crash report
	Routing                     // a value where a redirect is due, a write on the wrong node, a wrong slot or owner
	Data                        // a wrong value or state, or a reply that is missing, malformed or stray
	Type                        // a wrong type or error code
	Missing                     // a missing feature, command, option or field
	Wording                     // the same error code with another sentence
)

var severities = [...]struct{ name, title, change string }{
	Crash:   {"crash", "Crashes and hangs", "Crashes and hangs"},
	Routing: {"routing", "Wrong routing", "Changes in routing"},
	Data:    {"data", "Wrong data", "Changes in values and state"},
	Type:    {"type", "Wrong types and error codes", "Changes in types and error codes"},
	Missing: {"missing", "Missing features, commands and options", "Removed commands, options and fields"},
	Wording: {"wording", "Wording only", "Changes in wording, and added fields"},
}

// Severities lists them all, the most severe first.
func Severities() []Severity { return []Severity{Crash, Routing, Data, Type, Missing, Wording} }

// String is the one word by which files and tables name a severity.
func (s Severity) String() string { return severities[s].name }

// Title is the heading of a list of causes with this severity.
func (s Severity) Title() string { return severities[s].title }

// ChangeTitle is the heading between two releases, of which neither need be wrong.
func (s Severity) ChangeTitle() string { return severities[s].change }

// MarshalText implements [encoding.TextMarshaler].
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (s *Severity) UnmarshalText(text []byte) error {
	for i := range severities {
		if severities[i].name == string(text) {
			*s = Severity(i)
			return nil
		}
	}
	return fmt.Errorf("unknown severity %q", text)
}

// SeverityOf returns the severity of the cause with this key. It depends on nothing else, so that the causes of runs, of fuzzers and of
// stored files rank alike. A kind that it does not know counts as wrong data.
func SeverityOf(text string) Severity {
	k := Parse(text)
	switch {
	case strings.HasSuffix(k.Kind, "crash") || strings.HasSuffix(k.Kind, "hang") || strings.HasPrefix(k.Subject, "logged "):
		return Crash
	case k.Kind == Lacks || strings.HasPrefix(k.Got, HookDeclines):
		return Missing
	case k.Kind == SetUp:
		return Routing
	case k.Kind == Divergence && k.stopsClients():
		return Routing
	case k.Kind == Divergence:
		return k.ofAnswers()
	}
	return k.ofValue()
}

var (
	// inside precedes the class of an element of an aggregate.
	inside = lazyre.New(`^(in (array|map|set|push|text) |(field \S+|host|port|node id|metadata|first slot|last slot) is )`)
	// lacksOption matches the errors with which servers commonly refuse what they do not implement.
	lacksOption = lazyre.New(`(?i)syntax|unknown|unsupported|not (yet )?(supported|implemented)|number of arguments|invalid.* option`)
	// placesSlots matches the keys that are about which node has which slot.
	placesSlots = lazyre.New(`any redirect|CLUSTER KEYSLOT|COMMAND GETKEYS|GETKEYSINSLOT N lists|two owners` +
		`|(slots|address|master) of a node|snapshot (slots|shards)` +
		`|CLUSTER (SLOTS|SHARDS): (host|port|first slot|last slot|field (slots|ip|endpoint|port|role)\b|(in array )?array of)`)
)

// routingCodes are the errors by which a node refuses keys that are not for it to serve.
var routingCodes = []string{"MOVED", "ASK", "CROSSSLOT", "TRYAGAIN", "CLUSTERDOWN", "READONLY"}

// noReply are the classes of an answer that a client cannot use at all.
var noReply = []string{"nothing", "closed", "malformed reply", "reply too large", StrayReply}

// classes returns the classes of the two answers, wherever in a reply they are. want is empty if the key does not name it.
func (k Key) classes() (got, want string) {
	got, another := strings.CutSuffix(inside.ReplaceAllString(k.Got, ""), Another)
	if another {
		return got, got
	}
	return got, k.Want
}

// routesBy matches a list of fields that includes one by which clients route. A truncated list may include one.
var routesBy = lazyre.New(`(^|,)(slots|nodes|host|ip|endpoint|port|(node )?id|role|health|\.\.\.)(,|$)`)

// stopsClients reports whether a cluster client cannot use an answer from which it learns the topology.
func (k Key) stopsClients() bool {
	lacked, lacks := strings.CutPrefix(k.Got, LacksFields)
	got, want := k.classes()
	switch k.Command() {
	case "INFO":
		return !strings.HasPrefix(k.Got, ExtraFields) && strings.Contains(k.Got, "cluster_enabled")
	case "CLUSTER SLOTS", "CLUSTER SHARDS":
		return lacks && routesBy.MatchString(lacked) || got != want && isType(got) && isType(want)
	}
	return false
}

// ofAnswers ranks a cause by its two classes. The themes of groups depend on it, so it must keep its results for released keys.
func (k Key) ofAnswers() Severity {
	got, want := k.classes()
	gotCode, gotError := ErrorCode(got)
	wantCode, wantError := ErrorCode(want)
	gotRouting, wantRouting := slices.Contains(routingCodes, gotCode), slices.Contains(routingCodes, wantCode)
	switch {
	case k.Subject == AnyError || k.Subject == AnyAddress || strings.HasSuffix(k.Subject, " HELP") && !gotError || strings.HasPrefix(got, ExtraFields):
		return Wording
	case got == UnknownCommand && want == "" || strings.HasPrefix(got, LacksFields):
		return Missing
	case gotRouting && wantRouting && (gotCode != wantCode || gotCode == "MOVED" || gotCode == "ASK"):
		return Routing
	case gotError && wantError && gotCode == wantCode:
		return Wording
	case gotError && wantError:
		return Type
	case gotRouting || wantRouting:
		return Routing
	case slices.Contains(noReply, got):
		return Data
	case gotError && lacksOption.MatchString(got):
		return Missing
	case gotError || wantError || got != want && (isType(got) && isType(want) || isNull(got) && isNull(want)):
		return Type
	}
	return k.ofValue()
}

// ofValue ranks a wrong value by what it is about.
func (k Key) ofValue() Severity {
	if k.After = ""; placesSlots.MatchString(k.String()) {
		return Routing
	}
	return Data
}

func isNull(class string) bool { return class == "nil" || class == "nil array" || class == "null" }

// isType reports whether a class is that of a RESP value which is neither absent nor an error.
func isType(class string) bool {
	return strings.HasPrefix(class, "+") && class != "+QUEUED" || slices.Contains([]string{
		"status", "integer", "bulk", "text", "array", "map", "set", "push", "boolean", "double", "big number", "verbatim",
	}, class)
}

// ErrorCode returns the code of an error's line or class: "MOVED" for "-MOVED 866 ...". It is empty for an error without one.
func ErrorCode(line string) (code string, isError bool) {
	text, isError := strings.CutPrefix(line, "-")
	code, _, _ = strings.Cut(text, " ")
	if !isError || strings.ContainsFunc(code, func(r rune) bool { return (r < 'A' || r > 'Z') && r != '_' }) {
		return "", isError
	}
	return code, true
}
