package triage

import (
	"crypto/sha256"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/harness/failure"
	"github.com/slotdiff/slotdiff/internal/harness/judge"
	"github.com/slotdiff/slotdiff/oracle"
)

// Investigation is [triage.Investigation].
//
// Deprecated: only the fuzzers of slotdiff use it.
type Investigation = triage.Investigation

// Memory is [triage.Memory].
//
// Deprecated: only the fuzzers of slotdiff use it.
type Memory = triage.Memory

// Pair is [triage.Pair].
//
// Deprecated: only the fuzzers of slotdiff use it.
type Pair = triage.Pair

// Subject is [triage.Subject].
//
// Deprecated: only the fuzzers of slotdiff use it.
type Subject = triage.Subject

// DefaultTimes is [triage.DefaultTimes].
//
// Deprecated: only the fuzzers of slotdiff use it.
const DefaultTimes = triage.DefaultTimes

// SmallBudget is [triage.SmallBudget].
//
// Deprecated: only the fuzzers of slotdiff use it.
const SmallBudget = triage.SmallBudget

// CanAsk is [triage.CanAsk].
//
// Deprecated: only the fuzzers of slotdiff use it.
func CanAsk(reference, target oracle.Driver) bool { return triage.CanAsk(reference, target) }

// HasFailed is [triage.HasFailed].
//
// Deprecated: only the fuzzers of slotdiff use it.
func HasFailed(d oracle.Driver, want failure.Signature) bool { return triage.HasFailed(d, want) }

// Judge is [triage.Judge].
//
// Deprecated: only the fuzzers of slotdiff use it.
func Judge(b *baseline.Baseline, c *scenario.Case, res *verdict.Result) (key string, accepted bool) {
	return triage.Judge(b, c, res)
}

// Masked is [triage.Masked].
//
// Deprecated: only the fuzzers of slotdiff use it.
func Masked(c *scenario.Case, res *verdict.Result) bool { return triage.Masked(c, res) }

// NewPair is [triage.NewPair].
//
// Deprecated: only the fuzzers of slotdiff use it.
func NewPair(cfg runner.Config, b *baseline.Baseline, unrecorded bool) *Pair {
	return triage.NewPair(cfg, b, unrecorded)
}

// ResultOf is [triage.ResultOf].
//
// Deprecated: only the fuzzers of slotdiff use it.
func ResultOf(s Subject, input [sha256.Size]byte, began time.Time) *verdict.Result {
	return triage.ResultOf(s, input, began)
}

// Ruled is [triage.Ruled].
//
// Deprecated: only the fuzzers of slotdiff use it.
func Ruled(t judge.Tally, class judge.Class) Group { return triage.Ruled(t, class) }
