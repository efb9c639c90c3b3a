package external

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/crash"
)

// maxIdle bounds the servers that wait in a pool. An idle server still runs its cron, which costs as much as a start within ten seconds.
const maxIdle = 8

// Pool is a driver that resets the servers of another driver and hands them out again, which is cheaper than a start.
// A reset does not undo everything, so the caller must be able to check the answers. A node that was killed is not reused.
type Pool struct {
	oracle.Driver
	idle chan *pooled
}

// pooled is a server that was started without directives.
type pooled struct {
	oracle.Node
	ctl controller
}

// NewPool returns an empty pool of d's servers.
func NewPool(d oracle.Driver) *Pool { return &Pool{Driver: d, idle: make(chan *pooled, maxIdle)} }

// Start implements oracle.Driver. It starts a new server if the node's spec cannot be applied to a running one.
func (p *Pool) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if len(spec.Files) > 0 || spec.Port != nil || spec.Relapses ||
		oracle.SetsPlace(spec.Directives) || oracle.CheckDirectives(spec.Directives) != nil {
		return p.Driver.Start(ctx, spec)
	}
	s, used, err := p.take(ctx, spec.Name)
	if err != nil {
		return nil, err
	}
	n := &loan{pooled: s, pool: p, spec: spec, stop: make(chan struct{})}
	for _, d := range spec.Directives {
		if s.ctl.setDirective(ctx, d[0], d[1]) != nil {
			if err := n.Stop(); err != nil {
				return nil, err
			}
			return p.Driver.Start(ctx, spec)
		}
	}
	if used {
		n.earlierLog = s.Log()
		n.rejoining.Go(func() { s.ctl.rejoin(n.stop) })
	}
	return n, nil
}

// take returns an idle server, or else a new one.
func (p *Pool) take(ctx context.Context, name string) (s *pooled, used bool, err error) {
	select {
	case s = <-p.idle:
		return s, true, nil
	default:
	}
	n, err := p.Driver.Start(ctx, oracle.NodeSpec{Name: name, Shared: true, Pauses: true})
	if err != nil {
		return nil, false, err
	}
	ctl, err := takeOver(ctx, n.Addr(), false)
	if err != nil {
		return nil, false, errors.Join(err, n.Stop())
	}
	return &pooled{n, ctl}, false, nil
}

// put resets a server and keeps it. It stops one that cannot be reset or is not needed.
func (p *Pool) put(s *pooled) error {
	ctx, cancel := clock.WithTimeout(context.Background(), resetTime)
	defer cancel()
	if len(p.idle) < maxIdle && s.ctl.ping(ctx) == nil && s.ctl.reset(ctx) == nil {
		select {
		case p.idle <- s:
			return nil
		default:
		}
	}
	return s.end()
}

func (s *pooled) end() error {
	_ = s.ctl.close() // it may be broken
	return s.Stop()
}

// Close stops the idle servers. The other driver stays open.
func (p *Pool) Close() (err error) {
	for {
		select {
		case s := <-p.idle:
			err = errors.Join(err, s.end())
		default:
			return err
		}
	}
}

// loan is a pooled server while it acts as one node.
type loan struct {
	*pooled
	pool       *Pool
	spec       oracle.NodeSpec
	earlierLog string

	stop      chan struct{}
	stopOnce  sync.Once
	rejoining sync.WaitGroup
}

func (n *loan) Name() string { return n.spec.Name }
func (n *loan) Conf() string { return n.Node.Conf() + oracle.ConfText(nil, n.spec.Directives) }
func (n *loan) Log() string  { return strings.TrimPrefix(n.Node.Log(), n.earlierLog) }

// NextReport implements crash.Watched.
func (n *loan) NextReport() *crash.Report { return crash.Survived(n.Node) }

// Told implements oracle.LogNotifier.
func (n *loan) Told() <-chan struct{} {
	if t, ok := n.Node.(oracle.LogNotifier); ok {
		return t.Told()
	}
	return nil
}

// Stop returns the server to the pool.
func (n *loan) Stop() (err error) {
	n.stopOnce.Do(func() {
		close(n.stop)
		n.rejoining.Wait()
		err = n.pool.put(n.pooled)
	})
	return err
}
