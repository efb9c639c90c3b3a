package varies

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/mask"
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
//
// Deprecated: The engines use [mask.ForFuzzing].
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

// Hide removes from a reply the timing-dependent parts that no mask of a case hides. kind is as in a mask's context.
//
// Deprecated: Use [mask.ApplyFuzzing].
func Hide(kind, text string) string {
	return strings.Join(mask.ApplyFuzzing(kind, strings.Split(text, "\n")), "\n")
}
