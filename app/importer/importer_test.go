package importer

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/app/importer/session"
	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var update = flag.Bool("update", false, "rewrite the .want files")

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

func TestMain(m *testing.M) { setuptest.MostlyWaiting(m) }

// imported returns the summary and the case with its notes, without separators and blank lines.
func imported(t *testing.T, input []byte) string {
	t.Helper()
	res, err := Import(section(input), Options{})
	if err != nil {
		t.Fatalf("%v\n%.500q", err, input)
	}
	return strings.Join(append([]string{res.Summary}, strings.NewReplacer("----\n\n", "", "\n\n", "\n").Replace(string(res.Text))), "\n")
}

func TestTextInputs(t *testing.T) {
	for _, name := range []string{"report.md", "failover.sh", "monitor.log", "commands.txt"} {
		path := filepath.Join("testdata", name)
		input := setuptest.Read(t, path)
		got := imported(t, input)
		if *update {
			setuptest.Write(t, path+".want", got)
		}
		want, err := os.ReadFile(path + ".want")
		if diff := cmp.Diff(string(want), got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
		if saved := (textfile.Form{Mark: textfile.UTF16LE, LineEnd: "\r\n"}).Encode(input); imported(t, saved) != got {
			t.Errorf("%s reads differently in UTF-16 with CRLF", name)
		}
	}
}

func TestInputsBecomeSteps(t *testing.T) {
	logged := func(commands ...string) (b string) {
		for _, c := range commands {
			b += string(resp.AppendCommandStrings(nil, strings.Fields(c)...))
		}
		return b
	}
	for input, want := range map[string]string{
		"CLUSTER MEET 192.0.2.1 7000 17000":                                               "a CLUSTER MEET $b.ip $b.port $b.cport\n",
		"$ redis-cli -p 1 set {a,b} '$x' \"$y\" ~root # why":                              "a set a b $x $y ~root\n",
		"u@h:~$ redis-cli cluster addslots {1..3}":                                        "a cluster addslots 1 2 3\n",
		"f() { redis-cli set \"$@\"; }\nf k $'a\\tb'":                                     "a set k \"a\\tb\"\n",
		"echo v | redis-cli -x set k":                                                     "a set k \"v\\n\"\n",
		"C:\\redis>.\\redis-cli.exe get k":                                                "a get k\n",
		"redis-cli ping; redis-cli < file":                                                "the input of redis-cli is not in the report",
		"redis-cli ping || redis-cli get k":                                               "1 node, 1 command",
		"redis-cli set k v ex 1; sleep 2; redis-cli get k":                                "hold a/sleep for=2s\n",
		"h:1> get k\nThen the slot moves.\nh:1> get k":                                    "line 2: the text speaks of a slot that moves",
		"client1> multi\nclient2> get k\nclient1> exec":                                   "a/c1 multi\na get k\na/c1 exec\n",
		"h:1> evalsha 0123 0\nOK":                                                         "lacks the script of EVALSHA",
		"1700000000.1 [0 lua] \"incr\" \"k\"\n1700000000.2 [0 c:1] \"fcall\" \"f\" \"0\"": "a incr k\n",
		"*3\n$3\nSET\n$1\nk\n$3\na\nb\n":                                                  "a SET k \"a\\nb\"\n",
		"h:1> exec\n**(error) ERR no**":                                                   "a exec    # reported: (error) ERR no\n",
		"$ redis-cli --raw\nh:1> get k\nzwei Wörter":                                      "a SET k \"zwei W",
		"```\nh:1> get k\nit just hangs\n```":                                             "line 3: this was not taken for the answer",
		"h:1> ping\nPONG\nLater:\n(integer) 1":                                            "line 4: this answer follows no command",
		"1. Insert it with `HSET h f v`, not `HSET`.":                                     "1 node, 1 command",
		"h:1> blpop k 0\nClient two:\nh:1> lpush k v\nClient one:\n(nil)":                 "a/c1 recv within=3s    # reported: (nil)\n",
		"h:1> blpop k 1\nh:1> blpop k 1\n(nil)":                                           "line 2: the same command is still waiting",
		"redis-cli del k{08..12..2}x {2..-1} $(seq 3 -2 0)":                               "a del k08x k10x k12x 2 1 0 -1 3 1\n",
		"redis-cli --cluster create h:1 h:2 h:3\nh:1> get foo\n(error) MOVED 12182 h:3":   "MOVED 12182 $c.addr\n",
		"redis-cli --cluster create h:1 h:2 h:3 h:4 --cluster-replicas 1\nh:1> info\nrole:master\nslave0:ip=h,port=4": "c CLUSTER REPLICATE $b.id\nd CLUSTER REPLICATE $a.id\n",
		"h:1> info\nexecutable:/bin/redis-server\nconnected_slaves:2":                                                 "c CLUSTER REPLICATE $a.id\n",
		"x=$(printf %0999999d 0)\nfor ((;;)); do echo $x >f; echo GET k; done | redis-cli":                            "long loop was left out\n# set-up",
		"h:1> client unblock 3":                                                              "names a client by its id",
		"h:1> get k\n\"a  # b\"":                                                             "a SET k \"a  # b\"\n",
		logged("SELECT 1", "SET k 1", "SELECT 0", "SET k 0"):                                 "a SET k 1\na SELECT 0\n",
		"CLUSTER MEET 192.0.2.1 99999":                                                       "a CLUSTER MEET $a.ip 99999\n",
		"REPLICAOF db.example 6379":                                                          "a REPLICAOF $b.ip $b.port\n",
		"FAILOVER TO 2001:db8::1 6379":                                                       "a FAILOVER TO $b.ip $b.port\n",
		"CONFIG SET cluster-announce-ip 192.0.2.1":                                           "a CONFIG SET cluster-announce-ip $a.ip\n",
		"PING\nEVAL \"redis.call('migrate', 'db.example', 1)\" 0":                            "line 2: EVAL was left out",
		"h:1> cluster addslots 12182\nOK\nh:1> get foo\n(nil)":                               "node a cluster-require-full-coverage=no",
		"h:1> blpop k 0\n(waits)\nThen:\nh:1> rpush k v":                                     "a/c1 send blpop k 0\n",
		"h:1> get foo\n(error) ASK 12182 h:2":                                                "a CLUSTER SETSLOT 12182 MIGRATING $b.id\n",
		"```\nget foo\n```\nResult:\n(error) MOVED 12182 h:2":                                "b CLUSTER ADDSLOTSRANGE 0 16383\n",
		"redis-cli --cluster create h:1 h:2 h:3\nh:2> ping":                                  "b CLUSTER ADDSLOTSRANGE 5461 10922\n",
		"h:1> cluster failover\nOK":                                                          "a CLUSTER REPLICATE $b.id\n",
		"\x1b[32m10.1.1.1:6379&gt;\x1b[0m x\nh:1&gt; get\u00a0foo":                           " get foo\n",
		"h:1> cluster slots\n1) 1) (integer) 0\n2) (integer) 9\n3) 1) \"h\"\n2) (integer) 2": "CLUSTER ADDSLOTSRANGE 0 9\n",
		"#TS:1\r\n" + logged("SELECT 0", "SET k v PXAT 1000") + "*2\r\n$3":                   "a SET k v PXAT 3155760001000\n",
	} {
		if got := imported(t, []byte(input)); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q:\n%s", input, want, got)
		}
	}
}

