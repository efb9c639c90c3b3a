// Package fuzztest has the set-up that the tests of the fuzzers share, such as drivers whose servers misbehave.
package fuzztest

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
)

type driver struct {
	oracle.Driver
	start  func(context.Context, oracle.NodeSpec, int) (oracle.Node, error)
	starts atomic.Int32
}

func (d *driver) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	return d.start(ctx, spec, int(d.starts.Add(1)))
}

// StartWith returns d with another Start. n counts the starts from 1.
func StartWith(d oracle.Driver, start func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error)) oracle.Driver {
	return &driver{Driver: d, start: start}
}

// BeforeStart returns d with a function that is called before each start. n counts the starts from 1.
func BeforeStart(d oracle.Driver, before func(ctx context.Context, n int)) oracle.Driver {
	return StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, n int) (oracle.Node, error) {
		before(ctx, n)
		return d.Start(ctx, spec)
	})
}

// Wrapping returns d with a wrapper around each node.
func Wrapping(d oracle.Driver, wrap func(oracle.Node) oracle.Node) oracle.Driver {
	return StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		node, err := d.Start(ctx, spec)
		if err != nil {
			return nil, err
		}
		return wrap(node), nil
	})
}

// Configured returns d with more directives for each server.
func Configured(d oracle.Driver, directives ...[2]string) oracle.Driver {
	return StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
		spec.Directives = slices.Concat(spec.Directives, directives)
		return d.Start(ctx, spec)
	})
}

// Quirks returns the known bugs of Redis.
func Quirks(t testing.TB) *quirks.List {
	t.Helper()
	list, err := quirks.Load()
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// Scale returns a size of a test, such as its number of seeds: long if the long tests are enabled, and otherwise quick.
func Scale(quick, long uint64) uint64 {
	if longtest.Enabled() {
		return long
	}
	return quick
}
