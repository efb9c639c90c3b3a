package addition

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestMark(t *testing.T) {
	names := Names{Commands: []string{"CLIENT NOVEL", "MSETEX"}, Directives: []string{"fast"}, Fields: []string{"io_bytes"}}
	for _, tc := range []struct{ request, old, now, want string }{ // ";" separates lines
		{"MSETEX 1 k v", "-ERR unknown command 'MSETEX'", ":1", "command MSETEX"},
		{"MSETEX 1 k v", ":0", ":1", ""}, // only its entry in the table is new
		{"SET k v", "-ERR unknown subcommand 'NOVEL'. Try CLIENT HELP.", "+PONG", "command CLIENT NOVEL"},
		{"SET k v", "-ERR unknown command 'SET'", "+OK", ""},
		{"CONFIG SET fast yes", "-ERR Unknown option or number of arguments for CONFIG SET - 'fast'", "+OK", "directive fast"},
		{"CONFIG GET *", `*2;  "port";  "1"`, `*4;  "fast";  "no";  "port";  "1"`, "directive fast"},
		{"CONFIG GET *", `*2;  "port";  "1"`, `*4;  "fast";  "no";  "port";  "2"`, ""},
		{"COMMAND COUNT", ":200", ":201", "command MSETEX"},
		{"COMMAND COUNT", ":200", ":202", ""},
		{"COMMAND LIST", `*1;  "get"`, `*2;  "client|novel";  "get"`, "command CLIENT NOVEL"},
		{"COMMAND LIST", `*1;  "get"`, `*1;  "msetex"`, ""},
		{"COMMAND", `*1;  *2;    "get";    :2`, `*2;  *2;    "get";    :2;  *2;    "msetex";    :-4`, "command MSETEX"},
		{"COMMAND", `*1;  *2;    "get";    :2`, `*2;  *2;    "get";    :3;  *2;    "msetex";    :-4`, ""},
		{"CLIENT HELP", "*1;  +ID", "*3;  +NOVEL <x>;  +    Does it.;  +ID", "command CLIENT NOVEL"},
		{"COMMAND", "malformed-entries:0;msetex.arity is missing", "malformed-entries:0;msetex.arity:-4 first=0", "command MSETEX"},
		{"INFO", "io_bytes is missing;a:1", "io_bytes:0;a:2", "field io_bytes&"},
		{"KEYS *", "*0", `*1;  "msetex"`, ""},
		{"INFO", "$crlf;| a:1", "$crlf;| a:1;| io_bytes:0", "field io_bytes"},
		{"INFO", "$crlf;| a:1", "$crlf;| a:1;| db0:keys=1", ""},
		{"INFO", "$crlf;| a:1", "$crlf;| a:2;| io_bytes:0", "field io_bytes&"},
	} {
		c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na "+tc.request+"\n----\n")
		answer := func(text string) *verdict.Answer { return &verdict.Answer{Lines: strings.Split(text, ";")} }
		step := &verdict.Step{Line: 5, Text: "a " + tc.request, Verdict: verdict.Fail, Oracle: answer(tc.old), Target: answer(tc.now)}
		causes := cause.Parts(c, new(verdict.Result), step)
		names.Mark(c, step, causes)
		var got []string
		for _, v := range causes {
			got = append(got, v.Added)
		}
		if len(got) == 0 || strings.Join(slices.Compact(got), "&") != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
