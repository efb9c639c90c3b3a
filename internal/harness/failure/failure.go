// Package failure says whether two servers have crashed, hung or broken an invariant in the same way.
//
// It does not say who is to blame: package judge does.
package failure

import (
	"regexp"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/crash"
)

// Signature is the same for servers that fail in the same way, whichever side they are on. It is empty for one that has not failed.
type Signature string

var digits = regexp.MustCompile(`[0-9]+`)

// Of returns the signature of a fault, which may be nil. log is that of its node, if there is one.
func Of(f *verdict.Fault, log string) Signature {
	if f == nil || f.Kind == verdict.FaultHarness {
		return ""
	}
	if f.Kind == verdict.FaultHang {
		return Signature(f.Kind)
	}
	texts := []string{f.Detail} // a server that crashed as it started left no other log
	if f.Kind == verdict.FaultCrash {
		texts = []string{log, f.Detail}
	}
	for _, text := range texts {
		if report := crash.Final(text); f.Report == "" && report != nil && report.Key() != "" {
			return Signature(string(verdict.FaultCrash) + " " + report.Key())
		}
	}
	how, _, _ := strings.Cut(f.Detail, "\n")
	return Signature(string(f.Kind) + " " + digits.ReplaceAllString(how, "N"))
}
