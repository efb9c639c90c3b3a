package mask_test

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
)

func TestSameInFuzzing(t *testing.T) {
	for _, tc := range []struct {
		kind, a, b string
		same       bool
	}{
		{"TTL", ":100", ":80", true},
		{"TTL", ":100", ":121", false},
		{"TTL", ":100", ":18100", false},
		{"TTL", ":-1", ":5", false},
		{"TTL", ":-1", ":-2", false},
		{"PTTL", ":100000", ":119000", true},
		{"PTTL", ":100000", ":121000", false},
		{"HEXPIRETIME", "*2,  :-2,  :9000", "*2,  :-2,  :9001", true},
		{"HEXPIRETIME", "*2,  :-2,  :9000", "*2,  :-2,  :27000", false},
		{"VINFO", "*4,  +size,  :1,  +max-level,  :0", "*4,  +size,  :1,  +max-level,  :1", true},
		{"VINFO", "*4,  +size,  :1,  +max-level,  :0", "*4,  +size,  :2,  +max-level,  :0", false},
		{"STRLEN", ":1", ":2", false},
		{"CLUSTER INFO", "cluster_size:1,cluster_stats_bytes_sent:2256", "cluster_size:1,cluster_stats_bytes_sent:4512", true},
		{"CLUSTER INFO", "cluster_size:1,cluster_stats_bytes_sent:2256", "cluster_size:2,cluster_stats_bytes_sent:2256", false},
		{"SMEMBERS", `*2,  "a",  "b"`, `*2,  "b",  "a"`, true},
		{"FUNCTION LIST", `*1,  *2,    "functions",    *2,      "f",      "g"`, `*1,  *2,    "functions",    *2,      "g",      "f"`, true},
		{"FUNCTION LIST", `*1,  *2,    "functions",    *2,      "f",      "g"`, `*1,  *2,    "functions",    *2,      "h",      "f"`, false},
		{"SPOP", `*2,  "a",  "b"`, `*2,  "b",  "c"`, false},
		{"LRANGE", `*2,  "a",  "b"`, `*2,  "b",  "a"`, false},
		{"HGETALL", `*4,  "a",  "1",  "b",  "2"`, `*4,  "b",  "2",  "a",  "1"`, true},
		{"HGETALL", `*4,  "a",  "1",  "b",  "2"`, `*4,  "b",  "1",  "a",  "2"`, false},
		{"XPENDING", `*1,  *4,    "1-1",    "c",    :7,    :1`, `*1,  *4,    "1-1",    "c",    :9,    :1`, true},
		{"XPENDING", `*1,  *4,    "1-1",    "c",    :7,    :1`, `*1,  *4,    "1-1",    "c",    :7,    :2`, false},
		{"XINFO CONSUMERS", `*2,  "inactive",  :3`, `*2,  "inactive",  :-1`, false},
		{"CLUSTER MIGRATION", `*4,  "slots",  "1-2",  "state",  "none"`, `*4,  "slots",  "1-2",  "state",  "connecting"`, true},
		{"CLUSTER MIGRATION", `*4,  "slots",  "1-2",  "state",  "none"`, `*4,  "slots",  "1-3",  "state",  "none"`, false},
	} {
		if got := mask.SameInFuzzing(tc.kind, strings.Split(tc.a, ","), strings.Split(tc.b, ",")); got != tc.same {
			t.Errorf("%s: %s and %s: %t", tc.kind, tc.a, tc.b, got)
		}
	}
}
