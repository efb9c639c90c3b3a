package importer

import (
	"strings"
	"testing"
)

// wantSteps checks that the case of each input has a text, or lacks it if that begins with "!".
func wantSteps(t *testing.T, wanted map[string]string) {
	t.Helper()
	for input, want := range wanted {
		text, negated := strings.CutPrefix(want, "!")
		if got := imported(t, []byte(input)); strings.Contains(got, text) == negated {
			t.Errorf("%q: want %q:\n%s", input, want, got)
		}
	}
}

func TestAnswersShowTheProtocol(t *testing.T) {
	const ranks = "h:1> ZADD z 7 a\n(integer) 1\nh:1> ZRANGE z 0 -1 WITHSCORES\n1) \"a\"\n2) (double) 7\n"
	wantSteps(t, map[string]string{
		ranks:                                   "\na HELLO 3\na ZADD z 7 a",
		"h:1> hgetall h\n1# \"f\" => \"v\"":     "\na HELLO 3\na hgetall h",
		"h:1> smembers s\n(empty set)":          "\na HELLO 3\n",
		"GET k\n_":                              "\na HELLO 3\na GET k    # reported: (nil)",
		"c1> get k\nc2> zscore z a\n(double) 1": "\na get k\na/c1 HELLO 3\na/c1 zscore z a",
		"$ redis-cli -3 -h h -p 1\n" + ranks:    "!only RESP3",
		"h:1> hello 2\n" + ranks:                "!HELLO 3",
		"h:1> smembers s\n(empty list or set)":  "!HELLO",
		"h:1> get k\n\"(double) 7\"":            "!HELLO",
		"I use RESP3.\nh:1> get k\n(nil)":       "!HELLO",
	})
}

func TestRawReplies(t *testing.T) {
	wantSteps(t, map[string]string{
		"SET k v\n+OK\nINCR n\n:1":                           "a SET k v    # reported: OK\na INCR n    # reported: (integer) 1\n",
		"SET k get\n+OK\nGET k\n$3\nget\nPING\n+PONG":        "a GET k    # reported: \"get\"\na PING    # reported: PONG\n",
		"MGET {k}a {k}b\n*2\n$-1\n$0\n\nPING":                "# reported: 1) (nil) 2) \"\"\na PING\n",
		"HGETALL h\n%1\n$1\nf\n*1\n#t":                       "# reported: 1# \"f\" => 1) (true)\n",
		"h:1> lrange l 0 1\n*2\\r\\n:1\\r\\n$1\\r\\nv\\r\\n": "# reported: 1) (integer) 1 2) \"v\"\n",
		"INCR k\n-not a number":                              "# reported: (error) not a number\n",
		"CLUSTER INFO\n$18\ncluster_state:ok\n\nPING":        "# reported: cluster_state:ok",
		"$ redis-cli set k v\n+OK":                           "# reported: OK\n",
		"$ redis-cli get k\n:1":                              "# reported: :1\n",
		"GET k\n$999999999999999999999\nv":                   "!reported: \"",
	})
}

func TestSameTranscriptOnTwoServers(t *testing.T) {
	on := func(prompt, answer string) string {
		return prompt + "> SET k 1\nOK\n" + prompt + "> INCRBYFLOAT k 1\n" + answer + "\n"
	}
	const right, wrong = `"2"`, `"2.0"`
	wantSteps(t, map[string]string{
		"Redis:\n" + on("h:6379", right) + "Ours:\n" + on("h:7000", wrong):         "1 node, 2 commands",
		on("h:1", right) + on("g:1", wrong):                                        "line 7: the other server answers \"2.0\"",
		on("redis", right) + on("valkey", wrong):                                   "1 node, 2 commands",
		on("h:1", right) + on("h:2", right):                                        "!cluster-enabled=no",
		"h:1> cluster keyslot k\n(integer) 1\nh:2> cluster keyslot k\n(integer) 2": "1 node, 1 command",

		on("h:1", right) + on("h:1", right):                       "1 node, 4 commands",
		on("h:1", right) + "On the replica:\n" + on("h:2", wrong): "2 nodes",
		"h:1> get k\n(error) MOVED 7629 h:2\nh:2> get k\n(nil)":   "2 nodes",
		"h:1> dbsize\n(integer) 1\nh:2> dbsize\n(integer) 2":      "2 commands",
	})
}

func TestSemicolonsSeparateCommands(t *testing.T) {
	const three = "\na WATCH k\na MULTI\na EXEC\n"
	wantSteps(t, map[string]string{
		"WATCH k; MULTI; EXEC":                          three,
		"h:1> WATCH k; MULTI; EXEC;":                    three,
		"It fails with `WATCH k; MULTI; EXEC`.":         three,
		"MULTI;SET k \"a; GET b\";EXEC":                 "\na MULTI\na SET k \"a; GET b\"\na EXEC\n",
		"h:1> MULTI; INCR n\nOK\nQUEUED\nh:1(TX)> EXEC": "\na MULTI    # reported: OK\na INCR n    # reported: QUEUED\na EXEC\n",
		"SET k a;b": "1 command",
		"h:1> SET k 1; GET k\n(error) ERR syntax error": "1 command",
	})
}
