package runner

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

const threeNodes = "node a\n----\nok\n\nnode b\n----\nok\n\nnode c\n----\nok\n\n"

func TestRelayedNodes(t *testing.T) {
	got := relayed(Read(parseCase(t, threeNodes+"a PING\n----\n+PONG\n\ndelay a b by=5ms\n----\nok\n")))
	if len(got) != 2 || !got["a"] || !got["b"] {
		t.Errorf("relays are in front of %v, want a and b", got)
	}
}

func TestReadPartition(t *testing.T) {
	for line, want := range map[string]Partition{
		"a b":                        {From: "a", To: []string{"b"}, Both: true, How: relay.Silence},
		"a b c way=out how=reset":    {From: "a", To: []string{"b", "c"}, How: relay.Reset},
		"a b way=both by=1s by=20ms": {From: "a", To: []string{"b"}, Both: true, How: relay.Silence, By: 20 * time.Millisecond},
	} {
		if got := Read(parseCase(t, threeNodes+"cut "+line+"\n----\n"))[3]; !reflect.DeepEqual(got.Op, &want) {
			t.Errorf("%q is read as %+v, %v; want %+v", line, got.Op, got.Err, want)
		}
	}
	var dirs []string
	p := Partition{From: "a", To: []string{"b", "c"}, Both: true}
	_ = p.each(func(from, to string) error { dirs = append(dirs, from+to); return nil })
	if got := strings.Join(dirs, " "); got != "ab ba ac ca" {
		t.Errorf("both ways of a from b and c are %q", got)
	}
}

// This dials a node that has no bus port of its own. Only its relay can accept the link, and only if the case needs one.
func TestNodesBehindRelays(t *testing.T) {
	steps := threeNodes + `puppet p
----
ok

p dial c
----
refused

p dial a
----
ok

p send PING
----
ok

p recv within=5s link=out
----
closed

cut a b how=reset
----
ok

delay b a by=1ms way=out
----
ok

heal a b
----
ok

a CONFIG GET cluster-announce-bus-port
----
+$a.cport

c CONFIG GET cluster-announce-bus-port
----
+
`
	res := runAlone(t, faketest.New(nil), steps)
	if res.Verdict != verdict.Pass {
		t.Errorf("verdict is %s (%s)\n%s", res.Verdict, res.Cause, res.Sides[verdict.Target].Transcript)
	}
}