func TestWishesAreSkipped(t *testing.T) {
	report := func(heading, end string) string {
		return "Now:\n```\nh:1> incr n\n(integer) 1\n```\n" + heading + "\n```\nh:1> incr n\n(integer) 7\n```\n" + end + "\n```\nh:1> get n\n```\n"
	}
	for heading, end := range map[string]string{
		"Expected behavior (after the fix):":     "Actual behavior (8.6):",
		"**Expected new behaviour**":             "**Additional information**",
		"Expected behavior: it counts in sevens": "Later:",
		"## 3. Expected (with the patch)":        "## 4. More",
		"### Expected behavior\nFor example:":    "### Logs",
		"### What should happen?\n#### Client":   "## More",
		"__The expected result__":                "Steps to reproduce",
	} {
		got := imported(t, []byte(report(heading, end)))
		if strings.Count(got, "\na incr n") != 1 || !strings.Contains(got, "\na get n") || !strings.Contains(got, "skipped: the command is in") {
			t.Errorf("from %q to %q:\n%s", heading, end, got)
		}
	}
	if got := imported(t, []byte(report("Expected 2, but it goes on like this.", ""))); strings.Count(got, "\na incr n") != 2 {
		t.Errorf("a sentence was taken for a heading:\n%s", got)
	}
	if got := imported(t, []byte("## Expected behavior\nh:1> incr n\n(integer) 7")); !strings.Contains(got, "line 2: the report begins with") {
		t.Errorf("a wish was imported without a note:\n%s", got)
	}
}

