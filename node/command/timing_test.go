package command

import (
	"bytes"
	"testing"

	"github.com/slotdiff/slotdiff/node/cluster"
)

// slowGauges is a clock on which every command takes a second.
type slowGauges struct {
	noGauges
	micros int64
}

func (g *slowGauges) Micros() int64 { g.micros += 1e6; return g.micros }

// Within one event loop iteration, time advances for keys but not for the cluster core.
func TestTimePassesInATurn(t *testing.T) {
	r := newRig(t)
	r.e.env.Gauges = envGauges{&slowGauges{}}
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
