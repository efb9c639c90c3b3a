package verb

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/relay"
)

func TestRelayedNodes(t *testing.T) {
	got := Relayed(Read(parseCase(t, threeNodes+"a PING\n----\n+PONG\n\ndelay a b by=5ms\n----\nok\n")))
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
	_ = p.Each(func(from, to string) error { dirs = append(dirs, from+to); return nil })
	if got := strings.Join(dirs, " "); got != "ab ba ac ca" {
		t.Errorf("both ways of a from b and c are %q", got)
	}
}