func TestStepsInProseGetANote(t *testing.T) {
	const setUp = "redis-cli -p 7000 cluster addslotsrange 0 16383\nredis-cli -p 7000 cluster meet 127.0.0.1 7001\n"
	const get = "redis-cli -p 7000 get k\n"
	notes := regexp.MustCompile(`line [\w, ]+: the text speaks of [\w ]+`)
	for text, want := range map[string]string{
		"\nThen stop the node on 7000, and send CLUSTER FAILOVER FORCE to 7001.": "line 4: a failover; line 4: a node that stops",
		"Now restart the first node.\n" + get:                                    "line 3: a restart",
		"Reshard it.\n" + get + "Migrate it back.":                               "line 3, line 5: a slot that moves",
		"Reshard it.\nslotdiff: move slot 1 to 7001\n" + get + "Migrate more.":   "line 6: a slot that moves",
		"slotdiff: stop 7001\nKill it and restart it.\nslotdiff: start 7001":     "",
	} {
		got := strings.Join(notes.FindAllString(imported(t, []byte(setUp+text)), -1), "; ")
		if got = strings.ReplaceAll(got, "the text speaks of ", ""); got != want {
			t.Errorf("%q has the notes %q, want %q", text, got, want)
		}
	}
}

func TestErrorsNameThePlace(t *testing.T) {
	for input, want := range map[string]string{
		"":                             "found no command",
		"Set up a cluster of three.":   "line 1: skipped: not a command",
		"h:1> ping\nslotdiff: move 5":  "line 2: after \"slotdiff:\", want one of",
		"$ redis-cli set k 'v":         "line 1: a shell would not run",
		"h:1> ping\nh:1> set k \"v":    "line 2: unbalanced quotes",
		"*1\r\n$4\r\nPING\r\njunk\r\n": "offset 14: not a command",
		"\x7fELF\x02\x01\x01\x00\x01":  "byte 7 is zero",
	} {
		if _, err := Import(section([]byte(input)), Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", input, err, want)
		}
	}
}

// Every packet captured from Redis is sent by a puppet, without the ids, addresses and secret of its cluster.
func TestPacketsBecomePuppets(t *testing.T) {
	for _, f := range fixture.Captures() {
		got := imported(t, f.Frame)
		if !strings.Contains(got, "\np send ") || strings.Contains(got, string(f.Frame[40:80])) || strings.Contains(got, "secret") {
			t.Errorf("%s:\n%s", f.Name, got)
		}
	}
}

// Damaged and shuffled reports give a valid case or an error about the input.
func TestMutatedInputs(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	var lines []string
	for _, name := range []string{"report.md", "failover.sh", "monitor.log", "commands.txt"} {
		text := setuptest.Read(t, filepath.Join("testdata", name))
		lines = append(lines, strings.Split(string(text), "\n")...)
	}
	lines = append(lines, strings.Split(string(setuptest.Read(t, filepath.Join("testdata", "reports.txtar"))), "\n")...)
	lines = append(lines, "slotdiff: stop 1", "slotdiff: start moving slot 5 to 2", "redis-cli --cluster create h:1 h:2 h:3 h:4 h:5 h:6 h:7 h:8 --cluster-replicas 1", "h:7> shutdown", "h:8> cluster failover",
		"h:1> cluster migration import 0 5", "(error) ASK 5 h:3", "h:2> cluster setslot 1 node x", "h:3> cluster delslots 1", "h:1> cluster")
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		var input []string
		at := 0
		for i := range 1 + random.IntN(12) {
			at++
			if i == 0 || random.IntN(3) == 0 {
				at = random.IntN(len(lines))
			}
			words := strings.Split(lines[at%len(lines)], " ")
			if i := random.IntN(3 * len(words)); i < len(words) {
				words = slices.Delete(words, i, i+1+random.IntN(len(words)-i))
			}
			input = append(input, strings.Join(words, " "))
		}
		text := strings.Join(input, "\n")
		if _, err := Import(section([]byte(text)), Options{}); err != nil && strings.Contains(err.Error(), "valid case") {
			t.Fatalf("%v\n%s", err, text)
		}
	}
}

