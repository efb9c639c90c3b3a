package campaign

import "testing"

func TestCoverageOfTwoFuzzersInOneClass(t *testing.T) {
	of := func(engine string, missing ...string) *part {
		return &part{Summary: &Summary{Engine: engine, Coverage: []Coverage{{Class: "packet", Total: 2, Missing: missing}}}}
	}
	parts := []*part{of("bus", "packet:PING:drop", "packet:PONG:drop"), of("cases", "packet:PING")}
	if got := joinCoverage(parts, map[string]uint64{"packet:PONG": 1})[0]; got.Total != 4 || len(got.Missing) != 3 {
		t.Errorf("want 1 of 4, got %+v", got)
	}
}
