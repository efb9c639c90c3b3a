//go:build slow

package container_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/container"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// Shared nodes run in one container, and are still killed and restarted one by one.
func TestSharedNodes(t *testing.T) {
	if !setuptest.InOwnProcess(t, nil) {
		return
	}
	d := open(t)
	oracletest.Start(t, d, oracle.NodeSpec{}) // takes the container in which the driver has identified the server
	neighbor := oracletest.Start(t, d, oracle.NodeSpec{Shared: true})
	testNodeLife(t, d, true)
	if _, err := do(t, neighbor, "PING"); err != nil {
		t.Errorf("after the end of another node: %v", err)
	}

	_, err := d.Start(t.Context(), oracle.NodeSpec{Name: "a", Shared: true, Directives: [][2]string{{"maxmemory", "much"}}})
	if exit, ok := errors.AsType[*oracle.ExitError](err); !ok || exit.Status != "exit status 1" || !strings.Contains(exit.Log, "maxmemory much") {
		t.Errorf("a bad directive: %v", err)
	}
	if err := oracletest.Start(t, d, oracle.NodeSpec{Shared: true}).Stop(); err != nil {
		t.Fatal(err)
	}
	if n := len(containers(t)); n != 2 {
		t.Errorf("%d containers, want one for the shared nodes and one for the other", n)
	}
	// SIGXFSZ would kill the idle server that the last node has left, so this node needs a container.
	if err := oracletest.Start(t, d, oracle.NodeSpec{}).(oracle.Disk).LimitFiles(0); err != nil {
		t.Errorf("a node that is not shared: %v", err)
	}
}

// BenchmarkStart measures a start in a reused process, in a new process of the shared container, and in a new container.
func BenchmarkStart(b *testing.B) {
	for _, how := range []string{"reused", "process", "container"} {
		b.Run(how, func(b *testing.B) {
			d, err := container.Open(b.Context(), container.Options{})
			if err != nil {
				oracletest.Unavailable(b, err)
			}
			setuptest.CloseAtEnd(b, d)
			for b.Loop() {
				n, err := d.Start(b.Context(), oracle.NodeSpec{Name: "a", Shared: how != "container"})
				if err == nil && how != "reused" {
					err = n.Kill()
				}
				if err == nil {
					err = n.Stop()
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
