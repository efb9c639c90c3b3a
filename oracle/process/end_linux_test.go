//go:build !portable && slow

package process_test

import (
	"fmt"
	"testing"
)

func TestNodesEndWithAKilledTool(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	cmd, pids := startTool(t)
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	cmd.Wait()
	for _, pid := range pids {
		await(t, fmt.Sprintf("node %d ends with the tool", pid), func() bool { return ended(pid) })
	}
}
