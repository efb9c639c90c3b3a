package plan

import (
	"net"
	"net/netip"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/internal/resources"
)

// MissingAddress describes an address that the host lacks, and that a case lists under "needs" in its header or binds a node to. It returns
// "" if there is none.
func MissingAddress(c *verb.Case) string { return missingAddress(c, hostHas) }

func missingAddress(c *verb.Case, has func(netip.Addr) bool) string {
	var wanted []string
	for _, st := range c.Steps {
		if op, is := st.Op.(*verb.StartNode); is && verb.Is(st.Step.Expect, verb.OK) {
			for _, d := range op.Directives {
				if d.Key == "bind" {
					value, _ := d.Value.Expand(func(scenario.Ref) (string, error) { return "", nil })
					wanted = append(wanted, strings.Fields(value)...)
				}
			}
		}
	}
	for _, text := range append(wanted, c.Declared.Addresses...) {
		ip, err := netip.ParseAddr(text)
		switch {
		case err != nil || !ip.IsLoopback() || has(ip):
		case ip.Is4():
			return "the address " + text + ", which this host lacks (on macOS: sudo ifconfig lo0 alias " + text + ")"
		default:
			return "the address " + text + ", which this host lacks"
		}
	}
	return ""
}

// bindable caches [hostHas] by address.
var bindable sync.Map

// hostHas reports whether a server can listen on an address.
func hostHas(ip netip.Addr) bool {
	if has, known := bindable.Load(ip); known {
		return has.(bool)
	}
	l, err := resources.Noted(net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 0))))
	if resources.ShortageIn(err) != nil {
		return true // the error says nothing about the address
	}
	if err == nil {
		l.Close()
	}
	bindable.Store(ip, err == nil)
	return err == nil
}
