package plan

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/tests/casetest"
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

func TestTimedCounters(t *testing.T) {
	t.Parallel()
	const sent, received = "publish_sent publishshard_sent", "publish_received publishshard_received"
	for steps, want := range map[string]string{
		"a PUBLISH c m":                    "",
		"kill b":                           "",
		"a PUBLISH c m; kill b":            "",
		"pause b; a PUBLISH c m":           "",
		"cut a b; a PUBLISH c m":           "",
		"kill b; a SPUBLISH c m":           sent,
		"b exits within=1s; a PUBLISH c m": sent,
		"cut a b how=reset; a PUBLISH c m": sent,

		"a CONFIG SET cluster-link-sendbuf-limit 1mb":                                     "",
		"a CONFIG SET cluster-link-sendbuf-limit 0; a PUBLISH c m":                        "",
		`node c cluster-link-sendbuf-limit=1mb; c EVAL "redis.call('publish', 'c', 1)" 0`: received,
	} {
		c := parseCase(t, strings.ReplaceAll("node a; node b; "+steps+"; ", "; ", "\n----\nok\n\n"))
		if got := strings.Join(TraitsOf(c).TimedCounters(), " "); got != want {
			t.Errorf("%s: timing decides %q, want %q", steps, got, want)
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
