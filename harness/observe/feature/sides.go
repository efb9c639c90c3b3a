package feature

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"sync"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/slot"
)

// Sides is what all probes of a run or a campaign share: the way in which a node gets its first topology, and each server's features.
//
// It travels in a context because every probe of a run must find the same cache. It is no field of runenv.Env, which lies
// below the drivers that it refers to.
type Sides struct {
	// Hook is the user's topology hook, or empty.
	Hook string
	// Stock is a reference that is no build of the target, so that the hook is not for it. It may be nil.
	Stock oracle.Driver

	// NeedsPair reports whether anything depends on [OfPair], given the other features of a server. If not, the probe starts no second node,
	// and does not wait for the two to meet. If it is nil, something does.
	NeedsPair func(Server, oracle.Driver) bool
	// found has the last Server of each driver, as the probe has returned it.
	found sync.Map
}

type sidesKey struct{}

// With returns a context in which probes share s.
func With(ctx context.Context, s *Sides) context.Context {
	return context.WithValue(ctx, sidesKey{}, s)
}

func sidesIn(ctx context.Context) *Sides {
	s, _ := ctx.Value(sidesKey{}).(*Sides)
	return cmp.Or(s, new(Sides))
}

// HookOf returns the topology hook of a driver's servers, or "".
func HookOf(ctx context.Context, d oracle.Driver) string {
	if s := sidesIn(ctx); d != s.Stock {
		return s.Hook
	}
	return ""
}

// Of returns a copy of a server's features. It probes the server only the first time.
func Of(ctx context.Context, d oracle.Driver) (*Server, error) {
	s := sidesIn(ctx)
	stored, ok := s.found.Load(d)
	if !ok {
		found, err := Probe(ctx, d, firstTopology(ctx, d))
		if err != nil {
			return nil, err
		}
		stored, _ = s.found.LoadOrStore(d, *found)
	}
	server := stored.(Server)
	server.Evidence = maps.Clone(server.Evidence)
	return &server, nil
}

// Forget makes [Of] probe a server again.
func Forget(ctx context.Context, d oracle.Driver) { sidesIn(ctx).found.Delete(d) }

// Start starts a node that is to be asked about itself, and waits until it is ready. If its server has a hook, it gets a topology first.
func Start(ctx context.Context, d oracle.Driver, spec oracle.NodeSpec) (oracle.Node, error) {
	n, err := d.Start(ctx, spec)
	if err != nil {
		return nil, err
	}
	p := &prober{node: n, found: Server{prepare: firstTopology(ctx, d)}}
	if stored, probed := sidesIn(ctx).found.Load(d); probed {
		p.found.ServesLate = stored.(Server).ServesLate
	}
	if err := p.prepare(ctx); err != nil {
		return nil, errors.Join(err, n.Stop())
	}
	return n, nil
}

// firstTopology returns what gives a node every slot through the hook, or nil if there is no hook. A hook that cannot do that much
// is an error of the run, so that the user sees it at once.
func firstTopology(ctx context.Context, d oracle.Driver) func(n oracle.Node, id string) error {
	command := HookOf(ctx, d)
	if command == "" {
		return nil
	}
	return func(n oracle.Node, id string) error {
		id = cmp.Or(id, puppet.ID(0, n.Name()).String())
		hook := topology.Hook{Command: command}
		return hook.Build(ctx, topology.Topology{{Name: n.Name(), ID: id, Addr: n.Addr(), Bus: n.BusAddr(), Slots: slot.Full()}})
	}
}
