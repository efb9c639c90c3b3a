package servers

import (
	"testing"

	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

func TestCommitIsTheOneThatTheServerReports(t *testing.T) {
	for reported, want := range map[string]string{"0a1b2c3d": "0a1b2c3d", "00000000": ""} {
		d := faketest.New(map[string]string{"INFO SERVER": "$25\r\nredis_git_sha1:" + reported + "\r\n\r\n"})
		if got := (Flags{Target: gate.DefaultTarget}).TargetCommit(t.Context(), d); got != want {
			t.Errorf("%s: got %q", reported, got)
		}
	}
}