func TestAppendOnlyFileWithUnixLineEndsAfterRDB(t *testing.T) {
	base := "REDIS0009\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	if got := imported(t, []byte(base+"*3\n$3\nSET\n$5\ncolor\n$3\nred\n")); !strings.Contains(got, "\na SET color red\n") {
		t.Error(got)
	}
}

// CLUSTER SLOTS involves every node, and loopback is another name for one of them.
func TestListingKeepsAllNodes(t *testing.T) {
	report := "127.0.0.1:7000> cluster slots\n"
	for i := range 4 {
		report += fmt.Sprintf("%d) 1) (integer) %d\n2) (integer) %d\n3) 1) \"192.0.2.%[1]d\"\n2) (integer) 7000\n4) 1) \"192.0.2.%[1]d\"\n"+
			"2) (integer) 7001\n", i+1, i*4096, i*4096+4095)
	}
	if got := imported(t, []byte(report)); !strings.Contains(got, ": 8 nodes") || strings.Count(got, "ADDSLOTSRANGE") != 4 {
		t.Error(got)
	}
}

func TestStatedTopology(t *testing.T) {
	for topology, want := range map[string]string{
		"7000 7001 7003=replica:7001": "c CLUSTER REPLICATE $b.id",
		"7000=0-5 h:7001=6-16383":     "b CLUSTER ADDSLOTSRANGE 6 16383",
		"standalone":                  "node a cluster-enabled=no",
		"x h:7000@1 myself,master - 0 0 1 connected 7-16383\r\ny h:7001@2 master - 0 0 2 connected 0-6\r\n": "b CLUSTER ADDSLOTSRANGE 0 6",
		"7000=0-5 7001=5":   "another node has slots 5",
		"7003=replica:7000": "which is not given as a master",
		"nodes.txt":         `"nodes.txt" is not a port`,
	} {
		var res *Result
		stated, err := session.ParseTopology(topology)
		if err == nil {
			res, err = Import(section([]byte("h:7000> ping")), Options{Topology: stated})
		}
		if err != nil {
			res = &Result{Text: []byte(err.Error())}
		}
		if !strings.Contains(string(res.Text), want) {
			t.Errorf("%q lacks %q:\n%s", topology, want, res.Text)
		}
	}
}

// The work for a log does not grow faster than the log. Allocations stand for time, which a busy machine distorts.
func TestWorkIsLinear(t *testing.T) {
	allocations := func(connections int) float64 {
		var log []byte
		for i := range connections {
			log = fmt.Appendf(log, "1700000000.1 [0 h:%d] \"AUTH\" \"x\"\n1700000000.2 [0 h:%[1]d] \"config\" \"get\" \"save\"\n", i)
		}
		return testing.AllocsPerRun(1, func() { imported(t, log) })
	}
	if small, large := allocations(250), allocations(1000); large > 5*small {
		t.Errorf("%v allocations, and %v for four times the lines", small, large)
	}
}

func TestOnlyALongCaseChecksItsInvariantsAtTheEnd(t *testing.T) {
	for commands, atEnd := range map[int]bool{maxProbed: false, maxProbed + 1: true} {
		got := imported(t, []byte(strings.Repeat("INCR k\n", commands)))
		if regexp.MustCompile(`(?m)^probe: +end$`).MatchString(got) != atEnd || strings.Contains(got, "Note: the case is long") != atEnd {
			t.Errorf("%d commands:\n%.400s", commands, got)
		}
	}
}

