// Package cause (not meant for import) is the former home of package harness/cause, for programs that import it from here.
//
// Deprecated: import github.com/slotdiff/slotdiff/harness/cause.
package cause

import (
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// Kind is [cause.Kind].
type Kind = cause.Kind

// Cause is [cause.Cause].
type Cause = cause.Cause

// The kinds of finding.
const (
	Divergence    = cause.Divergence
	OracleCrash   = cause.OracleCrash
	OracleHang    = cause.OracleHang
	OracleCorrupt = cause.OracleCorrupt
	TargetCrash   = cause.TargetCrash
	TargetHang    = cause.TargetHang
	Invariant     = cause.Invariant
)

// NotExecuted is [cause.NotExecuted].
const NotExecuted = cause.NotExecuted

// Kinds is [cause.Kinds].
func Kinds() []Kind { return cause.Kinds() }

// Of is [cause.Of].
func Of(c *scenario.Case, res *verdict.Result) []Cause { return cause.Of(c, res) }

// HarnessFailed is [cause.HarnessFailed].
func HarnessFailed(res *verdict.Result) (why string, failed bool) { return cause.HarnessFailed(res) }

// Unexecuted is [cause.Unexecuted].
func Unexecuted(res *verdict.Result) bool { return cause.Unexecuted(res) }

// Difference is [cause.Difference].
func Difference(want, got []string) string { return cause.Difference(want, got) }

// AnswerClass is [cause.AnswerClass].
func AnswerClass(lines []string) string { return cause.AnswerClass(lines) }

// Crash is [cause.Crash].
func Crash(log string) string { return cause.Crash(log) }

// BeforeItRan is [cause.BeforeItRan].
func BeforeItRan(reply string) bool { return cause.BeforeItRan(reply) }

// Fold is [cause.Fold].
func Fold(s string) string { return cause.Fold(s) }
