package trace

import (
	"strings"
	"testing"
)

const checkedRestores = `swarm 1
nodes master

master/c1 do CONFIG SET sanitize-dump-payload yes
master/c1 do CONFIG SET sanitize-dump-payload no
master/v1 queue MULTI
master/v1 queue CONFIG SET sanitize-dump-payload yes
master/v1 queue RESTORE {b}damaged 0 one
master/v1 queue DUMP {b}damaged
sleep 5
master/v1 queue RESTORE {b}damaged 0 two
master/v1 do EXEC
master/c1 do RESTORE {b}k 0 sound
`

func restoresIn(t *Trace) string {
	var payloads []string
	for _, s := range t.Steps {
		if s.Is("RESTORE") {
			payloads = append(payloads, s.Args[3])
		}
	}
	return strings.Join(payloads, " ")
}

func TestDerivedTraceRestoresNoDamagedPayloadWithoutTheChecks(t *testing.T) {
	whole, err := Parse("f", checkedRestores)
	if err != nil {
		t.Fatal(err)
	}
	for name, row := range map[string]struct {
		drop func(Step) bool
		want string
	}{
		"nothing":                 {func(Step) bool { return false }, "one two sound"},
		"the transaction":         {func(s Step) bool { return s.Is("MULTI") || s.Is("EXEC") }, "one two sound"},
		"the reads":               {func(s Step) bool { return s.Is("DUMP") }, "one two sound"},
		"every CONFIG SET":        {func(s Step) bool { return s.Is("CONFIG") }, "sound"},
		"only the last directive": {func(s Step) bool { return s.Is("CONFIG") && s.Conn == "v1" }, "sound"},
	} {
		if got := restoresIn(whole.Without(row.drop)); got != row.want {
			t.Errorf("without %s, the trace restores %q, want %q", name, got, row.want)
		}
	}
}

func TestUncheckedRestoreThatAUserHasWrittenIsKept(t *testing.T) {
	written, err := Parse("f", "swarm 1\nnodes master\nmaster/c1 do PING\nmaster/c1 do RESTORE {b}damaged 0 one\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := restoresIn(written.Without(func(s Step) bool { return s.Is("PING") }).InVirtualTime(1)); got != "one" {
		t.Errorf("the trace restores %q, want one", got)
	}
}
