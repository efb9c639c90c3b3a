package execute

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/harness/answer/mask"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// Proofs remembers which checks a server has already passed, such as a restart from a given nodes.conf, so that other cases need not repeat them.
// The zero value is ready to use, and it is safe for concurrent use.
type Proofs struct {
	proofs sync.Map // state -> *proof
}

// proof is one check in [Proofs].
type proof struct {
	lock suite.Gate // admits one attempt at a time, and guards good
	good bool       // an attempt has succeeded
}

// stateOf returns the cache key for a side, its server and the shape of a nodes.conf, which is the file without its numbers and names.
func stateOf(w verdict.Source, d oracle.Driver, shape string) string {
	return string(w) + "\n" + d.Identity().String() + "\n" + shape
}

// Prove calls start, unless it has already succeeded for this state. Only one attempt runs at a time. Other callers wait, and make their own
// attempt if the first fails, because only success is cached.
func (p *Proofs) Prove(ctx context.Context, state string, start func() error) error {
	return p.prove(ctx, nil, state, start)
}

// prove is [Proofs.Prove], whose wait does not count against the time budget b.
func (p *Proofs) prove(ctx context.Context, b *budget, state string, start func() error) error {
	if p == nil {
		return start()
	}
	entry, _ := p.proofs.LoadOrStore(state, &proof{lock: make(suite.Gate, 1)})
	check := entry.(*proof)
	b.pause()
	err := check.lock.Enter(ctx)
	b.resume()
	if err != nil {
		return err
	}
	defer check.lock.Leave()
	if err = ctx.Err(); err == nil && !check.good {
		err = start()
		check.good = err == nil
	}
	return err
}

// saved is a nodes.conf that a node wrote.
type saved struct {
	node *node
	id   string
	conf []byte
	// state is the key in [Proofs]. Files that differ only in ids, ports and numbers have the same key.
	state string
}

// saveAll makes every running node write its nodes.conf, and returns those files.
func (s *side) saveAll(ctx context.Context) ([]saved, *verdict.Fault) {
	var out []saved
	for _, name := range s.order {
		n := s.nodes[name]
		if n.peer || n.missing&client.NoSaveConfig != 0 || n.driver == s.driver && s.server.Lacks.Has(feature.NodesConf) {
			if err := s.restartInPlace(ctx, n); err != nil {
				return nil, s.fault(ctx, err)
			}
			continue
		}
		if !n.reachable() || n.diskFull || len(n.unwritable) > 0 ||
			!n.driver.Capabilities().Has(oracle.CapFiles|oracle.CapConf|oracle.CapFresh) {
			continue
		}
		if err := n.save(ctx, s.traits.RestrictsUser); err != nil {
			return nil, s.fault(ctx, err)
		}
		if slices.ContainsFunc(n.spec.Directives, func(d [2]string) bool { return d[0] == "cluster-config-file" && d[1] != "nodes.conf" }) {
			continue
		}
		conf, err := n.live.ReadFile("nodes.conf")
		if err != nil {
			return nil, s.fault(ctx, n.broken("after SAVECONFIG its nodes.conf cannot be read: %v", err))
		}
		out = append(out, saved{n, s.names.CurrentID(name), conf, stateOf(s.role, n.driver, s.confShape(conf))})
	}
	return out, nil
}

// startSaved starts a server from each saved nodes.conf that has not been checked yet: a node must be able to read what it writes. It runs
// after the rest of the case has stopped. The peers in the file are dead, or reset with a new id (oracle/container), and the caller keeps
// their ports reserved, so the server contacts no unrelated process.
func (s *side) startSaved(ctx context.Context, files []saved, proven *Proofs) *verdict.Fault {
	for _, f := range files {
		if err := proven.prove(ctx, s.budget, f.state, func() error { return s.startFrom(ctx, f) }); err != nil {
			return s.fault(ctx, err)
		}
	}
	return nil
}

