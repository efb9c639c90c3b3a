// Package mutate (not meant for import) is the former home of package fuzz/cases, for programs that import it from here.
//
// Deprecated: import github.com/slotdiff/slotdiff/fuzz/cases.
package mutate

import (
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
)

// DefaultBatch is [cases.DefaultBatch].
const DefaultBatch = cases.DefaultBatch

// Engine is [cases.Engine].
type Engine = cases.Engine

// New is [cases.New].
func New(env campaign.Env, batch int) (*Engine, error) { return cases.New(env, batch) }
