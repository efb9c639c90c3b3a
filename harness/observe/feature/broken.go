package feature

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/oracle"
)

// BrokenCheck is an invariant that both of two probes have found broken. The cases and the fuzzers usually meet it too, and report it. But it may
// need a key, which they need not write.
type BrokenCheck struct {
	Signature failure.Signature
	// Message is the error of the check.
	Message string
	// Record enters it into the register as a failure of the probe.
	Record func()
}

// BrokenAlone returns the checks that the server breaks, and that another one does not.
func (s *Server) BrokenAlone(other *Server) []BrokenCheck {
	return slices.DeleteFunc(slices.Clone(s.brokenChecks), func(c BrokenCheck) bool { return slices.Contains(other.Broken, c.Signature) })
}

// brokenCheck returns one of the invariants that the prober has found broken. A rerun of its failure probes again, and looks for it alone.
func (p *prober) brokenCheck(ctx context.Context, s failure.Signature) BrokenCheck {
	again := func(ctx context.Context, d oracle.Driver) {
		if found, err := Probe(ctx, d, p.found.prepare); err == nil && slices.Contains(found.Broken, s) {
			register.BuildOf(d).Add(ctx, s, "")
		}
	}
	return BrokenCheck{s, p.messages[s], func() { register.BuildOf(p.driver).Add(register.Probing(ctx, probeName, again), s, "") }}
}
