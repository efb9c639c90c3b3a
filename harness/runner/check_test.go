package runner

import (
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	for steps, want := range map[string]string{
		"node a hello\n----\nok\n":                                         `node: "hello" is not directive=value`,
		"node a\n----\nok\n\na PING\nPING\n----\n+PONG\n":                  `a: takes no input lines, but found "PING"`,
		"node a\n----\nok\n\na CLUSTER INFO |\n----\nok\n":                 `a: a field is missing after |`,
		"node a\n----\nok\n\na GET $a.idd\n----\nok\n":                     `a: $a.idd: unknown field "idd"; want id, addr, port`,
		"node a\n----\nok\n\na/x recv\n----\nok\n":                         `a/x recv: within= is missing, e.g. within=2s`,
		"node a\n----\nok\n\nwait a within=1s\n----\nok\n":                 `wait: want one input line with the query, got 0`,
		"node a\n----\nok\n\nwait a for=1s\nPING\n----\nok\n":              `wait: unexpected word "for=1s"`,
		"node a\n----\nok\n\nhold a\nPING\n----\nok\n":                     `hold: for= is missing`,
		"node a\n----\nok\n\nhold a for=-1s\nPING\n----\nok\n":             `hold: for=-1s: not a positive duration`,
		"node a\n----\nok\n\nwait a within=1s\nsnapshot moon\n----\nok\n":  `unknown view "moon"`,
		"node a\n----\nok\n\nsnapshot a\n----\nok\n":                       `snapshot: want a node and one view of`,
		"puppet p colour=blue\n----\nok\n":                                 `puppet: word "colour=blue": unknown key`,
		"puppet p\n----\nok\n\np set slots=5-99999\n----\nok\n":            `p set: word "slots=5-99999"`,
		"puppet p\n----\nok\n\np send NOSUCH\n----\nok\n":                  `p send: bus: packet type: "NOSUCH" is neither`,
		"puppet p\n----\nok\n\np send PING wobble=3\n----\nok\n":           `a PING packet has no field "wobble"`,
		"puppet p\n----\nok\n\np send PING times=0\n----\nok\n":            `p send: times=0: not a positive integer`,
		"puppet p\n----\nok\n\np send PING\next nope x\n----\nok\n":        `ext: "nope" is neither`,
		"puppet p\n----\nok\n\np recv PONG within=abc\n----\nok\n":         `p recv: within=abc: not a positive duration`,
		"puppet p\n----\nok\n\np recv PONG within=1s show=all\n----\nok\n": `p recv: show=all: want header, extensions or sections`,
		"puppet p\n----\nok\n\np recv NOSUCH within=1s\n----\nok\n":        `p recv: "NOSUCH" is neither a number nor`,
		"puppet p\n----\nok\n\np reply PING within=1s\n----\nok\n":         `p reply: want the type to wait for and`,
		"puppet p\n----\nok\n\np shout\n----\n":                            `unknown verb "shout"`,
		"node a\n----\nok\n\nsnapshot a moon\n----\n":                      `unknown view "moon"`,
		"node a\n----\nok\n\n[telepathy] a PING\n----\n+PONG\n":            `capability "telepathy"`,
		"node a\n----\nok\n\nadvance 1s\n----\n":                           "cannot be used with real nodes",
		"puppet p\n----\nok\n\np send PING cut=x\n----\n":                  `case.case:15: p send: cut=x: "x" is not an offset`,
		"node a\n----\nok\n\nnode b\n----\nok\n\ndelay a b\n----\n":        `case.case:19: delay: by= is missing, e.g. by=500ms`,
		"node a\n----\nok\n\nnode b\n----\nok\n\nkill b now\n----\n":       `case.case:19: kill: want one node, got 2 words`,
		"puppet p\n----\nok\n\nkill p\n----\n":                             `kill: no node "p" is started by this case`,
		"node a\n----\nok\n\nagree a/x within=1s\nPING\n----\n":            `agree: no node "a/x" is started by this case`,
		"node a\n----\nok\n\na send PING\n'\n----\nok\n":                   `a send: input line 1: `,
		"puppet p\n----\nok\n\np dial q\n----\nok\n":                       `p dial: no actor "q" is started by this case`,
	} {
		err := Check(parseCase(t, steps))
		if err == nil || !strings.Contains(err.Error(), want) || !strings.HasPrefix(err.Error(), "test/case.case:") {
			t.Errorf("%q: error is %v, want %q with file and line", steps, err, want)
		}
	}
	c := parseCase(t, setGet)
	c.Header.Omit = "ext=shardid flags=lots"
	if err := Check(c); err == nil || !strings.Contains(err.Error(), `omit: flags=: "lots" is neither a number`) {
		t.Errorf("omit: %v", err)
	}
	if err := Check(parseCase(t, setGet)); err != nil {
		t.Errorf("a sound case: %v", err)
	}
}
