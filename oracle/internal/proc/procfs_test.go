//go:build linux && !portable && slow

package proc

import (
	"os/exec"
	"testing"
)

// Start returns while the kernel is still loading the program.
func TestEnvironmentOfAProcessThatJustStarted(t *testing.T) {
	for i := range 200 {
		cmd := exec.Command("sleep", "60")
		cmd.Env = []string{"NODE=/a"}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		found := Status{PID: cmd.Process.Pid}.HasEnv("NODE", "/a")
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if !found {
			t.Fatalf("start %d: the variable was not found", i)
		}
	}
}
