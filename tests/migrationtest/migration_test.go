//go:build slow

package migrationtest

import (
	"testing"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Slots that clients write to go to another node and back, with Redis and slotnode in either role, and no write is lost or done twice.
func TestUnderLoad(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name         string
		source, dest func(testing.TB) oracle.Driver
	}{
		{"OursToOurs", oracletest.Bundled, oracletest.Bundled},
		{"RedisToOurs", oracletest.Redis, oracletest.Bundled},
		{"OursToRedis", oracletest.Bundled, oracletest.Redis},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			a, b := start(t, test.source(t), "source"), start(t, test.dest(t), "dest")
			pair(t, a, b)
			l := startLoad(t, a, 4)
			a.until("CLUSTER COUNTKEYSINSLOT 5", ":4")
			move(t, a, b)
			move(t, b, a)
			move(t, a, b)
			writes := l.end()
			t.Logf("%d writes", writes)
			l.check(t, b)
			if n := a.ask("DBSIZE").Int; n != 0 {
				t.Errorf("%d keys are left at the source", n)
			}
		})
	}
}

// move imports slots 0 to 99 and waits until both ends are done.
func move(t testing.TB, from, to *server) {
	t.Helper()
	id := to.text("CLUSTER", "MIGRATION", "IMPORT", "0", "99")
	for _, s := range []*server{to, from} {
		s.until("CLUSTER MIGRATION STATUS ID "+id, `"completed"`)
		s.until("CLUSTER INFO", "cluster_slot_migration_active_trim_running:0", "cluster_slot_migration_active_tasks:0")
	}
}
