//go:build slow

package swarmtest

import (
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// On DEBUG RELOAD, Valkey drops a hash whose fields have all expired, and notifies no replica.
func TestReloadBlamesNobodyInALaterCheck(t *testing.T) {
	t.Parallel()
	const trace = "nodes master replica other spare\nclock virtual seed 1\nmaster/op do DEBUG SET-ACTIVE-EXPIRE 0\n" +
		"master/c do HSET {b}h a 1\nmaster/c do HPEXPIRE {b}h 10 FIELDS 1 a\nsleep 50\ncheck reload\ncheck handover\n"
	res, err := virtualPool(t, oracletest.Server(t, "valkey", "9.1")).Run(t.Context(), parse(t, trace), drive.Options{})
	if err != nil || res.Violations != nil || !res.Complete {
		t.Error(res.Violations, err)
	}
}
