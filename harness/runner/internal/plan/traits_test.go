package plan

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner/internal/verb"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
)

func TestMaxSpeed(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		steps       string
		limit, want int
	}{
		{"node a\n----\nok\n", 8, 8},
		{"node a\n----\nok\n", 0, 1},
		{"node a cluster-node-timeout=15000\n----\nok\n\nnode b cluster-node-timeout=900\n----\nok\n", 8, 3},
		{"node a cluster-node-timeout=200\n----\nok\n", 8, 1},
		{"node a\n----\nok\n\na CONFIG SET cluster-node-timeout 1300\n----\n+OK\n", 8, 5},
		{"node a\n----\nok\n\npause a\n----\nok\n", 8, 1},
	} {
		c := parseCase(t, tc.steps)
		if got := TraitsOf(c).MaxSpeed(tc.limit); got != tc.want {
			t.Errorf("limit %d: pace %d, want %d of\n%s", tc.limit, got, tc.want, tc.steps)
		}
	}
}

func TestHostWithOneAddress(t *testing.T) {
	onlyOne := func(ip netip.Addr) bool { return ip.String() == "127.0.0.1" }
	for text, want := range map[string]string{
		"node a \"bind=127.0.0.1 127.0.0.2\"\n----\nok\n":  "the address 127.0.0.2",
		"needs: ipv6\n\nnode a\n----\nok\n":                "the address ::1",
		"node a \"bind=127.0.0.1 -::1\"\n----\nok\n":       "",
		"node a bind=127.0.0.9\n----\nrefused to start\n":  "",
		"needs: loopback-range kill\n\nnode a\n----\nok\n": "the address 127.0.0.2",
	} {
		c := casetest.Parse(t, "x.case", text)
		if got, _, _ := strings.Cut(missingAddress(verb.Parse(c), onlyOne), ","); got != want {
			t.Errorf("%q needs %q, want %q", text, got, want)
		}
	}
}
