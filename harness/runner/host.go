package runner

import (
	"context"
	"net"
	"net/netip"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// Some answers depend on the machine. A case that has one is skipped elsewhere, with what it needs.

// needX86 is the need of a case that shows the last digits of a computation. C's long double has 80 bits only on x86, and compilers for
// arm64 fuse multiplications and additions.
const needX86 = "x86"

// hostAddresses are the needs that stand for an address of the loopback interface.
var hostAddresses = map[string]string{"ipv6": "::1", "loopback-range": "127.0.0.2"}

// isHostNeed reports whether a need is about where and how a run takes place, and not about its servers.
func isHostNeed(name string) bool {
	return name == needX86 || name == needPlaintext || hostAddresses[name] != ""
}

// missingAddress describes an address that a case names among its needs or binds a node to, and that the host lacks. It returns "" if there
// is none.
func missingAddress(c *scenario.Case, steps []*Reading, has func(netip.Addr) bool) string {
	var wanted []string
	for _, st := range steps {
		if op, is := st.Op.(*StartNode); is && slices.Equal(st.Step.Expect, ok.lines) {
			for _, d := range op.Directives {
				if d.Key == "bind" {
					value, _ := d.Value.Expand(func(scenario.Ref) (string, error) { return "", nil })
					wanted = append(wanted, strings.Fields(value)...)
				}
			}
		}
	}
	for _, name := range c.Header.Needs {
		wanted = append(wanted, hostAddresses[name])
	}
	for _, text := range wanted {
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
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, 0)))
	if err == nil {
		l.Close()
	}
	bindable.Store(ip, err == nil)
	return err == nil
}

// osField captures the machine in INFO's "os:Linux 6.1.0 x86_64".
var osField = regexp.MustCompile(`(?m)^os:\S+ \S+ (\S+)\r?$`)

var x86Machine = regexp.MustCompile(`^(x86_64|amd64|i?[3-6]86)$`)

// otherProcessor returns the node's processor if it is not x86, or "". The node is asked, because it may run in an emulator.
func (n *node) otherProcessor(ctx context.Context) string {
	machine := runtime.GOARCH
	if c, err := n.prober(ctx); err == nil {
		if info, err := c.Do("INFO", "server"); err == nil {
			if m := osField.FindSubmatch(info.Str); m != nil {
				machine = string(m[1])
			}
		}
	}
	if x86Machine.MatchString(machine) {
		return ""
	}
	return machine
}
