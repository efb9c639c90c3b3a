//go:build slow

package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// The kernel may kill a campaign at any moment, and the job then uploads its directory as it is.
func TestKilledCampaignLeavesNoWithheldCrash(t *testing.T) {
	t.Parallel()
	target := buildMock(t)(faulty.Server{Crashes: "packet UPDATE"})
	w := publicWorkspace(t)
	temp := t.TempDir()
	args := []string{"fuzz", "garbage", "--generated-only", "--max-reduce-time", "1ms", "--target", target}
	cmd := exec.CommandContext(t.Context(), "slotdiff", append(args, "--max-time", "10m", "--out", "upload")...)
	cmd.Dir = w.dir
	cmd.Env = append(w.env, "TMPDIR="+temp)
	var out bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()

	isFiled := func() bool {
		private, _ := filepath.Glob(temp + "/*/*/*/findings/*/finding.json")
		public, _ := filepath.Glob(w.dir + "/upload/*/findings/*/finding.json")
		return len(private)+len(public) > 0
	}
	for poll := time.Tick(20 * time.Millisecond); !isFiled(); {
		select {
		case err := <-ended:
			t.Fatalf("the campaign has ended without a finding: %v\n%s", err, &out)
		case <-poll:
		}
	}
	killWorker(t, cmd.Process.Pid)
	<-ended

	if files := setuptest.FilesWith(t, filepath.Join(w.dir, "upload"), marker); files != nil {
		t.Errorf("the crash is in %s", files)
	}
	code, text := w.tool(t, append(args, "--execs", "1", "--resume", "upload/latest")...)
	if code != 3 || !strings.Contains(text, "start a new campaign") {
		t.Errorf("resuming it, although its finding is lost: exit code %d\n%s", code, text)
	}
}

// killWorker kills the process that does the work of a command, which is the child of the one that was started.
func killWorker(t *testing.T, pid int) {
	t.Helper()
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for word := range strings.FieldsSeq(string(text)) {
			child, _ := strconv.Atoi(word)
			if err := syscall.Kill(child, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			return
		}
	}
	t.Fatalf("process %d has no child", pid)
}
