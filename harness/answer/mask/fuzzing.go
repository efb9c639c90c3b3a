package mask

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// clockSlack is how many seconds later one side may run a command than the other.
const clockSlack = 20

// fuzzingMasks apply only to what a fuzzer sends. A recorded case needs none of them: it avoids such a reply, or waits until it is exact.
var fuzzingMasks = []Mask{
	{
		Name: "ttl-seconds", Field: "a time to live, or a time computed from one, by up to 20 s",
		Reason: "The sides run a command at different moments.",
		Kinds:  []string{"TTL", "HTTL", "EXPIRETIME", "HEXPIRETIME"}, slack: clockSlack,
	},
	{
		Name: "ttl-milliseconds", Field: "the same in milliseconds, by up to 20 s",
		Reason: "The sides run a command at different moments.",
		Kinds:  []string{"PTTL", "HPTTL", "PEXPIRETIME", "HPEXPIRETIME"}, slack: 1000 * clockSlack,
	},
	{
		Name: "members-order", Field: "the order of members",
		Reason: "Members come from a hash table with a random seed, or are drawn at random.",
		Kinds: []string{
			"SMEMBERS", "SINTER", "SUNION", "SDIFF", "HKEYS", "HVALS", "ACL USERS", "COMMAND INFO", "MODULE LIST", "FUNCTION LIST",
			"SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER",
		},
		apply: eachTree(func(reply *block) { sortChildren(reply, 0) }),
	},
	{
		Name: "functions-order", Field: "the order of a library's functions",
		Reason: "Functions come from a hash table with a random seed.",
		Kinds:  []string{"FUNCTION LIST"},
		apply: eachTree(func(reply *block) {
			for _, library := range reply.children {
				if functions := library.member("functions"); functions != nil {
					sortChildren(functions, 0)
				}
			}
		}),
	},
	pairOrder("hgetall-order", "HGETALL", "Fields"),
	{
		Name: "stream-times", Field: "the times of consumers and of pending entries, and the counts of tracked IDs",
		Reason: "They depend on the clock.",
		Kinds:  []string{"XPENDING", "XREADGROUP", "XINFO CONSUMERS", "XINFO STREAM"},
		apply:  eachTree(func(reply *block) { reply.each(hideStreamTimes) }),
	},
	{
		Name: "migration-progress", Field: "the state of a slot migration, its last error and its retries",
		Reason: "A task continues on its own, and a mutant may have lost the wait for it.",
		Kinds:  migrationKind,
		apply: func(lines []string) []string {
			for _, key := range []string{"state", "last_error", "retries", "start_time", "end_time"} {
				lines = eachMember(key, Any, anyValue)(lines)
				lines = eachLine(func(line string) string { // a field that a pipe has selected
					if strings.HasPrefix(line, key+":") {
						return key + ":" + Any
					}
					return line
				})(lines)
			}
			return lines
		},
	},
	{
		Name: "slot-stats-cpu", Field: "the processor time of a slot", Reason: "It measures time spent.",
		Kinds: []string{"CLUSTER SLOT-STATS"}, apply: eachMember("cpu-usec", ":"+Number, isInteger),
	},
	{
		Name: "vector-levels", Field: "the highest level of a vector set",
		Reason: "Each element draws its level at random.",
		Kinds:  []string{"VINFO"},
		apply: eachTree(func(reply *block) {
			for i, member := range reply.children {
				if i > 0 && reply.children[i-1].head() == "+max-level" && isInteger(member.head()) {
					member.replace(":" + Number)
				}
			}
		}),
	},
	{
		Name: "info-traffic", Field: "the counters of bus packets, and Valkey's of their bytes",
		Reason: "A type is listed only after its first packet, and pings are sent on timers.",
		Kinds:  []string{"CLUSTER INFO"},
		apply: func(lines []string) []string {
			return slices.DeleteFunc(lines, func(line string) bool { return busCounter.MatchString(line) })
		},
	},
	{
		Name: "saved-link-state", Field: "whether a node is connected, in nodes.conf",
		Reason: "The file has the state at the moment of the last save, and a timer opens the links. Loading ignores it.",
		Kinds:  []string{"snapshot conf"},
		apply:  eachLine(strings.NewReplacer(" disconnected", " connected").Replace),
	},
	{
		Name: "role-link-state", Field: "whether a replica is connecting or in its handshake",
		Reason: "It cycles through these states while its master serves no replication.",
		Kinds:  []string{"ROLE"},
		apply:  eachLine(strings.NewReplacer(`"connecting"`, `"connect"`, `"handshake"`, `"connect"`).Replace),
	},
}

// ForFuzzing returns the masks that apply to a kind of answer in a fuzzer, after those of [ForKind].
func ForFuzzing(kind string) (masks []Mask) {
	for _, m := range fuzzingMasks {
		if slices.Contains(m.Kinds, kind) {
			masks = append(masks, m)
		}
	}
	return masks
}

// AllFuzzing returns the masks that apply only to what a fuzzer sends.
func AllFuzzing() []Mask { return slices.Concat(fuzzingMasks, allocatorMasks) }

// ApplyFuzzing applies the masks of [ForFuzzing] that hide a value. lines itself is left as it was.
func ApplyFuzzing(kind string, lines []string) []string {
	for _, m := range ForFuzzing(kind) {
		if m.apply != nil {
			lines = m.apply(slices.Clone(lines))
		}
	}
	return lines
}

// Slack returns by how much the numbers in a kind of answer may differ in a fuzzer. It is zero if no mask bounds them.
func Slack(kind string) (slack int64) {
	for _, m := range ForFuzzing(kind) {
		slack = max(slack, m.slack)
	}
	return slack
}

// SameInFuzzing reports whether two answers are equal under the masks of [ForFuzzing].
func SameInFuzzing(kind string, a, b []string) bool {
	slack := Slack(kind)
	return slices.EqualFunc(ApplyFuzzing(kind, a), ApplyFuzzing(kind, b), func(x, y string) bool {
		m, okX := natural(x)
		n, okY := natural(y)
		return x == y || okX && okY && slack > 0 && max(m, n)-min(m, n) <= slack
	})
}

// natural reads a line that is an integer reply and not negative. Negative times are codes, such as -1 for never.
func natural(line string) (int64, bool) {
	digits, ok := strings.CutPrefix(strings.TrimLeft(line, " "), ":")
	n, err := strconv.ParseInt(digits, 10, 64)
	return n, ok && err == nil && n >= 0
}

// streamTimes are the keys under which XINFO gives a time or what depends on one.
var streamTimes = []string{`"idle"`, `"inactive"`, `"seen-time"`, `"active-time"`, `"pids-tracked"`, `"iids-tracked"`}

// hideStreamTimes hides the times among the members of b. A pending entry begins with its ID, and ends with its time and its count.
func hideStreamTimes(b *block) {
	n := len(b.children)
	pending := (n == 3 || n == 4) && strings.HasPrefix(b.children[0].head(), `"`) && strings.Contains(b.children[0].head(), "-") &&
		strings.HasPrefix(b.children[n-1].head(), ":")
	for i, member := range b.children {
		_, isTime := natural(member.head())
		if isTime && (pending && i == n-2 || i > 0 && slices.Contains(streamTimes, b.children[i-1].head())) {
			member.replace(":" + Number)
		}
	}
}

// busCounter matches the lines of CLUSTER INFO that count packets, and those in which Valkey counts their bytes.
var busCounter = lazyre.New(`cluster_stats_(messages|(\w+_)?bytes)_`)
