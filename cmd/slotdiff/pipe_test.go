//go:build slow

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// stderrWith runs slotdiff with a file as its standard output, and returns its standard error.
func stderrWith(t *testing.T, stdout *os.File, args string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "slotdiff", strings.Fields(args)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = t.TempDir(), stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return stderr.String()
}

func TestClosedPipeEndsACommandQuietly(t *testing.T) {
	t.Parallel()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	reader.Close()
	for _, args := range []string{"list", "list --format json", "--help", "run --help", "coverage", "run redirect/moved_after_claim --oracle recorded"} {
		if got := stderrWith(t, writer, args); got != "" {
			t.Errorf("slotdiff %s prints %q, want nothing", args, got)
		}
	}
}

func TestFullDiskIsReported(t *testing.T) {
	t.Parallel()
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	defer full.Close()
	for _, args := range []string{"list", "--help"} {
		if got := stderrWith(t, full, args); !strings.Contains(got, "no space left on device") {
			t.Errorf("slotdiff %s prints %q, want the error of the write", args, got)
		}
	}
}
