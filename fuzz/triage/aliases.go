// Package triage (not meant for import) has the names by which code outside fuzz reaches package fuzz/internal/triage.
package triage

import (
	"github.com/slotdiff/slotdiff/fuzz/internal/triage"
	"github.com/slotdiff/slotdiff/oracle"
)

type (
	// Candidate is [triage.Candidate].
	Candidate = triage.Candidate
	// Group is [triage.Group].
	Group = triage.Group
	// Kind is [triage.Kind].
	Kind = triage.Kind
	// Options is [triage.Options].
	Options = triage.Options
	// Triage is [triage.Triage].
	Triage = triage.Triage
)

// The kinds of finding.
const (
	Divergence    = triage.Divergence
	OracleCrash   = triage.OracleCrash
	OracleHang    = triage.OracleHang
	OracleCorrupt = triage.OracleCorrupt
	TargetCrash   = triage.TargetCrash
	TargetHang    = triage.TargetHang
	Invariant     = triage.Invariant
)

// New is [triage.New].
func New(opts Options) *Triage { return triage.New(opts) }

// Watch is [triage.Watch].
func Watch(d oracle.Driver) oracle.Driver { return triage.Watch(d) }
