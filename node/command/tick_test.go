package command

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// Active expiration is bounded by time, not by key count; otherwise a busy cache could grow without limit.
func TestExpiryKeepsUp(t *testing.T) {
	const each = 2500
	r := newRig(t)
	for i := range each {
		r.eval("SET", fmt.Sprint("{b}", i), "v", "PX", "10")
		r.eval("HSETEX", "b", "PX", "10", "FIELDS", "1", fmt.Sprint(i), "v")
	}
	r.advance(100)
	if s := r.e.stats; r.e.DB.Len() != 0 || s.ExpiredActive != each || s.ExpiredFieldsActive != each {
		t.Errorf("after one tick: %d keys left, %d keys and %d fields counted", r.e.DB.Len(), s.ExpiredActive, s.ExpiredFieldsActive)
	}
}

// The timeout directive spares clients that only listen (timeout.c:clientsCronHandleTimeout).
func TestIdleTimeout(t *testing.T) {
	r := newRig(t, "timeout 1")
	master := r.e.ConnectMaster("127.0.0.1:7001", "127.0.0.1:40000")
	closes := map[string]bool{"PING": true, "MONITOR": false, "SYNC": false}
	for command := range closes {
		r.e.Execute(r.client(command), [][]byte{[]byte(command)})
	}
	r.advance(3000)
	for command, want := range closes {
		if got := r.client(command).Closing(); got != want {
			t.Errorf("idle after %s: closed %v, want %v", command, got, want)
		}
	}
	if master.Closing() {
		t.Error("the link to the master was closed")
	}
}

// Within one event loop iteration, time advances for keys but not for the cluster core.
func TestTimePassesInATurn(t *testing.T) {
	r := newRig(t)
	r.e.env.Gauges = envGauges{&testGauges{step: 1e6}} // every command takes a second
	r.e.SetNow(r.now * 1000)
	for _, line := range []string{"SET b 1 PX 1500", "PING", "PING", "EXISTS b", "CLUSTER BUMPEPOCH"} {
		r.take("a")
		r.e.Execute(r.client("a"), bytes.Fields([]byte(line)))
		if got := r.take("a"); line == "EXISTS b" && got != ":0\r\n" {
			t.Errorf("after three seconds EXISTS answers %q", got)
		}
	}
	if err := r.e.Cluster.Step(r.now, cluster.Tick{}); err != nil {
		t.Errorf("the core in the same turn: %v", err)
	}
}
