package importer

import (
	"bytes"
	"encoding/binary"
	"flag"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	fixture "github.com/slotdiff/slotdiff/fixtures/bus"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/internal/test/setuptest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var update = flag.Bool("update", false, "rewrite the .want files")

func section(b []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
}

// imported returns the notes and the case, without separators and blank lines.
func imported(t *testing.T, input []byte) string {
	t.Helper()
	res, err := Import(section(input), Options{})
	if err != nil {
		t.Fatalf("%v\n%.500q", err, input)
	}
	return strings.Join(append(res.Notes, res.Summary, strings.NewReplacer("----\n\n", "", "\n\n", "\n").Replace(string(res.Text))), "\n")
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
		if saved := (textfile.Form{Mark: true, Order: binary.LittleEndian, LineEnd: "\r\n"}).Encode(input); imported(t, saved) != got {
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
		"CLUSTER MEET 192.0.2.1 7000 17000":                                                  "a CLUSTER MEET $b.ip $b.port $b.cport\n",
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

func TestErrorsNameThePlace(t *testing.T) {
	for input, want := range map[string]string{
		"":                             "found no command",
		"Set up a cluster of three.":   "line 1: skipped: not a command",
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
	var lines []string
	for _, name := range []string{"report.md", "failover.sh", "monitor.log", "commands.txt"} {
		text := setuptest.Read(t, filepath.Join("testdata", name))
		lines = append(lines, strings.Split(string(text), "\n")...)
	}
	lines = append(lines, "redis-cli --cluster create h:1 h:2 h:3 h:4 h:5 h:6 h:7 h:8 --cluster-replicas 1", "h:7> shutdown", "h:8> cluster failover",
		"h:1> cluster migration import 0 5", "(error) ASK 5 h:3", "h:2> cluster setslot 1 node x", "h:3> cluster delslots 1", "h:1> cluster")
	random := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		var input []string
		for range 1 + random.IntN(8) {
			words := strings.Split(lines[random.IntN(len(lines))], " ")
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
