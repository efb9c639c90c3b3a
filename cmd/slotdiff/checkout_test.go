//go:build slow

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// An installed slotdiff has a node of its own. In a checkout whose code does not compile, it must not test its built-in node instead.
func TestCheckoutThatDoesNotCompile(t *testing.T) {
	t.Parallel()
	w, installed := plainWorkspace(t, "GOWORK=off"), t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	setuptest.WriteProgram(t, filepath.Join(installed, "slotdiff"), setuptest.Read(t, self))
	setuptest.Write(t, filepath.Join(w.dir, "go.mod"), "module github.com/slotdiff/slotdiff\n")
	for _, program := range []string{"slotnode", "slotdiff"} {
		setuptest.Write(t, filepath.Join(w.dir, "cmd", program, "typo.go"), "package main\n\nvar unused int = \"typo\"\n\nfunc main() {}\n")
	}
	for _, command := range []string{"run cluster/keyslot --oracle recorded", "doctor", "fuzz schedule --execs 1", "fuzz leaks --execs 1"} {
		code, out := w.run(t, "sh", "cd cmd && "+filepath.Join(installed, "slotdiff")+" "+command)
		if code != 3 || !strings.Contains(out, "typo.go:3") {
			t.Errorf("%s: exit code %d\n%s", command, code, out)
		}
	}
}
