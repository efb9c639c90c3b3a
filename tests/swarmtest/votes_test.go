//go:build linux && slow

package swarmtest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
)

func TestSecondVoteIsFound(t *testing.T) {
	t.Parallel()
	library := filepath.Join(t.TempDir(), "twice.so")
	if out, err := exec.CommandContext(t.Context(), "cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", library, "testdata/twice.c", "-ldl").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script := fmt.Sprintf("#!/bin/sh\nexport LD_PRELOAD=\"%s:$LD_PRELOAD\"\nexec %s \"$@\"\n", library, shellquote.Join(oracletest.Binary(t).Argv...))
	faulty, err := process.Open(t.Context(), process.Options{Binary: process.Binary{Argv: []string{setuptest.WriteProgram(t, library+".sh", script)}}})
	if err != nil {
		t.Fatal(err)
	}
	failover := parse(t, "nodes master replica\nclock virtual seed 1\nreplica/c1 do CLUSTER FAILOVER\nsleep 1000\n")
	for d, want := range map[oracle.Driver]int{oracletest.Redis(t): 0, setuptest.CloseAtEnd(t, faulty): 1} {
		res, err := virtualPool(t, d).Run(t.Context(), failover, drive.Options{})
		if err != nil || len(res.Violations) != want || want > 0 && res.Of(record.Votes) == nil {
			t.Errorf("want %d violations of votes; got %v, %v", want, res.Violations, err)
		}
	}
}
