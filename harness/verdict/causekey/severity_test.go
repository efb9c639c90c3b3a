package causekey

import (
	"encoding/json"
	"testing"
)

func TestSeverityOf(t *testing.T) {
	for want, keys := range map[Severity][]string{
		Crash: {
			"target-crash signal 11 in debugCommand < call", "target-hang hang after GET", "oracle-crash assertion cluster.c n != NULL",
			"invariant logged data race in count_packet",
		},
		Routing: {
			"divergence DUMP: nil, not -MOVED", "divergence SORT: integer, not -CROSSSLOT", "divergence GET: -MOVED, not bulk",
			"divergence GET: -MOVED, not -ASK", "divergence GET: -MOVED of another value", "divergence any redirect: port",
			"divergence SET: +QUEUED, not -MOVED after MULTI", "divergence EVAL: in array bulk, not -MOVED",
			"divergence SORT: -MOVED, not -CROSSSLOT", "divergence SET: +OK, not -READONLY",
			"divergence CLUSTER SLOTS: port of another value", "divergence CLUSTER KEYSLOT: integer of another value",
			"divergence snapshot nodes: slots of a node after PING", "set-up: nodes do not agree on the owners of the slots",
			"divergence INFO: lacks fields cluster_enabled", "divergence INFO: cluster_enabled",
			"divergence CLUSTER SHARDS: field replication-offset is bulk, not integer", "divergence CLUSTER SLOTS: lacks fields node id,metadata",
		},
		Data: {
			"divergence GET: bulk of another value", "divergence GET: nil, not bulk", "divergence GET: nothing, not bulk",
			"divergence GET: closed, not -ERR syntax error", "divergence GET: stray reply", "divergence CLUSTER INFO: cluster_size",
			"divergence DBSIZE: integer of another value after CLUSTER KEYSLOT", "invariant DBSIZE is N, the slots of all keys hold N",
			"divergence any packet: mflags none, not ext", "lost-write",
		},
		Type: {
			"divergence INCR: bulk, not integer", "divergence GET: -ERR no such key, not -MOVED",
			"divergence GET: -ERR wrong kind, not -WRONGTYPE",
			"divergence MGET: -ERR keys differ, not -CROSSSLOT", "divergence SET: +OK, not -ERR syntax error",
			"divergence GET: an answer, not -ERR wrong number of arguments", "divergence GET: -no such key, not -ERR no such key",
		},
		Missing: {
			"lacks nodes.conf", "divergence LCS: -ERR unknown command", "divergence SET: -ERR syntax error, not +OK",
			"divergence ZPOPMIN: -ERR wrong number of arguments", "divergence INFO: lacks fields a,b",
			"set-up: the topology hook declines: migrating and importing slots",
		},
		Wording: {
			"divergence MGET: -CROSSSLOT of another value", "divergence SET: -ERR bad option, not -ERR syntax error",
			"divergence any error: wording of -CROSSSLOT", "divergence CLUSTER HELP: array of another value",
			"divergence NOPE: -ERR unknown command of another value", "divergence EXEC: in array -WRONGTYPE of another value",
		},
	} {
		for _, key := range keys {
			if got := SeverityOf(key); got != want {
				t.Errorf("%s: %s, want %s", key, got, want)
			}
		}
	}
}

func TestSeverityAsJSON(t *testing.T) {
	for _, want := range Severities() {
		text, _ := json.Marshal(want)
		var got Severity
		if err := json.Unmarshal(text, &got); err != nil || got != want || string(text) != `"`+want.String()+`"` {
			t.Errorf("%s reads as %v, %v", text, got, err)
		}
	}
	if err := json.Unmarshal([]byte(`"grave"`), new(Severity)); err == nil {
		t.Error("an unknown severity is accepted")
	}
}
