// Package bugs lets commands read and replay the folders of --bugs. Package fuzz/internal/tracker has their rules.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package bugs

import (
	"context"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/internal/subject"
	"github.com/slotdiff/slotdiff/fuzz/internal/tracker"
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
)

type (
	// Answer is [tracker.Answer].
	Answer = tracker.Answer
	// Replayer is [tracker.Replayer].
	Replayer = tracker.Replayer
	// Bug is [tracker.Bug].
	Bug = tracker.Bug
	// Collection is [tracker.Collection].
	Collection = tracker.Collection
	// Effort is [tracker.Effort].
	Effort = tracker.Effort
	// Reproducer is [tracker.Reproducer].
	Reproducer = tracker.Reproducer
	// Result is [tracker.Result].
	Result = tracker.Result
)

// The answers to whether a target has a bug.
const (
	Yes     = tracker.Yes
	No      = tracker.No
	Unknown = tracker.Unknown
)

// The kinds of reproducer.
const (
	Case     = tracker.Case
	Schedule = tracker.Schedule
	Trace    = tracker.Trace
)

// The pages of a collection and of a bug.
const (
	IndexFile = tracker.IndexFile
	PageFile  = tracker.PageFile
)

// Load is [tracker.Load].
func Load(dir string) (*Collection, error) { return tracker.Load(dir) }

// Folders is [tracker.Folders].
func Folders(dir string) (folders []string) { return tracker.Folders(dir) }

// IsFolder is [tracker.IsFolder].
func IsFolder(dir string) bool { return tracker.IsFolder(dir) }

// ReproducerIn is [tracker.ReproducerIn].
func ReproducerIn(dir string) string { return tracker.ReproducerIn(dir) }

// Reproducers is [tracker.Reproducers].
func Reproducers(folder string) (files []string) { return tracker.Reproducers(folder) }

// FixedReproducers is [tracker.FixedReproducers].
func FixedReproducers(dir string) (files, problems []string) { return tracker.FixedReproducers(dir) }

// KindOfFile is [tracker.KindOfFile].
func KindOfFile(file string) tracker.Kind { return tracker.KindOfFile(file) }

// ReadFile is [tracker.ReadFile].
func ReadFile(file string) (*Bug, error) { return tracker.ReadFile(file) }

// Replay is [tracker.Replay].
func Replay(ctx context.Context, replayer Replayer, b *Bug, effort Effort) (r Result) {
	return tracker.Replay(ctx, replayer, b, effort)
}

// ReplayerOf returns what runs the traces or the schedules of an engine until ctx ends. It is nil for an engine that reports cases.
func ReplayerOf(ctx context.Context, eng campaign.Engine, opts triage.Options) Replayer {
	if opts.Engine, _ = eng.(subject.Engine); opts.Engine == nil {
		return nil
	}
	t := triage.New(opts)
	context.AfterFunc(ctx, t.Stop)
	return t.Bench()
}
