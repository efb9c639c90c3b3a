package causekey

import (
	"regexp"
	"strings"
)

// EntryID is equal for the keys of causes that reports and baselines show as one entry.
//
// For a server that is being written, what one piece of work would fix is one entry, such as all commands that do not redirect. Between
// two releases, each command has changed for a reason of its own.
func EntryID(key string, betweenReleases bool) string {
	k := Parse(key)
	g, grouped := GroupOf(key)
	switch {
	case !grouped || k.Subject == "recv" || betweenReleases && g.Theme == AnyWording:
		return key
	case k.Anywhere() || k.Subject == Snapshot || g.Theme == MissingCommands:
		return g.Theme
	case betweenReleases && k.swapsRedirects():
		return Key{Got: k.Got, Want: k.Want}.String()
	case betweenReleases || g.Theme == wrongRouting || g.Theme == wrongData || !isCommand(g.Member):
		return Key{Subject: k.Command(), Got: k.Got, Want: k.Want}.String()
	}
	return g.Theme
}

var routingError = regexp.MustCompile(`^-(MOVED|ASK|TRYAGAIN|CLUSTERDOWN)\b`)

// swapsRedirects reports whether both answers are errors of routing, which no command makes itself.
func (k Key) swapsRedirects() bool {
	return routingError.MatchString(k.Got) && routingError.MatchString(k.Want)
}

func isCommand(name string) bool { return name == strings.ToUpper(name) }

// observer matches the commands whose answers mostly show what earlier steps have done.
var observer = regexp.MustCompile(`^(GET|EXISTS|TYPE|DBSIZE|KEYS|SCAN|EXEC|(EVAL|FCALL)\w*|CLUSTER \w+KEYSINSLOT|snapshot keys)$`)

// IsVague reports whether two cases with this cause may well show two changes: it says only that a stream or some data differs.
func IsVague(key string, betweenReleases bool) bool {
	k := Parse(key)
	return k.Kind == Divergence && !k.IsMisrouted() && !k.swapsRedirects() && k.Got != UnknownCommand &&
		(k.Subject == "recv" || betweenReleases && observer.MatchString(k.Command()))
}

// SameAnswer reports whether two causes are unnamed values in the answer to one command. If they always come together, they are one change.
func SameAnswer(a, b string) bool {
	unnamed := func(k Key) bool {
		return k.Kind == Divergence && k.Command() != "recv" && strings.HasSuffix(k.Got, Another) && !strings.HasPrefix(k.Got, "field ")
	}
	x, y := Parse(a), Parse(b)
	return x.Command() == y.Command() && unnamed(x) && unnamed(y)
}

// SamePacket reports whether two causes are about what one verb has received. In one step of one case, they are one change.
func SamePacket(a, b string) bool {
	x, y := Parse(a), Parse(b)
	return x.Kind == Divergence && y.Kind == Divergence && strings.HasPrefix(x.Subject, "recv ") && x.Subject == y.Subject
}
