package replay

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestFindingOfACombinedCampaignIsOneChoice(t *testing.T) {
	root := t.TempDir()
	for _, campaign := range []string{"one", "one/engines/bus/run", "two"} {
		dir := filepath.Join(root, campaign, "findings", "crash")
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		text := fmt.Appendf(nil, `{"path": "%s/repro.case", "replay_cmd": "slotdiff replay %[1]s/repro.case"}`, dir)
		if err := os.WriteFile(filepath.Join(dir, findingFile), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := Find(filepath.Join(root, "one"), "crash"); err != nil || r.Name != "crash" {
		t.Errorf("%+v, %v", r, err)
	}
	if r, err := Find(root, "crash"); err == nil {
		t.Errorf("of two campaigns, it chose %+v", r)
	}
}
