//go:build slow

package main

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// In a checkout, --coverage builds the bundled node with counters. Its nodes share processes, which never exit.
func TestCoverageOfTheBundledNode(t *testing.T) {
	longtest.Skip(t)
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	dir := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "slotdiff", "run", "cluster/keyslot", "--oracle", "recorded", "--coverage", "--out", dir)
	cmd.Dir = checkoutDir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	lcov := setuptest.Read(t, filepath.Join(dir, "latest", evidence.LcovFile))
	for _, record := range []string{`FNDA:1,Of\n`, `(?i)FNDA:0,\S*geo`, `SF:node/cluster/`} {
		if !regexp.MustCompile(record).Match(lcov) {
			t.Errorf("%s has no %s", evidence.LcovFile, record)
		}
	}
}
