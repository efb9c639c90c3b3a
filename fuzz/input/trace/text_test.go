package trace

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// format1 has every line that the first format can have. It must open in every later release.
const format1 = `swarm 1
nodes master replica other spare
start appendonly yes
tls
reference replica

all/op queue CONFIG SET save "1 1"
master/c1 do SET {b}k "a\x00\r\n" PXAT @ms:30
master/c1 send RESTORE "" @s:1 @reply:DUMP
master/c1 tear 40 SET {b}k @bytes:70000
master/c2 call CLIENT KILL ID @client:c1 ADDR @addr:other
master/c2 eval 8 "#!lua flags=no-writes"
spare/c1 do CLUSTER MEET 127.0.0.1 @port:master @busport:master @id:master
master/c1 do SORT {b}k GET # GET "a\"  # b"
master/c1 mute
master/c1 close
replica pause
replica resume
replica kill
replica truncate 7
replica restart
sleep 20
sync
open
handover
check reload
`

func TestFilesAsPeopleSaveThem(t *testing.T) {
	for name, text := range map[string]string{
		"clean": format1, "windows": "\ufeff" + strings.ReplaceAll(format1, "\n", "\r\n"), "no last newline": strings.TrimSpace(format1),
		"comments and blanks": "# a\n" + strings.ReplaceAll(format1, "\n", " \t\n  # b\n\n  "),
	} {
		file := filepath.Join(t.TempDir(), "a"+Ext)
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if tr, err := Read(file); err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := string(tr.Text()); got != format1 {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

func TestLaterLinesAreKept(t *testing.T) {
	const text = "swarm 1\nnodes master\nclock virtual seed 7 short-io\n\nmaster/r do PSYNC @info:master_replid @info:master_repl_offset+1\nmaster/r unmute\n"
	tr, err := Parse("f", text)
	if err != nil || string(tr.Text()) != text {
		t.Fatalf("%v: %+v", err, tr)
	}
	if !tr.InVirtualTime(8).ShortIO || tr.InRealTime().ShortIO {
		t.Error("want short reads and writes under each seed, and none in real time")
	}
}

func TestErrorsNamePlaceAndCause(t *testing.T) {
	const head = "swarm 1\nnodes master\n"
	for text, want := range map[string]string{
		"":                                  "f: a trace begins",
		"swarm 2":                           "f:1: want \"swarm 1\"",
		"swarm 1\nsleep 1":                  "f:2: want one line \"nodes\"",
		"swarm 1\nnodes replica":            "f:2: nodes: want one of",
		head + "replica/c do PING":          "f:3: replica: want one of the nodes",
		head + "master/c PING":              "f:3: PING: there is no such verb",
		head + "master do PING":             "f:3: do: want a connection",
		head + "master/c do":                "f:3: do: want a command",
		head + "pause":                      "f:3: pause: want a node",
		head + "sleep":                      "f:3: sleep: want a number",
		head + "sleep 1 s":                  "f:3: sleep: unexpected",
		head + "check all":                  "f:3: check: want one of",
		head + "master/c do ECHO \"a":       "f:3: a quotation is not closed",
		head + "master/c do ECHO @bytes:-1": "f:3: @bytes:-1: want a number",
		head + "master/c do ECHO @x:1":      "f:3: @x:1: there is no such placeholder",

		head + "master/c do ECHO @info:a+b": "f:3: @info:a+b: want a field of INFO",
		head + "clock real short-io":        "f:3: clock: want",

		head + "master/c do EXEC  # it's here":      "f:3: a comment needs a line",
		head + "master/c eval 1\t#busy":             "f:3: a comment needs a line",
		head + "master/c do ECHO a\x00 b":           "f:3: a quotation is not closed, or the line has a NUL",
		head + "sync\nstart appendonly yes":         "f:4: start: this applies when",
		head + "reference":                          "f:3: reference: want one such line",
		head + "reference master\nreference master": "f:4: reference: want one such line",

		head + strings.Repeat("master/c do ECHO @bytes:16777216\n", 65): "f:67: the values of @bytes add up",
	} {
		if _, err := Parse("f", text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: want %s, got %v", text, want, err)
		}
	}
}

func TestSizeLimit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a"+Ext)
	if err := os.WriteFile(file, []byte(format1+strings.Repeat("#", maxFileBytes)), 0o644); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(file); err == nil || !strings.Contains(err.Error(), "limit of 16 MiB") {
		t.Error(err)
	}
}

// The fixture is a complete episode, as release 2c566f73 saved it with a finding.
func TestReleasedTrace(t *testing.T) {
	const file = "testdata/2c566f73/original.trace"
	tr, err := Read(file)
	if err != nil {
		t.Fatal(err)
	}
	if want, err := os.ReadFile(file); err != nil || string(tr.Text()) != string(want) {
		t.Errorf("%v; it is read as\n%s", err, tr.Text())
	}
}
