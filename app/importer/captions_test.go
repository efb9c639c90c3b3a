package importer

import (
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/app/importer/session"
)

const withReplica = "7000=0-16383 7001=replica:7000"

// importedOn returns the actors of the commands on the key k, as "a b", the text of the case and its notes.
func importedOn(t *testing.T, topology, report string) (actors, text, notes string) {
	t.Helper()
	var opt Options
	var err error
	if topology != "" {
		if opt.Topology, err = session.ParseTopology(topology); err != nil {
			t.Fatal(err)
		}
	}
	res, err := Import(section([]byte(report)), opt)
	if err != nil {
		t.Fatalf("%v\n%s", err, report)
	}
	var found []string
	for _, m := range regexp.MustCompile(`(?m)^(\w+)\S* (?:SET|DEL|GET) k\b`).FindAllStringSubmatch(string(res.Text), -1) {
		found = append(found, m[1])
	}
	return strings.Join(found, " "), string(res.Text), strings.Join(res.Notes, "\n")
}

func captioned(master, replica string) string {
	return master + "\n```\n> SET k 1\nOK\n```\n" + replica + "\n```\n> READONLY\nOK\n> DEL k\n```\n"
}

func TestCaptionsNameTheNode(t *testing.T) {
	for master, replica := range map[string]string{
		"On the master (port 7000):":        "On the replica (port 7001):",
		"On the primary:":                   "Then, on its slave:",
		"### Master":                        "### Replica",
		"**Node 7000**":                     "**Node 7001**",
		"7000:":                             "`127.0.0.1:7001`:",
		"1. Connect to the master and run:": "2. Now run this on 7001:",
		"On localhost:7000, write a key.":   "On the replica, delete it.",
		"Terminal 1 (master):":              "Terminal 2, connected to port 7001:",
		"master:7000":                       "[replica 7001]",
	} {
		for _, topology := range []string{withReplica, ""} {
			actors, text, notes := importedOn(t, topology, captioned(master, replica))
			if isGuess := topology == "" && strings.Contains(notes, "does not say which node"); isGuess {
				continue // one caption has a role and the other a port, and nothing relates them
			}
			isReplica := strings.Contains(text, "b CLUSTER REPLICATE $a.id")
			if actors != "a b" || notes != "" || !isReplica && regexp.MustCompile(`(?i)replica|slave`).MatchString(replica) {
				t.Errorf("%q and %q with topology %q: sent to %s\n%s", master, replica, topology, actors, text)
			}
		}
	}
}

func TestPromptsAndLabelsNameTheNode(t *testing.T) {
	for _, report := range []string{
		"master> SET k 1\nreplica> DEL k",
		"7000> SET k 1\n7001> DEL k",
		"```\n# on the master\nSET k 1\n# on the replica\nDEL k\n```",
		"```\n> SET k 1\nOK\n--- replica ---\n> DEL k\n```",
		"On the master:\n$ redis-cli SET k 1\nOn the replica:\n$ redis-cli PING\n$ redis-cli DEL k",
		"master$ redis-cli SET k 1\nreplica$ redis-cli DEL k",
		"Master: `SET k 1`\nReplica: `DEL k`",
		"Run `SET k 1` on the master.\nThen send `DEL k` to the replica.",
		"On the replica:\n127.0.0.1:7000> SET k 1\n127.0.0.1:7001> DEL k", // the prompt knows better
	} {
		if actors, text, notes := importedOn(t, withReplica, report); actors != "a b" || strings.Contains(notes, "HOST:PORT") {
			t.Errorf("%q: sent to %s\n%s", report, actors, text)
		}
	}
}

func TestNodeThatIsNotFoundGetsANote(t *testing.T) {
	const twoShards = "7000 7002 7001=replica:7000 7003=replica:7002"
	for _, tc := range []struct{ topology, report, note string }{
		{withReplica, captioned("First:", "The replica then disagrees with its master:"), "line 6: this line speaks of a node"},
		{withReplica, captioned("First:", "The replica fails:"), "line 6: this line speaks of a node"},
		{withReplica, captioned("First:", "Replica:\n```\nits log\n```"), "line 6: this line speaks of a node"},
		{withReplica, captioned("First:", "On node B:"), `line 6: the report does not say which node "nodeb" is`},
		{withReplica, captioned("First:", "On the new master:"), `line 6: the report does not say which node "new-master" is`},
		{twoShards, captioned("First:", "On the replica:"), `line 6: the report does not say which node "replica" is`},
		{withReplica, "> SET k 1\nOK\n> DEL k   # on the replica\n(integer) 1", "line 3: this line speaks of a node"},
		{withReplica, "h1> SET k 1\nh2> DEL k", `line 2: the report does not say which node "h2" is`},
		{withReplica, "replica> CLUSTER FAILOVER\nOK\nmaster> DEL k", `line 3: the report does not say which node "master" is`},
		{"", "Master:\nh:6379> SET k 1\nReplica:\nh:6379> DEL k", `line 3: "replica" has the same address as "master"`},
	} {
		if _, text, notes := importedOn(t, tc.topology, tc.report); !strings.Contains(notes, tc.note) {
			t.Errorf("%q lacks %q:\n%s", tc.report, tc.note, text)
		}
	}
}

func TestProseAboutANodeMovesNoCommand(t *testing.T) {
	for _, prose := range []string{"Keys expire late on the replica.\n\nSteps:", "Run this on 10000 keys:", "Set the timeout to 7001:", "Move the slot to 7001:"} {
		if actors, text, _ := importedOn(t, withReplica, captioned("First:", prose)); actors != "a a" {
			t.Errorf("%q: sent to %s\n%s", prose, actors, text)
		}
	}
}
