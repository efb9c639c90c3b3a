package runner

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"syscall"

	"github.com/slotdiff/slotdiff/harness/relay"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// announceBusPort is the directive that points a node's peers at its relay.
const announceBusPort = "cluster-announce-bus-port"

// relays holds a side's relays. One sits in front of the bus port of each node that the case cuts or delays, so that every link to that
// node can be controlled.
//
// Invariant: the names table has the relay's address as the node's bus address, because all peers, including puppets, connect to it.
type relays struct {
	wanted map[string]bool // the nodes that the case names, known before any starts
	net    *relay.Net      // nil if wanted is empty
	ports  []*oracle.Port
}

// relayed returns the nodes that a case cuts, heals or delays in any step.
func relayed(steps []*Reading) map[string]bool {
	out := map[string]bool{}
	for _, st := range steps {
		if p, ok := st.Op.(*Partition); ok {
			for _, name := range p.names() {
				out[name] = true
			}
		}
	}
	return out
}

func newRelays(steps []*Reading, t *trace) relays {
	r := relays{wanted: relayed(steps)}
	if len(r.wanted) > 0 {
		r.net = relay.New(relay.Config{Trace: func(ev relay.TraceEvent) {
			if ev.Fate != relay.Held {
				t.frame(ev.Src.String(), ev.Dst.String(), true, ev.Bytes)
			}
			switch ev.Fate {
			case relay.Held:
				t.note(fmt.Sprintf("relay: a packet from %s to %s is held back", ev.From, ev.To))
			case relay.Refused:
				t.note(fmt.Sprintf("relay: a packet from %s to %s is refused", ev.From, ev.To))
			}
		}})
	}
	return r
}

// front opens a relay for a node that needs one, and returns the node's spec with the directive that announces the relay's port.
func (r *relays) front(spec oracle.NodeSpec) (oracle.NodeSpec, netip.AddrPort, error) {
	if !r.wanted[spec.Name] {
		return spec, netip.AddrPort{}, nil
	}
	for try := 0; ; try++ {
		port, err := oracle.AcquirePort()
		if err != nil {
			return spec, netip.AddrPort{}, fmt.Errorf("relay %s: %w", spec.Name, err)
		}
		at, err := r.net.Listen(spec.Name, port.Bus())
		if err == nil {
			r.ports = append(r.ports, port)
			announce := [2]string{announceBusPort, strconv.Itoa(int(port.Bus()))}
			spec.Directives = append(slices.Clone(spec.Directives), announce)
			return spec, at, nil
		}
		port.Release()
		if try == 4 || !errors.Is(err, syscall.EADDRINUSE) {
			return spec, netip.AddrPort{}, err
		}
	}
}

// register gives the relays a node's id.
func (r *relays) register(name, id string) {
	if r.wanted[name] {
		r.net.Know(name, bus.IDFrom(id))
	}
}

// stop closes the relays. It must be called before their nodes stop.
func (r *relays) stop() error {
	if r.net == nil {
		return nil
	}
	return r.net.Close()
}

// release frees the ports. It must be called after all peers that might dial them are gone.
func (r *relays) release() {
	for _, p := range r.ports {
		p.Release()
	}
}
