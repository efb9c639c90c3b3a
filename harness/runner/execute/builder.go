package execute

import (
	"context"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/oracle"
)

// A Builder intercepts the steps of one side, in order to set a case up in another way than the steps say.
type Builder interface {
	// Run performs a step, or what takes its place.
	Run(ctx context.Context, on Stage, st *verb.Reading) (Output, error)
	// Directives returns the redis.conf directives that every node gets before the node's own.
	Directives() [][2]string
	// Pending reports whether the nodes wait for their topology. They may answer nothing sensible until then, and are not checked.
	Pending() bool
	// Mask hides, in the answer to the current step, what depends on how the topology was built. It returns the masks that it used.
	Mask(lines []string) []string
}

// Stage is a side as its [Builder] sees it.
type Stage interface {
	// Run performs a step as it is written.
	Run(ctx context.Context, st *verb.Reading) (Output, error)
	// StartPeer starts a node that stands in for a puppet.
	StartPeer(ctx context.Context, name string, directives [][2]string) (Output, error)
	// Names returns the identities of the actors that have started.
	Names() *names.Table
	// Conn returns the harness's own connection to a started node.
	Conn(ctx context.Context, node string) (*client.Conn, error)
	// Ping returns a failure if a started node has exited or hangs.
	Ping(ctx context.Context, node string) error
	// Uncharged stops the timer of the case's time limit, until resume is called.
	Uncharged() (resume func())
	// Note adds a remark to the transcript.
	Note(text string)
}

type stage struct{ *side }

func (s stage) Run(ctx context.Context, st *verb.Reading) (Output, error) {
	out, err := (&call{Reading: st, side: s.side}).run(ctx)
	out.of = st
	return out, err
}

func (s stage) StartPeer(ctx context.Context, name string, directives [][2]string) (Output, error) {
	if err := s.unused(name); err != nil {
		return Output{}, err
	}
	out, err := s.startNode(ctx, s.driver, oracle.NodeSpec{Name: name, Shared: true, Directives: directives, Pace: s.clock.now()})
	if n := s.nodes[name]; n != nil {
		n.peer = true
	}
	return out, err
}

func (s stage) Names() *names.Table { return s.names }

func (s stage) Conn(ctx context.Context, node string) (*client.Conn, error) {
	return s.nodes[node].checkConn(ctx)
}

func (s stage) Ping(ctx context.Context, node string) error { return s.nodes[node].ping(ctx) }

func (s stage) Uncharged() (resume func()) {
	s.budget.pause()
	return s.budget.resume
}

func (s stage) Note(text string) { s.trace.note(text) }
