//go:build linux && slow

package live

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/process"
)

// Two masters swap, and in the last restart all nodes do. Redis does not recover from that.
func TestNodesSwapIPAddresses(t *testing.T) {
	t.Parallel()
	node := serverOf(t, oracletest.Bundled(t), false)
	run := runOn(t, Side{Old: node, New: node}, scheduleOf(t, `cluster engine=servers seed=1 nodes=3 masters=3 timeout=1000 config=appendonly:yes,addresses:swapped-ip
		+0 kill host=n0
		+0 kill host=n1
		+0 start-all`))
	wantTokens(t, run, "event:swapped-addresses", "event:restart-with-data")
	if run.Violations != nil {
		t.Errorf("violations: %v", run.Violations)
	}
}

func TestOnlyNewIPAddressesShowAServerThatComparesOnlyPorts(t *testing.T) {
	t.Parallel()
	sound, faulty := serverOf(t, oracletest.Redis(t), true), redisWithOneHost(t)
	for _, c := range []struct {
		server    *Server
		addresses string
		fails     bool
	}{{sound, plan.NewIPs, false}, {faulty, plan.NewAddresses, false}, {faulty, plan.NewIPs, true}} {
		s := scheduleOf(t, "cluster engine=virtual seed=1 nodes=3 masters=3 timeout=1000 config=appendonly:yes,addresses:"+c.addresses+
			"\n+0 kill host=n0\n+0 start host=n0")
		run, err := Run(t.Context(), s, Side{Old: c.server, New: c.server}, Options{NoRestart: true})
		if err != nil {
			t.Fatal(err)
		}
		wantTokens(t, run, "event:new-address")
		if (run.Of(record.Converges) != nil) != c.fails || run.Complete == c.fails {
			t.Errorf("faulty: %t, addresses: %s; violations: %v", c.server == faulty, c.addresses, run.Violations)
		}
		if c.fails && !strings.Contains(fmt.Sprint(run.Violations), `n0 at "127.1.0.1:6379", not at 127.1.0.4:6379`) {
			t.Errorf("the old address is not named: %v", run.Violations)
		}
	}
}

// redisWithOneHost returns Redis with the fault of testdata/onehost.c.
func redisWithOneHost(t *testing.T) *Server {
	t.Helper()
	dir := t.TempDir()
	library := filepath.Join(dir, "onehost.so")
	if out, err := exec.CommandContext(t.Context(), "cc", "-shared", "-fPIC", "-o", library, "../testdata/onehost.c").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	script := fmt.Sprintf("#!/bin/sh\nexport LD_PRELOAD=\"$LD_PRELOAD:%s\"\nexec %s \"$@\"\n", library, shellquote.Join(oracletest.Binary(t).Argv...))
	program := setuptest.WriteProgram(t, filepath.Join(dir, "redis"), script)
	d, err := process.Open(t.Context(), process.Options{Binary: process.Binary{Argv: []string{program}}})
	if err != nil {
		t.Fatal(err)
	}
	return serverOf(t, setuptest.CloseAtEnd(t, d), true)
}
