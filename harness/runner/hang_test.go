package runner

import (
	"errors"
	"net"
	"net/netip"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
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
	l, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for i := 0; ; i++ {
			c, err := l.Accept()
			if err != nil {
				return
			}
			if i >= 3 {
				_, _ = c.Write([]byte("+PONG\r\n"))
			}
			defer c.Close()
		}
	}()
	live, err := newFake(t, nil).Start(t.Context(), oracle.NodeSpec{Name: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer live.Stop()
	n := &node{name: "a", retryPing: true, live: late{live, netip.MustParseAddrPort(l.Addr().String())}}
	var fault *faultError
	if err := n.ping(t.Context()); !errors.As(err, &fault) || fault.Kind != verdict.FaultHang || !fault.Timing {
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
