//go:build slow

package puppet_test

import (
	"encoding/binary"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/puppet"
)

// A server that sends packets without end loses its link instead of filling the memory.
func TestUnreadPacketsAreLimited(t *testing.T) {
	p := newPuppet(t, "p")
	ping, err := p.Build([]string{"PING"}, nil)
	must(t, err)
	frame := slices.Concat(ping, make([]byte, 1<<19))
	binary.BigEndian.PutUint32(frame[4:], uint32(len(frame)))
	c, err := net.Dial("tcp", p.BusAddr().String())
	must(t, err)
	defer c.Close()
	for sent := 0; err == nil; sent += len(frame) {
		if sent > 256<<20 {
			t.Fatal("the link is still open")
		}
		_, err = c.Write(frame)
	}
	ev := recv(t, p, puppet.Filter{Link: puppet.In})
	for !ev.Closed {
		ev = recv(t, p, puppet.Filter{Link: puppet.In})
	}
	if ev.Err == nil || !strings.Contains(ev.Err.Error(), "128 MiB of packets were not read") {
		t.Errorf("the link ended with %v", ev.Err)
	}
}
