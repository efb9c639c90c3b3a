package causekey

import "testing"

// Baselines store these texts.
func TestGroupOf(t *testing.T) {
	for key, want := range map[string]string{
		"divergence DUMP: nil, not -MOVED":                         "a value, not -MOVED: DUMP",
		"divergence recv of BLPOP: nothing, not -MOVED after PING": "nothing, not -MOVED: BLPOP",
		"divergence SORT: -MOVED, not -CROSSSLOT":                  "-MOVED, not -CROSSSLOT: SORT",
		"divergence CLUSTER SLOTS: port of another value":          "wrong routing: CLUSTER SLOTS",
		"divergence wait INFO: blocked_clients":                    "wrong data: INFO",
		"divergence XACK: -ERR bad id, not -MOVED":                 "another error code, not -MOVED: XACK",
		"divergence HSET: -ERR wrong kind, not -WRONGTYPE":         "another error code: HSET",
		"divergence SELECT: +OK, not -ERR not allowed":             "a value, not an error: SELECT",
		"divergence KEYS: -ERR only prefixes, not array":           "an error, not a value: KEYS",
		"divergence BLPOP: nil, not nil array":                     "another type: BLPOP",
		"divergence SET: -ERR syntax error, not +OK":               "missing options: SET",
		MissingCommand("CLUSTER LINKS"):                            "missing commands: CLUSTER LINKS",
		Reworded("-ERR syntax error"):                              "wording: ERR",
		"divergence any redirect: port":                            "",
		"divergence RESET: stray reply":                            "",
		"divergence GET: -CROSSSLOT of another value":              "", // only the answers show that it is just the wording
		"target-crash signal 11":                                   "",
	} {
		g, ok := GroupOf(key)
		if ok != (want != "") || ok && List(g.Theme, []string{g.Member}) != want {
			t.Errorf("%s: %+v, want %q", key, g, want)
		}
		if ok && (!g.In(want+", OTHER") || !g.In(g.Theme) || g.In(g.Theme+": OTHER") || g.In(g.Theme+"s")) {
			t.Errorf("%s: In is wrong for %+v", key, g)
		}
	}
}
