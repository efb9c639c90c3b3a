package bus

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// Known bugs and the cases in fixtures/findings correspond one to one.
func TestEveryQuirkHasItsCase(t *testing.T) {
	list := fuzztest.Quirks(t)
	known := map[string]bool{}
	for _, q := range list.All() {
		file := strings.ReplaceAll(q.Name, "-", "_") + scenario.Ext
		known[file] = true
		c, err := scenario.LoadFile(filepath.Join("../../fixtures/findings", file))
		if err != nil {
			t.Errorf("%s: %v", q.Name, err)
			continue
		}
		if err := verb.Check(c); err != nil {
			t.Errorf("%s: %v", q.Name, err)
		}
	}
	entries, err := os.ReadDir("../../fixtures/findings")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if !known[e.Name()] {
			t.Errorf("fixtures/findings/%s has no row in fixtures/bugs.yaml", e.Name())
		}
	}
}

// A finding in which Redis cannot start from its own nodes.conf reproduces every time, although it says that it was recorded from Redis.
func TestRestartFindingsReproduce(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	cfg := runner.Config{
		Oracle: oracletest.Redis(t), Target: oracletest.Bundled(t), Seed: 1, Mode: verdict.Strict, Proven: new(runner.Proven),
		TrustRecording: true,
	}
	for _, name := range []string{"shard_id_short", "shard_id_short", "hostname_blank"} {
		c, err := scenario.LoadFile(filepath.Join("../../fixtures/findings", name+scenario.Ext))
		if err != nil {
			t.Fatal(err)
		}
		c.Loose = true
		if res := runner.Run(t.Context(), c, cfg); res.Verdict != verdict.OracleFault {
			t.Errorf("%s: %s %s, want a fault of the reference", name, res.Verdict, res.Cause)
		}
	}
}
