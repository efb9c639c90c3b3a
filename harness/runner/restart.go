package runner

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/harness/mask"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/oracle"
)

// Proven remembers the states from which servers have started again. The zero
// value is ready; it is safe for concurrent use.
type Proven struct {
	mu     sync.Mutex
	proofs map[string]*proof
}

// proof is an attempt to start a server from a state.
type proof struct {
	over chan struct{} // closed when the attempt is
	good bool          // that it started; to be read when the attempt is over
}

// stateOf names a state by its side, the server that wrote it and the shape of its nodes.conf.
func stateOf(w verdict.Witness, d oracle.Driver, shape string) string {
	return string(w) + "\n" + d.Identity().String() + "\n" + shape
}

// prove starts a server from a state, unless one has started from it already. One attempt is made at a time: who comes
// meanwhile waits, which is not charged to b, and makes his own if it fails, for only a start that went well proves anything.
func (p *Proven) prove(ctx context.Context, b *budget, state string, start func() error) error {
	if p == nil {
		return start()
	}
	for {
		p.mu.Lock()
		other := p.proofs[state]
		mine := &proof{over: make(chan struct{})}
		if other == nil {
			if p.proofs == nil {
				p.proofs = map[string]*proof{}
			}
			p.proofs[state] = mine
		}
		p.mu.Unlock()
		if other == nil {
			err := start()
			mine.good = err == nil
			if !mine.good {
				p.mu.Lock()
				delete(p.proofs, state)
				p.mu.Unlock()
			}
			close(mine.over)
			return err
		}
		b.stop()
		select {
		case <-other.over:
		case <-ctx.Done():
		}
		b.proceed()
		if err := ctx.Err(); err != nil || other.good {
			return err
		}
	}
}

// saved is a node's state as it wrote it itself.
type saved struct {
	node *node
	id   string
	conf []byte
	// state is what [Proven] knows the file by: one that differs from another in nothing but ids, ports and numbers
	// proves nothing new.
	state string
}

// saveAll makes every running node write its nodes.conf, and returns those files.
func (s *side) saveAll(ctx context.Context) ([]saved, *verdict.Fault) {
	var out []saved
	for _, name := range s.order {
		n := s.nodes[name]
		if n.peer || n.missing&client.NoSaveConfig != 0 || n.driver == s.driver && s.server.Lacks.Has(feature.NodesConf) {
			if err := s.restartInPlace(ctx, n); err != nil {
				return nil, s.fault(err)
			}
			continue
		}
		if n.diskFull || len(n.unwritable) > 0 {
			continue
		}
		if n.down || n.frozen || n.auth || !n.driver.Capabilities().Has(oracle.CapFiles|oracle.CapConf|oracle.CapFresh) {
			continue
		}
		if err := n.save(ctx); err != nil {
			return nil, s.fault(err)
		}
		conf, err := n.live.ReadFile("nodes.conf")
		if err != nil {
			return nil, s.fault(n.broken("after SAVECONFIG its nodes.conf cannot be read: %v", err))
		}
		out = append(out, saved{n, s.names.present(name), conf, stateOf(s.witness, n.driver, s.sameConf(conf))})
	}
	return out, nil
}

// startSaved starts a server from each saved nodes.conf that is not proven, when everything else of the
// case is gone: what a node writes it must be able to read. The peers that the file
// names are dead, or reset and of another id (oracle/container), and the caller keeps their
// ports, so no stranger hears from it.
func (s *side) startSaved(ctx context.Context, files []saved, proven *Proven) *verdict.Fault {
	for _, f := range files {
		if err := proven.prove(ctx, s.budget, f.state, func() error { return s.startFrom(ctx, f) }); err != nil {
			return s.fault(err)
		}
	}
	return nil
}

func (s *side) startFrom(ctx context.Context, f saved) error {
	spec := f.node.spec
	spec.Files = map[string][]byte{"nodes.conf": f.conf}
	spec.Shared = true
	spec.Port = nil // it is another's by now
	if err := addModule(ctx, f.node.driver, &spec); err != nil {
		return err
	}
	var live oracle.Node
	start := func() error {
		return s.throughGate(ctx, func() (err error) {
			live, err = f.node.driver.Start(ctx, spec)
			return err
		})
	}
	err := start()
	_, ended := errors.AsType[*oracle.ExitError](err)
	if err != nil && !ended && ctx.Err() == nil {
		err = start() // a busy machine may have been late; what does not come up twice hangs
		_, ended = errors.AsType[*oracle.ExitError](err)
	}
	if err != nil {
		if se, ok := errors.AsType[*oracle.StartError](err); ctx.Err() != nil || ok && !se.OfServer() {
			return err
		}
		if crash := crashAtStart(ctx, f.node.name, err); crash != err {
			return crash
		}
		fault := f.node.broken("it does not start again from the nodes.conf it wrote: %v\n%s", err, f.conf)
		fault.Timing = !ended
		return fault
	}
	defer func() { _ = live.Stop() }() // the driver's Close tells what is left
	c, err := client.Dial(ctx, live.Addr(), replyTimeout)
	if err != nil {
		return err
	}
	defer c.Close()
	id, err := nodeID(c, f.node.missing)
	if err != nil {
		return err
	}
	if id != f.id {
		return f.node.broken("started again from its nodes.conf it has the id %s, before %s", id, f.id)
	}
	return nil
}

// digits is a number in a nodes.conf.
var digits = regexp.MustCompile(`\d+`)

// sameConf is the shape of a nodes.conf: its lines, fields, flags and marks without
// the numbers, which a server that reads one reads alike.
func (s *side) sameConf(conf []byte) string {
	lines := splitLines(string(conf))
	for i, l := range lines {
		lines[i] = s.names.fold(l)
	}
	lines, _ = mask.Apply(mask.Context{Kind: "nodes.conf"}, lines)
	return digits.ReplaceAllString(strings.Join(lines, "\n"), "0")
}
