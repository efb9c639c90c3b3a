package cases

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/feature"
)

// Matrix is [sweep.Matrix].
//
// Deprecated: use package fuzz/sweep.
type Matrix = sweep.Matrix

// Choice is [sweep.Choice].
//
// Deprecated: use package fuzz/sweep.
type Choice = sweep.Choice

// NewSweep is [sweep.New].
//
// Deprecated: use package fuzz/sweep.
func NewSweep(ctx context.Context, env campaign.Env) (e *Engine, refused []string, err error) {
	s, refused, err := sweep.New(ctx, env)
	if err != nil {
		return nil, refused, err
	}
	return &Engine{episodes: s}, refused, nil
}

// DrawFrom is [sweep.Engine.DrawFrom] for an engine from [NewSweep].
//
// Deprecated: use package fuzz/sweep.
func (e *Engine) DrawFrom(m Matrix, reference feature.Server) {
	if s, ok := e.episodes.(*sweep.Engine); ok {
		s.DrawFrom(m, reference)
	}
}

// Variant is [sweep.Variant].
//
// Deprecated: use package fuzz/sweep.
func Variant(c *scenario.Case, names ...string) (*scenario.Case, error) {
	return sweep.Variant(c, names...)
}
