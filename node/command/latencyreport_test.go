package command

import (
	"strings"
	"testing"
)

func TestLatencyReport(t *testing.T) {
	r := newRig(t)
	if got := r.eval("LATENCY", "DOCTOR"); !strings.Contains(got, "latency-monitor-threshold") {
		t.Error(got)
	}
	r.eval("CONFIG", "SET", "latency-monitor-threshold", "5", "slowlog-log-slower-than", "-1")
	r.runSlowCommand(20)
	got := r.eval("LATENCY", "DOCTOR")
	for _, want := range []string{"1. command: 1 spikes, 20 ms on average", "CONFIG SET slowlog-log-slower-than 5000"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

// steppingGauges advance by step microseconds at each reading.
type steppingGauges struct {
	noGauges
	now, step int64
}

func (g *steppingGauges) Micros() int64 { g.now += g.step; return g.now }

// runSlowCommand runs a command that is not marked as fast and seems to take ms.
func (r *rig) runSlowCommand(ms int64) {
	before := r.e.env.Gauges
	r.e.env.Gauges = envGauges{&steppingGauges{step: ms * 1000}}
	r.eval("KEYS", "nothing")
	r.e.env.Gauges = before
}
