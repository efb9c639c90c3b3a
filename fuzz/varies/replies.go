package varies

import (
	"strings"
)

// Reply is a set of ways in which the replies of two correct servers may differ.
type Reply uint8

const (
	// Unordered replies come in hash table order.
	Unordered Reply = 1 << iota
	// Span replies have a remaining TTL, or a time computed from a TTL.
	Span
	// Ago replies have the time of an event, or the time since it.
	Ago
)

// replies lists what the tips in Redis's command table do not say.
var replies = map[string]Reply{
	"acl|users": Unordered, "config|get": Unordered, "command|info": Unordered,
	"ttl": Span, "pttl": Span, "httl": Span, "hpttl": Span, "expiretime": Span, "pexpiretime": Span, "hexpiretime": Span, "hpexpiretime": Span,
	"xpending": Ago, "xreadgroup": Ago, "xinfo|consumers": Ago, "xinfo|stream": Ago,
}

// In returns what varies in the replies to a command, which is named as for [NotSent].
func In(name string) Reply { return replies[name] }

// settings are directives under which no two servers reply alike.
var settings = []struct{ directive, but, reason string }{
	{"cluster-slot-stats-enabled=", "cluster-slot-stats-enabled=net", "slot statistics include CPU time and allocator memory"},
}

// Setting returns why servers that are started by this step cannot be compared, or "" if they can.
func Setting(step string) (reason string) {
	for _, s := range settings {
		if strings.Contains(step, s.directive) && !strings.Contains(step, s.but) {
			return s.reason
		}
	}
	return ""
}

// linkStates are the states that a replica cycles through while its master serves no replication.
var linkStates = strings.NewReplacer(`"connecting"`, `"connect"`, `"handshake"`, `"connect"`)

// Hide removes from a reply the timing-dependent parts that no mask hides, because cases wait for them. kind is as in a mask's context.
func Hide(kind, text string) string {
	switch kind {
	case "CLUSTER INFO":
		return withoutTraffic(text)
	case "ROLE":
		return linkStates.Replace(text)
	}
	return text
}

// withoutTraffic drops the counters of bus packets from CLUSTER INFO. A type is listed only after its first packet, and pings are sent on
// timers.
func withoutTraffic(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if !strings.Contains(line, "cluster_stats_messages_") {
			b.WriteString(line)
		}
	}
	return b.String()
}
