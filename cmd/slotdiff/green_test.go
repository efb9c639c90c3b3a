package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// A new command has to say what its exit code 0 proves.
func TestEveryCommandIsInTheGreenList(t *testing.T) {
	list := setuptest.Read(t, "testdata/script/green.txtar")
	var check func(*cobra.Command)
	check = func(parent *cobra.Command) {
		for _, cmd := range parent.Commands() {
			if name := strings.TrimPrefix(cmd.CommandPath(), "slotdiff "); !cmd.Hidden && !strings.Contains(string(list), "\n# "+name+":") {
				t.Errorf("green.txtar does not say what exit code 0 of %q proves", name)
			}
			check(cmd)
		}
	}
	check(root())
}

// Without the released commits, as in a shallow clone, .ci/api has compared nothing.
func TestAPICheckNeedsTheReleases(t *testing.T) {
	longtest.Slow(t)
	script := setuptest.Read(t, "../../.ci/api")
	dir := t.TempDir()
	file := setuptest.Write(t, filepath.Join(dir, ".ci", "api"), script)
	cmd := exec.CommandContext(t.Context(), "bash", file)
	cmd.Env = append(os.Environ(), "GIT_DIR="+dir)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "nothing was compared") {
		t.Errorf("%v\n%s", err, out)
	}
}
