package replay_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// A replay recognizes a finding that its campaign had no time to confirm.
func TestUnconfirmedFindingIsRecognized(t *testing.T) {
	dir := t.TempDir()
	text := `{"kind": "divergence", "cause": "divergence unconfirmed GET: nil, not bulk"}`
	if err := os.WriteFile(filepath.Join(dir, "finding.json"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	f := replay.FindingOf(filepath.Join(dir, "repro.case"))
	if f == nil || !f.ShownBy(&verdict.Result{Causes: []verdict.Cause{{Key: "divergence GET: nil, not bulk"}}}) {
		t.Errorf("%+v", f)
	}
}
