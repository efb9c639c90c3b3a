//go:build slow

package puppet_test

import (
	"context"
	"errors"
	"net/netip"
	"testing"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
)

// wantForeign wants an error about the address 10.0.0.1.
func wantForeign(t *testing.T, what string, err error) {
	t.Helper()
	if e, ok := errors.AsType[*loopback.Error](err); !ok || e.Host != "10.0.0.1" {
		t.Errorf("%s: %v, want it refused", what, err)
	}
}

func TestForeignAddressesAreRefused(t *testing.T) {
	p, peer := newPuppet(t, "p"), newPuppet(t, "q")
	wantForeign(t, "set", p.Set("ip=10.0.0.1"))
	if ip := p.Template().Header.IP.String(); ip != "" {
		t.Errorf("a refused address stays: %s", ip)
	}
	must(t, p.Dial(t.Context(), peer.BusAddr(), ""))
	send := func(words ...string) error {
		b, err := p.Build(append([]string{"PING"}, words...), nil)
		must(t, err)
		return p.Send(t.Context(), "", b)
	}
	wantForeign(t, "a packet", send("ip=10.0.0.1"))

	// The second write completes the first packet, and only together do they name the address.
	must(t, send("truncate=2000"))
	wantForeign(t, "two packets", send("raw@168=31302e302e302e3100"))

	guard := loopback.In(loopback.Allow(context.Background(), netip.MustParsePrefix("10.0.0.0/8")))
	free, err := puppet.New(puppet.Config{Name: "free", Guard: guard, Words: []string{"ip=10.0.0.1"}})
	must(t, err)
	free.Close()
}
