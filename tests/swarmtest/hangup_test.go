//go:build slow

package swarmtest

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// A step that closes other connections is no cause for this one.
func TestHangUpWithoutACause(t *testing.T) {
	t.Parallel()
	p := poolWith(t, instead("STRLEN", []string{"QUIT"}))
	for name, text := range map[string]string{
		"in a pipeline":         lone + "master/c queue STRLEN {b}k\n" + write,
		"after the last reply":  lone + read,
		"another client quits":  lone + "master/d do QUIT\n" + read,
		"replicas are cut off":  lone + "master/d do CLIENT KILL TYPE replica\n" + read,
		"another node is ended": pair + read + "replica/d do CLIENT KILL TYPE normal\nreplica kill\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			res, err := p.Run(t.Context(), parse(t, text), drive.Options{})
			if v := res.Violations; err != nil || len(v) != 1 || !strings.Contains(v[0].Cause, "without a cause") {
				t.Error(v, err)
			}
		})
	}
}

func TestHangUpWithACause(t *testing.T) {
	t.Parallel()
	p := poolWith(t, fault{})
	const large, get = "master/c do SET {b}k @bytes:8000000\n", "master/c queue GET {b}k\n"
	for name, text := range map[string]string{
		"QUIT":              lone + "master/c do QUIT\n",
		"CLIENT KILL":       lone + read + "master/d do CLIENT KILL ID @client:c\n",
		"deleted user":      lone + "master/c do ACL SETUSER u1 on nopass +@all\nmaster/c do AUTH u1 a\nmaster/c do ACL DELUSER u1\n",
		"kill":              lone + read + "master kill\n",
		"SHUTDOWN":          lone + read + "master/d do SHUTDOWN NOSAVE\n",
		"the trace's limit": lone + "all/c do CONFIG SET client-query-buffer-limit 1048576\n" + large,
		"the swarm's limit": lone + large + "master/c queue MULTI\n" + strings.Repeat(get, 10) + "master/c do EXEC\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			res, err := p.Run(t.Context(), parse(t, text), drive.Options{})
			if err != nil || res.Violations != nil || res.Facts[outcome.NotPromised] == 0 {
				t.Error(res.Violations, res.Facts, err)
			}
		})
	}
}

// withoutLog is a node that logs nothing in Redis's words.
type withoutLog struct{ oracle.Node }

func (withoutLog) Log() string { return "" }

// INFO does not say which client has passed the limit, so each one that it counts excuses any one connection, and no more.
func TestCountedOverflowExcusesOneConnection(t *testing.T) {
	t.Parallel()
	s := serverWith(t, instead("STRLEN", []string{"QUIT"}))
	s.Driver = fuzztest.Wrapping(s.Driver, func(inner oracle.Node) oracle.Node { return withoutLog{inner} })
	p := poolOf(t, s, nil)
	overflow := lone + "master/d do SET {b}k @bytes:8000000\nmaster/d queue MULTI\n" + strings.Repeat("master/d queue GET {b}k\n", 10) + "master/d do EXEC\n"
	for want, text := range []string{overflow, overflow + read} { // the first must leave no excuse to the second
		res, err := p.Run(t.Context(), parse(t, text), drive.Options{})
		if v := res.Violations; err != nil || len(v) != want || want > 0 && !strings.Contains(v[0].Cause, "without a cause") {
			t.Errorf("want %d violations: %v, %v", want, v, err)
		}
	}
}
