//go:build linux && slow

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// Without a reference, a crash in a storm is reduced, rated in real time and filed. Its folder replays at the first run.
func TestFindingOfAClusterInVirtualTime(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	writeFaulty(t, dir, "TRIGGER=TAKEOVER FAULT=assert")
	run("fuzz cluster --oracle none --target cmd:./faulty --faults failover --replicas 1 --execs 6 --parallel 1 --fail-fast --max-reduce-time 20m --bugs bugs", 1,
		"1 new, 0 fixed")
	files, _ := filepath.Glob(filepath.Join(dir, "bugs", "*", "repro.schedule"))
	if len(files) != 1 {
		t.Fatalf("want one schedule, got %q", files)
	}
	text, err := os.ReadFile(files[0])
	if got := string(text); err != nil || !strings.Contains(got, "engine=virtual") || strings.Count(got, "\n+") != 1 || !strings.Contains(got, " takeover ") {
		t.Errorf("want one takeover in virtual time, got %v:\n%s", err, got)
	}
	if page := setuptest.FilesWith(t, filepath.Dir(files[0]), "3 of 3 runs"); len(page) < 2 {
		t.Errorf("want the rate in real time in the schedule and on the page, got it in %q", page)
	}
	run("replay "+filepath.Dir(files[0])+" --target cmd:./faulty --times 1", 1, "pubsub.c")
}

func TestClusterSaysWhyTimeIsReal(t *testing.T) {
	t.Parallel()
	_, run := withRedis(t)
	const campaign = "fuzz cluster --oracle none --faults none --replicas 0 --execs 1 -v "
	run(campaign+"--target cmd:./unloaded", 0, "virtual time, because the target cannot take turns")
	run(campaign+"--target cmd:./unloaded --clock virtual", 3, "--clock virtual: the target cannot take turns")
}
