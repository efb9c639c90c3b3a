package verb

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func parseCase(t *testing.T, steps string) *scenario.Case {
	t.Helper()
	return casetest.Parse(t, "test/case.case", "# A test.\n\n"+casetest.RedirectHeader+"deadline: 20s\n\n"+steps)
}

const threeNodes = "node a\n----\nok\n\nnode b\n----\nok\n\nnode c\n----\nok\n\n"

// An invalid step is reported with its location before anything starts.
func TestCheck(t *testing.T) {
	const actors = threeNodes + "puppet p\n----\nok\n\n"
	for _, tc := range []struct{ step, want string }{
		{"node d hello", `node: "hello" is not directive=value`},
		{"a PING\nPING", `a: takes no input lines, but found "PING"`},
		{"a CLUSTER INFO |", `a: a field is missing after |`},
		{"a GET $a.idd", `a: $a.idd: unknown field "idd"; want id, addr, port`},
		{"a/x recv", `a/x recv: within= is missing, e.g. within=2s`},
		{"wait a within=1s", `wait: want one input line with the query, got 0`},
		{"wait a for=1s\nPING", `wait: unexpected word "for=1s"`},
		{"hold a\nPING", `hold: for= is missing`},
		{"hold a for=-1s\nPING", `hold: for=-1s: not a positive duration`},
		{"wait a within=1s\nsnapshot moon", `unknown view "moon"`},
		{"snapshot a", `snapshot: want a node and one view of`},
		{"puppet q colour=blue", `puppet: word "colour=blue": unknown key`},
		{"p set slots=5-99999", `p set: word "slots=5-99999"`},
		{"p send NOSUCH", `p send: bus: packet type: "NOSUCH" is neither`},
		{"p send PING wobble=3", `a PING packet has no field "wobble"`},
		{"p send PING times=0", `p send: times=0: not a positive integer`},
		{"p send PING\next nope x", `ext: "nope" is neither`},
		{"p recv PONG within=abc", `p recv: within=abc: not a positive duration`},
		{"p recv PONG within=1s show=all", `p recv: show=all: want header, extensions or sections`},
		{"p recv NOSUCH within=1s", `p recv: "NOSUCH" is neither a number nor`},
		{"p reply PING within=1s", `p reply: want the type to wait for and`},
		{"a/r download within=1s show=all", `a/r download: show=all: want one of [keepalives version]`},
		{"p/m upload end=never", `p/m upload: end=never: want one of [length mark wrong-mark]`},
		{"p/m upload to=x", `p/m upload: to=x: not an integer`},
		{"p/m upload from=9 to=9", `p/m upload: from= and to= select nothing`},
		{"p/m upload from=-999", `p/m upload: from= and to= select nothing`},
		{"p/m upload\nset k", `p/m upload: input line 1: want set KEY VALUE`},
		{"p/m upload\nset k a.b", `p/m upload: input line 1: a word may have only`},
		{"p/m upload\nfill k 99999999", `p/m upload: input line 1: want a number of bytes`},
		{"p shout", `unknown verb "shout"`},
		{"snapshot a moon", `unknown view "moon"`},
		{"[telepathy] a PING", `capability "telepathy"`},
		{"advance 1s", "cannot be used with real nodes"},
		{"p send PING cut=x", `p send: cut=x: "x" is not an offset`},
		{"delay a b", `delay: by= is missing, e.g. by=500ms`},
		{"kill b now", `kill: want one node, got 2 words`},
		{"kill p", `kill: no node "p" is started by this case`},
		{"agree a/x within=1s\nPING", `agree: no node "a/x" is started by this case`},
		{"a send PING\n'", `a send: input line 1: `},
		{"p dial q", `p dial: no actor "q" is started by this case`},
		{"node d make=redis", `make=redis: want make=oracle`},
		{"restart a make=own", `make=own: want make=other`},
		{"agree a\nGET x", `within= is missing`},
		{"agree within=1s", `want one input line`},
		{"agree within=1s\nsnapshot x", `unknown view "x"`},
		{"cut a", `want at least two nodes`},
		{"cut a b way=up", `way=up is not one of`},
		{"delay a b by=soon", `not a positive duration`},
		{"cut a p", `p is a puppet`},
		{"node d cluster-announce-bus-port=1\n----\n\ncut a d", `put a relay in front of this node`},
		{"a disk", `want full`},
		{"a disk full at=-1", `not a number of bytes`},
		{"a disk unwritable ../x", `in the node's directory`},
		{"a close how=gently", `want how=reset`},
		{"kill a only=child", `want only=parent`},
		{"a exits", `within= is missing`},
		{"p fence within=1s", `p fence: want one node, got 0 words`},
		{"p fence a p within=1s", `p fence: want one node, got 2 words`},
		{"p fence q within=1s", `p fence: no node "q" is started by this case`},
		{"p fence p within=1s", `p fence: no node "p" is started by this case`},
		{"p fence a", `p fence: within= is missing`},
		{"p fence a within=0s", `p fence: within=0s: not a positive duration`},
		{"p fence a within=1s link=x link=", `p fence: link= is given twice`},
	} {
		err := Check(parseCase(t, actors+tc.step+"\n----\nok\n"))
		if err == nil || !strings.Contains(err.Error(), tc.want) || !strings.HasPrefix(err.Error(), "test/case.case:27: ") {
			t.Errorf("%q: error is %v, want %q with file and line", tc.step, err, tc.want)
		}
	}
	c := parseCase(t, threeNodes)
	c.Header.Omit = "ext=shardid flags=lots"
	if err := Check(c); err == nil || !strings.Contains(err.Error(), `omit: flags=: "lots" is neither a number`) {
		t.Errorf("omit: %v", err)
	}
	for _, step := range []string{"a SET foo bar", "cut a b c how=reset", "heal a b c", "p fence a within=1s link=two"} {
		if err := Check(parseCase(t, actors+step+"\n----\nok\n")); err != nil {
			t.Errorf("a valid step: %v", err)
		}
	}
}
