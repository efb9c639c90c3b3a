package cases

import (
	"strings"
	"testing"
)

func TestCalls(t *testing.T) {
	for s, want := range map[signature]string{
		{name: "get", arity: 2}:                  "GET, GET x x, GET x x x, GET x x x x",
		{name: "cluster|myid", arity: 2}:         "CLUSTER MYID x, CLUSTER MYID x x, CLUSTER MYID x x x",
		{name: "del", arity: -2}:                 "DEL, DEL x, DEL x x, DEL x x x, DEL x x x x",
		{name: "blpop", arity: -3, blocks: true}: "BLPOP, BLPOP x",
		{name: "shutdown", arity: -1}:            "",
	} {
		if got := strings.Join(s.calls(), ", "); got != want {
			t.Errorf("%s: %s", s.name, got)
		}
	}
}
