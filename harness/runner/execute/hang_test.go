//go:build slow

package execute

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// late is a node that does not answer on its first three connections.
type late struct {
	oracle.Node
	addr netip.AddrPort
}

func (l late) Addr() netip.AddrPort { return l.addr }

// A temporary hang is distinguished from a permanent one, which fails the case whatever a retry shows.
func TestHangThatEnds(t *testing.T) {
	t.Parallel()
	var conns atomic.Int32
	addr := setuptest.Serve(t, func(c net.Conn) {
		if conns.Add(1) > 3 {
			io.WriteString(c, "+PONG\r\n")
		}
		io.Copy(io.Discard, c)
	})
	live := oracletest.Start(t, faketest.New(nil), oracle.NodeSpec{Name: "a"})
	n := &node{name: "a", retryPing: true, live: late{live, addr}}
	var fault *faultError
	if err := n.ping(t.Context()); !errors.As(err, &fault) || fault.Kind != verdict.FaultHang || !fault.Timing || !fault.AnsweredLater {
		t.Errorf("%+v", err)
	}
	first := func(f *faultError) *verdict.Result {
		return &verdict.Result{Steps: []verdict.Step{{Target: &verdict.Answer{Fault: &f.Fault}}}}
	}
	if first(fault).TargetFailed() {
		t.Error("a late answer is no failure for good")
	}
	if fault.Timing = false; !first(fault).TargetFailed() {
		t.Error("a hang that does not end is one")
	}
}

func TestHang(t *testing.T) {
	t.Parallel()
	n := &node{name: "a", live: oracletest.Start(t, faketest.New(map[string]string{"PING": "hang"}), oracle.NodeSpec{Name: "a"})}
	if err := n.ping(t.Context()); err == nil || !strings.Contains(err.Error(), "hang") {
		t.Errorf("a node that does not answer PING: %v", err)
	}
}

// One of eight threads hangs, which a single PING mostly misses.
func TestHangOfOneThread(t *testing.T) {
	t.Parallel()
	var conns atomic.Int32
	var stuck atomic.Bool
	addr := setuptest.Serve(t, func(c net.Conn) {
		if !stuck.Load() || conns.Add(1)%8 != 0 {
			io.WriteString(c, "+PONG\r\n")
		}
		io.Copy(io.Discard, c)
	})
	n := &node{name: "a", live: late{oracletest.Start(t, faketest.New(nil), oracle.NodeSpec{Name: "a"}), addr}}
	if err := n.pingEachThread(t.Context()); err != nil {
		t.Errorf("a sound node: %v", err)
	}
	stuck.Store(true)
	if fault, ok := errors.AsType[*faultError](n.pingEachThread(t.Context())); !ok || fault.Kind != verdict.FaultHang {
		t.Errorf("got %+v", fault)
	}
}
