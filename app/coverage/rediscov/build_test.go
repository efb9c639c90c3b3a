package rediscov

import (
	"path/filepath"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestInstallReplacesOnlyAMeasurement(t *testing.T) {
	build := t.TempDir()
	for _, name := range append(withExtension(".gcno"), serverName) {
		setuptest.Write(t, filepath.Join(build, name), "built")
	}
	own := Dir(t.TempDir())
	for range 2 {
		if err := own.Install(build); err != nil {
			t.Fatal(err)
		}
	}
	users := Dir(t.TempDir())
	setuptest.Write(t, users.Server(), "mine")
	if err := users.Install(build); err == nil || string(setuptest.Read(t, users.Server())) != "mine" {
		t.Errorf("the user's server is replaced: %v", err)
	}
}
