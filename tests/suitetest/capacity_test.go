package suitetest

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// limitedDriver has so many nodes.
type limitedDriver struct {
	*faketest.Driver
	limit int
}

func (d *limitedDriver) Limit() int { return d.limit }

// A mixed case takes nodes of the oracle on both sides, and a control has one driver for them.
func TestNodesOfALimitedDriver(t *testing.T) {
	c := parseCase(t, "node a make=oracle\n----\nok\n\nnode b\n----\nok\n\nagree within=5s\nGET foo\n----\n$-1\n")
	redis, ours := &limitedDriver{Driver: faketest.New(nil)}, &limitedDriver{Driver: faketest.New(nil)}
	both, control := suite.Drivers{Oracle: redis, Target: ours}, suite.Drivers{Oracle: redis, Target: redis}
	for _, tc := range []struct {
		drivers     suite.Drivers
		redis, ours int
		want        string
	}{
		{both, 2, 1, "3 nodes at once"},
		{both, 3, 0, "1 nodes at once"},
		{both, 3, 1, ""},
		{control, 3, 0, "4 nodes at once"},
		{control, 4, 0, ""},
	} {
		redis.limit, ours.limit = tc.redis, tc.ours
		if got := tc.drivers.TooMany(c); !strings.HasPrefix(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("of %d and %d nodes: %q, want %q", tc.redis, tc.ours, got, tc.want)
		}
	}
}
