//go:build slow

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Started as a node, the program does not initialize the libraries of the harness that are slow to start.
func TestNodeStartsBeforeTheHarness(t *testing.T) {
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(exe, "--version")
	cmd.Env = append(os.Environ(), "SLOTDIFF_AS_NODE=1", "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "build=slotnode") || !strings.Contains(string(out), "node/command/table @") {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, slow := range []string{"testcontainers-go/internal/core", "harness/report"} {
		if strings.Contains(string(out), slow) {
			t.Errorf("a node initializes %s", slow)
		}
	}
}
