package state

import (
	"testing"

	"github.com/slotdiff/slotdiff/wire/resp"
)

// newReplica answers as a replica whose master has a pong time.
type newReplica struct{ pongTime string }

func (r newReplica) Pipeline(cmds ...[]string) (replies []resp.Value, _ error) {
	answers := map[string]string{
		"MYSHARDID": "first",
		"NODES":     "a :1@2 myself,slave p 0 0 1 connected\np :3@4 master - 0 " + r.pongTime + " 1 connected 0-16383\n",
	}
	for _, cmd := range cmds {
		replies = append(replies, resp.Value{Kind: resp.Bulk, Str: []byte(answers[cmd[1]])})
	}
	return replies, nil
}

func TestFirstShardIDIsUnknownOnlyWhileAPongIsOnItsWay(t *testing.T) {
	for _, tc := range []struct {
		pongTime string
		pongs    bool
		want     string
	}{{"0", true, ""}, {"0", false, "first"}, {"1798348847775", true, "first"}} {
		if got := ReadOrigin(newReplica{tc.pongTime}, func(id string) bool { return id == "p" && tc.pongs }).shard; got != tc.want {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}

// A replica may have sent packets before it was first asked, so its counters count from zero. Those of a master, which may have been reused,
// count from that first reading.
func TestCountersOfAReplicaCountFromZero(t *testing.T) {
	for role, want := range map[string]string{"slave": "6", "master": "0"} {
		info := Info{"role": role, "sent": "6"}
		v := reading{Origin: Origin{info: info}, Info: info}
		if got := v.counted("sent"); got != want {
			t.Errorf("started as %s: %s, want %s", role, got, want)
		}
	}
}