func (s *side) startFrom(ctx context.Context, f saved) error {
	spec := f.node.spec
	spec.Files = map[string][]byte{"nodes.conf": f.conf}
	for _, d := range spec.Directives {
		if acl := f.node.spec.Files[d[1]]; d[0] == "aclfile" && acl != nil { // a server does not start if its ACL file is missing
			spec.Files[d[1]] = acl
		}
	}
	spec.Shared = true
	spec.Pauses = false
	spec.Port = nil // the port may have been reused
	if err := addModule(ctx, f.node.driver, &spec); err != nil {
		return err
	}
	start := func() (live oracle.Node, err error) {
		err = s.throughGate(ctx, func() (err error) {
			live, err = f.node.driver.Start(ctx, spec)
			return err
		})
		return live, err
	}
	again, err := StartAgain(ctx, start, func(c *client.Conn) (string, error) {
		if err := f.node.logIn(c); err != nil {
			return "", err
		}
		return f.node.askID(c, f.node.missing)
	})
	switch {
	case err != nil:
		return err
	case again.Refused != nil:
		if failed := failureAtStart(ctx, f.node.name, again.Refused); failed != again.Refused {
			return failed
		}
		fault := f.node.broken("it does not start again from the nodes.conf it wrote: %v\n%s", again.Refused, f.conf)
		fault.Timing = !hasEnded(again.Refused)
		return fault
	case again.Silent != nil:
		return again.Silent
	case again.ID != f.id:
		return f.node.broken("started again from its nodes.conf it has the id %s, before %s", again.ID, f.id)
	}
	return nil
}

// Restarted is what a server did when it was started from a saved nodes.conf. One of its fields is set.
type Restarted struct {
	// Refused is why it did not start, and Silent why it did not answer once it had.
	Refused, Silent error
	ID              string
}

// StartAgain starts a server from a saved nodes.conf, reads its id, and stops it. An error is a fault of the machine, not of the server.
func StartAgain(ctx context.Context, start func() (oracle.Node, error), readID func(*client.Conn) (string, error)) (r Restarted, _ error) {
	live, err := start()
	if err != nil && mayBeLate(err) && ctx.Err() == nil {
		live, err = start() // the machine may have been busy; a second timeout counts as a hang
	}
	if se, ok := errors.AsType[*oracle.StartError](err); ok && !se.OfServer() {
		return r, err
	}
	if err != nil {
		return Restarted{Refused: err}, ctx.Err()
	}
	defer func() { _ = live.Stop() }() // the driver's Close reports leftovers
	c, err := client.Dial(ctx, live.Addr(), replyTimeout)
	if err == nil {
		defer c.Close()
		r.ID, err = readID(c)
	}
	r.Silent = err
	return r, nil
}

// mayBeLate reports whether a busy machine can explain why a start has failed: the server has neither ended nor hung.
func mayBeLate(err error) bool { return !hasEnded(err) && !errors.Is(err, oracle.ErrSilent) }

func hasEnded(err error) bool {
	_, ended := errors.AsType[*oracle.ExitError](err)
	return ended
}

var (
	digits  = lazyre.New(`\d+`)
	actorIn = lazyre.New(`\$\w+`)
)

// confShape returns a nodes.conf without its numbers, and without the names that the case gives its actors. A server that can read one file of a
// shape is assumed to read all files of that shape.
func (s *side) confShape(conf []byte) string {
	lines := splitLines(string(conf))
	for i, l := range lines {
		lines[i] = s.names.Fold(l)
	}
	lines, _ = mask.Apply(mask.Context{Kind: "nodes.conf"}, lines)
	return shapeOf(lines)
}

// shapeOf returns the shape of a nodes.conf whose ids and ports are already replaced by names such as $a.id. Numbers become 0, and the actors'
// names become $, $$ and so on, in order of appearance. So the shape still shows which actors refer to each other.
func shapeOf(lines []string) string {
	bare := func(line string) string { return digits.ReplaceAllString(actorIn.ReplaceAllString(line, ""), "0") }
	slices.SortStableFunc(lines, func(a, b string) int { return strings.Compare(bare(a), bare(b)) })
	var actors []string
	text := actorIn.ReplaceAllStringFunc(strings.Join(lines, "\n"), func(name string) string {
		if !slices.Contains(actors, name) {
			actors = append(actors, name)
		}
		return strings.Repeat("$", 1+slices.Index(actors, name))
	})
	return digits.ReplaceAllString(text, "0")
}

// restartInPlace kills a node of a case that runs on the target alone, and starts the node again in its own directory. It is for servers whose
// state cannot be copied as a nodes.conf.
func (s *side) restartInPlace(ctx context.Context, n *node) error {
	if !s.targetOnly || n.down || n.frozen || !n.driver.Capabilities().Has(oracle.CapKill|oracle.CapRestart) {
		return nil
	}
	n.closeConns()
	n.down = true
	err := n.live.Restart(ctx)
	if se, ok := errors.AsType[*oracle.StartError](err); err == nil || ctx.Err() != nil || ok && !se.OfServer() {
		return err
	}
	if failed := failureAtStart(ctx, n.name, err); failed != err {
		return failed
	}
	return n.broken("it does not restart from its own state: %v", err)
}
