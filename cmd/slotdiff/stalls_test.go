//go:build linux && slow

package main

import (
	"path/filepath"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
)

func TestClusterKeepsAHangThatCameOnce(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	dir, run := withRedis(t)
	writeFaulty(t, dir, "ONLY_VIRTUAL=1 TRIGGER=FAILOVER FAULT=loop "+shellquote.Join("ONCE="+filepath.Join(dir, "struck")))
	setuptest.Write(t, filepath.Join(dir, "a.schedule"), "cluster engine=virtual seed=1 nodes=6 masters=3 timeout=1000\n+0 failover host=n3\n")
	run("fuzz cluster --oracle none --target cmd:./faulty --replay a.schedule --execs 1", 1, "n3 does not end its turn")
}

func TestClusterBlamesATargetThatAloneStallsInTheProbe(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	for _, fault := range []string{"loop", "hang"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			dir, run := withRedis(t)
			writeFaulty(t, dir, "ONLY_VIRTUAL=1 TRIGGER=MEET FAULT="+fault)
			run("fuzz cluster --new --oracle cmd:./redis --target cmd:./faulty --faults none --replicas 0 --execs 1", 2, "UNCLEAR the target cannot take turns")
		})
	}
}

// A loop is a bug. Any other stall may be the library's, so it passes, but its trace is kept too.
func TestNightKeepsTheTraceOfAStall(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	for fault, want := range map[string]struct {
		exit         int
		text, folder string
	}{
		"loop": {1, "1 new, 0 fixed, 0 open", "bugs"},
		"hang": {0, "stalls in virtual time", "results"},
	} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			dir, run := withRedis(t)
			writeFaulty(t, dir, "ONLY_VIRTUAL=1 TRIGGER=STRLEN FAULT="+fault)
			setuptest.Write(t, filepath.Join(dir, "a.trace"), "swarm 1\nnodes master\nclock virtual seed 1\nmaster/c do PING\nmaster/c do PING\nmaster/c do STRLEN {b}k\n")
			run("fuzz swarm --oracle none --target cmd:./faulty --bugs bugs --replay a.trace --execs 1 --max-reduce-time 1ms --out results", want.exit, want.text)
			if setuptest.FilesWith(t, filepath.Join(dir, want.folder), "do STRLEN") == nil {
				t.Errorf("no file in %s has the trace", want.folder)
			}
		})
	}
}
