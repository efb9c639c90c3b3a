package importer

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// blocks are the forms in which the rest of a report has its commands.
var blocks = map[string]string{
	"without prompts": "\n```\nPING one\n```\n",
	"with prompts":    "\n```\nh:1> PING one\n\"one\"\n```\n",
}

func TestLabeledCommandIsAStep(t *testing.T) {
	const report = "1. Client A: `SUBSCRIBE news`\n2. Client B:\n   ```\n   MULTI\n   PUBLISH news hello\n   EXEC\n   ```\n3. **Client C:** `DBSIZE`\n"
	got := imported(t, []byte(report))
	_, steps, _ := strings.Cut(got, "cluster_state:ok\n")
	actors := map[string]string{}
	for line := range strings.Lines(steps) {
		if words := strings.Fields(line); len(words) > 1 {
			actors[words[1]] = words[0]
		}
	}
	if a, b, c := actors["SUBSCRIBE"], actors["PUBLISH"], actors["DBSIZE"]; a == "" || c == "" || a == b || b == c || a == c {
		t.Errorf("want three clients:\n%s", got)
	}
}

func TestLookalikesAreNoted(t *testing.T) {
	for text, quoted := range map[string]string{
		"1. Run `SET k v` on the master.":                  "SET k v",
		"Then call `BGSAVE`, and wait.":                    "BGSAVE",
		"First `set k v`, then `DEL k`.":                   "DEL k",
		"Client A: SUBSCRIBE news":                         "SUBSCRIBE news",
		"In another terminal, run `SUBSCRIBE news` first.": "SUBSCRIBE news",
		"1) SET k v":                                      "SET k v",
		"- [ ] SET k v":                                   "SET k v",
		"- **SET k v**":                                   "SET k v",
		"<li><code>SET k v</code></li>":                   "SET k v",
		"| A | LPUSH l x | 1 |":                           "LPUSH l x",
		"Step 2 - EXPIRE k 10":                            "EXPIRE k 10",
		`Send "INCR n" twice`:                             "INCR n",
		"Then run FLUSHALL ASYNC on the replica":          "FLUSHALL ASYNC",
		"It breaks after `GET a b`":                       "GET a b",
		"### Run `SET k v`":                               "SET k v",
		"Prepare with `redis-cli set k v` first":          "redis-cli set k v",
		"maxmemory-policy allkeys-lfu":                    "maxmemory-policy allkeys-lfu",
		"- appendonly: yes":                               "appendonly",
		"Start it with `--maxmemory 1gb`.":                "--maxmemory 1gb",
		"Use `redis-server --appendonly yes` for this":    "redis-server --appendonly yes",
		"Set `maxmemory` to 1gb.":                         "maxmemory",
		"We run with cluster-node-timeout 500 here.":      "cluster-node-timeout",
		"| maxmemory-policy allkeys-lfu | on all nodes |": "maxmemory-policy allkeys-lfu",
	} {
		for form, block := range blocks {
			for before, after := range map[string]string{"": "\n" + block, "See `ECHO x` too\n" + block + "\n": ""} {
				res, err := Import(section([]byte(before+text+after)), Options{})
				if err != nil {
					t.Fatal(err)
				}
				line := "line " + strconv.Itoa(strings.Count(before, "\n")+1)
				if !slices.ContainsFunc(res.Notes, func(n string) bool { return strings.HasPrefix(n, line+": ") && strings.Contains(n, `"`+quoted) }) {
					t.Errorf("%q in %s of a report %s: notes %q", text, line, form, res.Notes)
				}
			}
		}
	}
}

func TestProseNeedsNoNote(t *testing.T) {
	for _, text := range []string{
		"`GET` returns the wrong value on port 7000.", "Set up three nodes.", "Note: time is short", "It took `time` to save the file.",
		"The cluster is down: get well soon", "Version: 8.6.3",
	} {
		for form, block := range blocks {
			res, err := Import(section([]byte(text+"\n"+block)), Options{})
			if err != nil || slices.ContainsFunc(res.Notes, func(n string) bool { return strings.HasPrefix(n, "line 1") }) {
				t.Errorf("%q in a report %s: %v, notes %q", text, form, err, res.Notes)
			}
		}
	}
}
