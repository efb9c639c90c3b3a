package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// A new command has to say what its exit code 0 proves.
func TestEveryCommandIsInTheGreenList(t *testing.T) {
	list, err := os.ReadFile("testdata/script/green.txtar")
	if err != nil {
		t.Fatal(err)
	}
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
	script, err := os.ReadFile("../../.ci/api")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, ".ci", "api")
	if err := errors.Join(os.Mkdir(filepath.Dir(file), 0o755), os.WriteFile(file, script, 0o644)); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "bash", file)
	cmd.Env = append(os.Environ(), "GIT_DIR="+dir)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "nothing was compared") {
		t.Errorf("%v\n%s", err, out)
	}
}
