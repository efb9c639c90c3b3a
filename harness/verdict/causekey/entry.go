package causekey

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// EntryID is equal for the keys of causes that reports and baselines show as one entry.
//
// For a server that is being written, what one piece of work would fix is one entry, such as all commands that do not redirect. Between
// two releases, each command has changed for a reason of its own.
func EntryID(key string, betweenReleases bool) string {
	k := Parse(key)
	g, grouped := GroupOf(key)
	switch {
	case !betweenReleases && k.ShowsWhereKeysAre() && !k.Anywhere() && SeverityOf(key) == Routing:
		return k.Command()
	case !betweenReleases && g.Misrouting() != "":
		return g.Misrouting()
	case !grouped || k.Subject == "recv" || betweenReleases && g.Theme == AnyWording:
		return key
	case k.Anywhere() || k.Subject == Snapshot || g.Theme == MissingCommands:
		return g.Theme
	case betweenReleases && k.AfterMalformed() && (k.Want != "" || !strings.HasPrefix(k.Subject, "recv ")): // one side has not answered it
		return key
	case betweenReleases && k.swapsRedirects():
		return Key{Got: k.Got, Want: k.Want}.String()
	case !betweenReleases && g.Member != k.Command() && (g.Theme == wrongRouting || g.Theme == wrongData):
		return Key{Subject: g.Member, Got: k.Got, Want: k.Want}.String() // COMMAND GETKEYS, whichever command it is asked about
	case betweenReleases || g.Theme == wrongRouting || g.Theme == wrongData || !isCommand(g.Member):
		return Key{Subject: k.Command(), Got: k.Got, Want: k.Want}.String()
	}
	return g.Theme
}

// Misrouting says whether the commands of a group are executed where they should be redirected, or the other way round. The state of the
// slot decides which error that shows as. It is empty for any other group.
func (g Group) Misrouting() string {
	got, want, _ := strings.Cut(g.Theme, beforeWant)
	routed, answered := []string{"-MOVED", "-ASK", "-CLUSTERDOWN"}, []string{aValue, anError}
	switch {
	case slices.Contains(answered, got) && slices.Contains(routed, want):
		return "executed on a node that does not serve their keys"
	case slices.Contains(routed, got) && slices.Contains(answered, want):
		return "routed where the reference answers them"
	}
	return ""
}

// ShowsWhereKeysAre reports whether the key is about an answer from which clients learn which node to ask.
func (k Key) ShowsWhereKeysAre() bool {
	return k.Kind == Divergence && k.Want == "" && (k.Command() == "CLUSTER SLOTS" || k.Command() == "CLUSTER SHARDS") ||
		k.Subject == "any redirect" && k.Got != "slot" || k.Kind == Divergence && k.stopsClients()
}

// AfterMalformed reports whether the difference follows a malformed packet. The answer to that has reasons of its own.
func (k Key) AfterMalformed() bool { return brokenRule.MatchString(k.After) }

var brokenRule = lazyre.New(`^(light )?[A-Z_]+ [a-z]+-`)

var routingError = lazyre.New(`^-(MOVED|ASK|TRYAGAIN|CLUSTERDOWN)\b`)

// swapsRedirects reports whether both answers are errors of routing, which no command makes itself.
func (k Key) swapsRedirects() bool {
	return routingError.MatchString(k.Got) && routingError.MatchString(k.Want)
}

func isCommand(name string) bool { return name == strings.ToUpper(name) }

// Refusals reports which sides have answered a command with an error. Both are false for a verb, and for two errors of one class.
func (k Key) Refusals() (byTarget, byReference bool) {
	if k.Kind != Divergence || !isCommand(k.Command()) || k.Want == "" {
		return false, false
	}
	return strings.HasPrefix(k.Got, "-"), strings.HasPrefix(k.Want, "-")
}

// Swap names the two answers without the command, if one is an error of routing. It is empty otherwise.
func (k Key) Swap() string {
	gotCode, _ := ErrorCode(k.Got)
	wantCode, _ := ErrorCode(k.Want)
	if k.Kind != Divergence || k.Want == "" || !slices.Contains(routingCodes, gotCode) && !slices.Contains(routingCodes, wantCode) {
		return ""
	}
	name := func(class string) string {
		if code, _ := ErrorCode(class); code == "EXECABORT" { // a cell leaves out its sentence
			return "-" + code
		} else if class == "+QUEUED" || strings.HasPrefix(class, "-") {
			return class
		}
		return side(class)
	}
	return Instead(name(k.Got), name(k.Want))
}

var option = lazyre.New(`^[A-Z][A-Z0-9-]+$`)

// Options returns the words of a call that are keywords.
func Options(call []string) []string {
	return slices.DeleteFunc(slices.Clone(call), func(word string) bool { return !option.MatchString(word) })
}

// observer matches the commands whose answers mostly show what earlier steps have done.
var observer = lazyre.New(`^(GET|EXISTS|TYPE|DBSIZE|KEYS|SCAN|EXEC|(EVAL|FCALL)\w*|CLUSTER \w+KEYSINSLOT|snapshot keys)$`)

var view = lazyre.New(`^(CLUSTER (SLOTS|SHARDS|NODES|REPLICAS)|snapshot (slots|shards|nodes))$`)

// InView reports whether the key names only a place in a listing, which any change of the state may affect.
func (k Key) InView() bool {
	return k.Kind == Divergence && k.Want == "" && !k.OfFields() && k.Got != UnknownCommand &&
		(view.MatchString(k.Command()) || k.Command() == "INFO" && strings.HasSuffix(k.Got, "word 1"))
}

// IsVague reports whether the key says only that a stream or some data differs, or that a node does not start. Its case says the rest.
func (k Key) IsVague() bool {
	return k.Kind == Divergence && !k.IsMisrouted() && !k.swapsRedirects() && k.Got != UnknownCommand &&
		(k.Subject == "recv" || observer.MatchString(k.Command()) || k.Subject == "node" && k.Want == "ok")
}
