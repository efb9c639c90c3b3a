//go:build slow

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// The episode of a fuzzer may also meet a true bug that both Redis servers have, so these tests go by the entries, and not by the exit code.
var (
	blamesTheTarget = regexp.MustCompile(`(?m)^(CHANGED|UNCLEAR)`)
	hasCompared     = regexp.MustCompile(`(?m)^tested:.* (same|passed|checked)`)
)

const oneEpisode = " --seed 1 --execs 1 --parallel 1 --fail-fast --max-reduce-time 1ms"

// The target is Redis behind a wrapper that forks. One of its requests is delayed for longer than any limit on a reply; see testdata/delay.c.
func TestOnlyAServersOwnDelayIsBlamed(t *testing.T) {
	t.Parallel()
	const (
		run      = "run echo.case --retries 0 --oracle cmd:./redis"
		bus      = "fuzz bus --generated-only --oracle cmd:./redis" + oneEpisode
		commands = "fuzz commands --only get --oracle cmd:./redis" + oneEpisode
		swarm    = "fuzz swarm --clock real --replay echo.trace --oracle none" + oneEpisode
		garbage  = "fuzz garbage" + oneEpisode
	)
	for name, row := range map[string]struct {
		command, delay string
		blamed         bool
	}{
		"run/disk":          {run, "disk", false},
		"run/starved":       {run, "starve", false},
		"run/sleeps":        {run, "sleep", true},
		"run/stopped":       {run, "stop", true},
		"bus/starved":       {bus, "starve", false},
		"bus/sleeps":        {bus, "sleep", true},
		"bus/slowdown":      {bus + " --slowdown 2", "sleep", false},
		"commands/disk":     {commands, "disk", false},
		"commands/slowdown": {commands + " --slowdown 3", "sleep", false},
		"swarm/disk":        {swarm, "disk", false},
		"garbage/disk":      {garbage, "disk", false},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "run/disk" {
				longtest.Rotate(t)
			}
			t.Parallel()
			out := runDelayed(t, row.command, "DELAY_READ=12 DELAY_SECONDS=14 DELAY="+row.delay)
			if blamesTheTarget.MatchString(out) != row.blamed || !row.blamed && !hasCompared.MatchString(out) {
				t.Errorf("want the target to be blamed: %t\n%s", row.blamed, out)
			}
		})
	}
}

// One node gets no processor for six times its node timeout, so its peers flag it although the schedule has no fault.
func TestNodeThatIsHeldUpMayBeFlagged(t *testing.T) {
	t.Parallel()
	out := runDelayed(t, "fuzz cluster --clock real --replay calm.schedule --oracle none"+oneEpisode, "DELAY_READ=150 DELAY_SECONDS=3 DELAY=disk")
	if blamesTheTarget.MatchString(out) || !strings.Contains(out, "result: passed") {
		t.Error(out)
	}
}

// runDelayed runs a command on a target with the delay that some variables describe, and returns the output.
func runDelayed(t *testing.T, command, variables string) string {
	t.Helper()
	dir, _ := withRedis(t)
	once := filepath.Join(dir, "delayed")
	writePreloaded(t, dir, "delay", variables+" DELAY_ONCE="+once)
	setuptest.WriteProgram(t, filepath.Join(dir, "forks"), fmt.Sprintf("#!/bin/sh\n%s/faulty \"$@\"\nexit $?\n", dir))
	setuptest.Write(t, filepath.Join(dir, "echo.case"), "node a\n----\nok\n"+strings.Repeat("\na ECHO x\n----\n\"x\"\n", 12))
	setuptest.Write(t, filepath.Join(dir, "echo.trace"), "swarm 1\nnodes master\n"+strings.Repeat("master/c1 do ECHO x\n", 12))
	setuptest.Write(t, filepath.Join(dir, "calm.schedule"), "cluster engine=servers seed=1 nodes=3 masters=3 timeout=500 meet=true\n+6000 heal\n")
	cmd := exec.CommandContext(t.Context(), "slotdiff", strings.Fields(command+" --target cmd:./forks")...)
	cmd.Dir = dir
	out, _ := cmd.CombinedOutput() // the callers read the result
	if _, err := os.Stat(once); err != nil {
		t.Fatalf("no request was delayed:\n%s", out)
	}
	return string(out)
}
