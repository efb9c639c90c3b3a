package garbage

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/internal/leakcheck"
)

// Options is [leakcheck.Options].
//
// Deprecated: use package fuzz/leaks.
type Options = leakcheck.Options

// Sample is [leakcheck.Sample].
//
// Deprecated: use package fuzz/leaks.
type Sample = leakcheck.Sample

// Flat is [leakcheck.Flat].
//
// Deprecated: use package fuzz/leaks.
func Flat(samples []Sample) error { return leakcheck.Flat(samples) }

// InProcess is [leakcheck.InProcess].
//
// Deprecated: use package fuzz/leaks.
func InProcess(ctx context.Context, o Options) ([]Sample, error) { return leakcheck.InProcess(ctx, o) }

// Socket is [leakcheck.Socket].
//
// Deprecated: use package fuzz/leaks.
func Socket(ctx context.Context, o Options) ([]Sample, error) { return leakcheck.Socket(ctx, o) }