func TestLongLoopsEndAtTheLimit(t *testing.T) {
	for _, loop := range []string{
		`for i in {1..N}; do redis-cli -c set key:$i v; done`,
		`for k in key:{1..N}; do redis-cli set $k v; done`,
		`for ((i = 1; i <= N; i++)); do redis-cli set key:$i v; done`,
		`for i in $(seq N); do echo "SET key:$i v"; done | redis-cli --pipe`,
		`for i in $(seq 1 N); do redis-cli rpush key:$i $(seq 100); done`,
		`for j in {1..N}; do for i in {1..N}; do printf 'SET key:%d v\n\n' $i; done; done | redis-cli`,
	} {
		allocations := func(rounds string) float64 {
			input := []byte("$ " + strings.ReplaceAll(loop, "N", rounds) + "\n$ redis-cli dbsize")
			return testing.AllocsPerRun(1, func() {
				res, err := Import(section(input), Options{Limit: 10})
				if err != nil {
					t.Fatalf("%s: %v", input, err)
				}
				if text := string(res.Text); !strings.Contains(text, " key:10 ") || strings.Contains(text, " key:11 ") ||
					!slices.Equal(res.Notes, []string{"only the first 10 commands were imported, and the rest left out; raise --limit"}) {
					t.Errorf("%s:\n%s", input, text)
				}
			})
		}
		if short, long := allocations("20"), allocations("1000000"); long > 2*short {
			t.Errorf("%s: %v allocations for 20 rounds, and %v for a million", loop, short, long)
		}
	}
}

func TestLimitKeepsValuesAndAnswers(t *testing.T) {
	for input, want := range map[string]string{
		"for i in {1..5}; do echo $i; done | redis-cli -x set k":      `a set k "1\n2\n3\n4\n5\n"`,
		"redis-cli rpush k $(for i in {1..5}; do echo $i; done)":      "a rpush k 1 2 3 4 5\n",
		"for i in {1..5}; do redis-cli incr k; done\n1\n2\n3\n4\n5\n": "a incr k    # reported: 2\n",
	} {
		res, err := Import(section([]byte(input)), Options{Limit: 2})
		if err != nil {
			t.Fatalf("%q: %v", input, err)
		}
		if !strings.Contains(string(res.Text), want) {
			t.Errorf("%q lacks %q:\n%s", input, want, res.Text)
		}
	}
}

// Allocated bytes stand for time here, because copying a text again and again makes few allocations.
func TestPipeIsLinear(t *testing.T) {
	allocated := func(rounds int) uint64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		imported(t, fmt.Appendf(nil, "for i in {1..%d}; do echo %0500d; done | wc -l; redis-cli ping", rounds, 0))
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if small, large := allocated(250), allocated(1000); large > 6*small {
		t.Errorf("%d bytes, and %d for four times the rounds", small, large)
	}
}

func TestRepeatedBlockingCommands(t *testing.T) {
	const blocked, pushed, answer = "c1> blpop k 0\n", "c2> rpush k v\n", "1) \"k\"\n2) \"v\"\n"
	for input, want := range map[string]int{
		blocked + pushed + "c1> blpop k 0\n" + answer:                       1,
		blocked + pushed + "c2> BLPOP k 0\n" + answer:                       1,
		blocked + pushed + "c3> blpop k 0\n" + answer + "(2.00s)":           1,
		blocked + "c2> ping\n" + blocked + pushed + blocked + answer:        1,
		"h:1> blpop k 0\nh:1> rpush k v\nh:1> blpop k 0\n" + answer:         1,
		blocked + "c2> blpop k 0\n" + answer + "(2.00s)\nc3> rpush k u v":   2,
		blocked + "c2> rpush k u v\nc2> blpop k 0\n" + answer:               2,
		blocked + pushed + "c3> blpop k 0\n" + answer + "(2.0s)\n" + pushed: 2,
		blocked + pushed + blocked:                                          2,
	} {
		got := imported(t, []byte(input))
		if strings.Count(strings.ToLower(got), "blpop k 0") != want || strings.Contains(input, answer) != strings.Contains(got, `reported: 1) "k"`) {
			t.Errorf("%q: want %d commands, and the answer:\n%s", input, want, got)
		}
	}
}
