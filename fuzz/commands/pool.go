package commands

import (
	"context"
	"errors"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/triage"
)

// pool runs episodes at once, each on the servers of an idle engine. The engine that gets the first episode provides the other methods.
type pool struct {
	*Engine
	all  []*Engine
	idle chan *Engine
}

// NewParallel returns an engine that can run n episodes at once. It is an [io.Closer].
func NewParallel(opts Options, n int) campaign.Engine {
	p := &pool{idle: make(chan *Engine, max(1, n))}
	for range cap(p.idle) {
		e := New(opts)
		p.all = append(p.all, e)
		p.idle <- e
		opts.Progress = nil // every engine would print the same lines
	}
	p.Engine = p.all[0]
	return p
}

// Learn adds the commands that the reference has gained, and must precede the first episode.
func (p *pool) Learn(reference *cmdgen.Catalog) {
	catalog := reference.ForSwarm().ForStreams()
	for _, e := range p.all {
		e.catalog = catalog
	}
}

func (p *pool) Episode(ctx context.Context, seed uint64) (campaign.Stats, []triage.Candidate, error) {
	e := <-p.idle
	defer func() { p.idle <- e }()
	return e.Episode(ctx, seed)
}

func (p *pool) Underway() (commands, packets uint64) {
	for _, e := range p.all {
		commands += e.underway.Load()
	}
	return commands, 0
}

func (p *pool) Close() (err error) {
	for _, e := range p.all {
		err = errors.Join(err, e.Close())
	}
	return err
}
