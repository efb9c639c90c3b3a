package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// reference returns the identity of the server whose answers count. With --oracle recorded:any there is no single such server, so it returns the
// target's identity.
func (s *Suite) reference() oracle.Identity {
	switch {
	case s.Any != nil:
		return s.Target.Identity()
	case s.Oracle == nil && s.Set == nil:
		return oracle.RecordedRelease()
	}
	return s.Reference
}

// SpeaksValkey reports whether the reference or the target speaks Valkey's dialect of the bus, so that Valkey's own cases apply.
func (s *Suite) SpeaksValkey() bool {
	if s.Probed != nil && s.Probed.Reference != nil {
		return s.Probed.Dialect == bus.Valkey || s.Probed.Reference.Dialect == bus.Valkey
	}
	return feature.DialectOf(s.reference()) == bus.Valkey || s.Probed != nil && s.Probed.Dialect == bus.Valkey
}

// beyondReference returns why a case must be skipped because the reference cannot judge it, and the outcome of its steps. For example,
// the case needs Valkey as the reference. why is "" if the case can run.
func (s *Suite) beyondReference(c *scenario.Case) (why string, reason outcome.Outcome) {
	if c.Header.OwnAnswers || c.Header.TargetOnly {
		return "", ""
	}
	applies := runner.HasBehaviorOf(c, s.reference()) || s.Probed.HasBehaviorOf(c, s.Target.Identity())
	if p, unnamed := s.Probed, (oracle.Identity{}); p != nil && p.Reference != nil {
		applies = !strings.HasPrefix(c.Header.Reference, bus.Valkey.String()) || p.HasBehaviorOf(c, unnamed) || p.Reference.HasBehaviorOf(c, unnamed)
	}
	if !applies {
		return "needs " + strings.Replace(c.Header.Reference, "-", " ", 1) + " as the reference", outcome.ReferenceLacks
	}
	if b := s.knownFault(c); b != nil && s.IsRecordedBuild() {
		return s.failsHere(b), outcome.ReferenceBug
	}
	return "", ""
}

// knownFault returns the known bug that makes the reference's release fail in a case, such as a crash, or nil.
func (s *Suite) knownFault(c *scenario.Case) *bugs.Bug {
	for _, b := range bugs.Met(c) {
		fails := b.Effect != bugs.Wrong && b.Differs == nil // otherwise the case records the bug's answers
		if fails && b.Affects(s.reference()) && s.Any == nil {
			return b
		}
	}
	return nil
}

// knownFaultOf is [Suite.knownFault] for the case that has produced the result r.
func (s *Suite) knownFaultOf(r *verdict.Result) *bugs.Bug {
	if bugs.InCase(r.Case) == nil {
		return nil
	}
	ran := &scenario.Case{Path: r.Case}
	if c, err := scenario.Parse(r.Case, r.CaseText); err == nil {
		ran.Header = c.Header
	}
	return s.knownFault(ran)
}

func (s *Suite) failsHere(b *bugs.Bug) string {
	return "the reference fails here: " + b.ReleaseOf(s.reference()).Title() + " has bug " + b.Name
}

// nameKnownFault turns a result into a skip if the reference has failed in it, and its release series has a known bug in that case. The recorded build
// skips such a case without running it, so another build of the series should not make the run inconclusive. It does nothing with --new.
func (s *Suite) nameKnownFault(r *verdict.Result) {
	b, ruling := s.knownFaultOf(r), r.Ruling()
	if b == nil || s.ReferenceKind() == refkind.OtherBuild || ruling != outcome.Inherited && ruling != outcome.Fixed ||
		r.Counts().ExitCode(outcome.PolicyFor(refkind.OtherBuild)) != outcome.ExitOK {
		return
	}
	r.Steps = slices.DeleteFunc(r.Steps, func(st verdict.Step) bool { return st.Outcome == ruling })
	judge.Dismiss(r, s.failsHere(b))
	r.Unreached = outcome.ReferenceBug
}

// bugsSkippedFor names the bug of the reference for each case that was skipped for one.
func (s *Suite) bugsSkippedFor(results []*verdict.Result) (names []string) {
	for _, r := range results {
		if r.Unreached == outcome.ReferenceBug {
			names = append(names, s.knownFaultOf(r).Name)
		}
	}
	return names
}

// recordedLacks returns the features whose commands a recorded reference does not have. With --oracle recorded:any, it returns the features that any
// one of the recorded servers lacks.
func recordedLacks(s *Sides) (lacks feature.Set) {
	sets := s.Any
	if s.Set != nil {
		sets = witness.References{s.Set}
	}
	for _, set := range sets {
		for name := range strings.SplitSeq(set.Lacks, ",") {
			f, _ := feature.Parse(name) // a later release may know more features
			lacks |= f
		}
	}
	return lacks
}

// knownFaultsNote sums up the cases that were skipped because the reference fails in them. names has the bug of each. The note is empty if
// there are none.
func knownFaultsNote(reference oracle.Identity, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("cases skipped because %s fails in them: %d (known bugs: %s)",
		reference.Short(), len(names), strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ", "))
}

// changedNotes returns notes on the cases in which the recorded answer was used, because the live reference is another patch release than the
// recorded one and answered differently. The first note counts those cases, and the others name the first few.
func changedNotes(substitute oracle.Identity, results []*verdict.Result) (notes []string) {
	const shown = 10
	for _, r := range results {
		if r.Changed != "" {
			notes = append(notes, "  "+r.Case+": "+safetext.Ellipsis(safetext.Line(r.Changed), 200))
		}
	}
	if notes == nil {
		return nil
	}
	head := fmt.Sprintf("%s may have changed its answer in %s, so the recorded answer was used; see changed_in_redis in summary.json",
		substitute.Short(), plural.Of(len(notes), "case"))
	return append([]string{head}, notes[:min(shown, len(notes))]...)
}

// ownFaultsNote sums up the cases in which the target fails because of a known bug of the release that it identifies as. It is empty if there are
// none.
func ownFaultsNote(target oracle.Identity, results []*verdict.Result) string {
	var release bugs.Release
	cases := 0
	for _, r := range results {
		for _, c := range r.Causes {
			if b := bugs.Named(c.Bug); b != nil && c.Known == "" && b.Effect != bugs.Wrong && b.Affects(target) && r.Profile != profile.Fixes {
				cases, release = cases+1, b.ReleaseOf(target)
				break
			}
		}
	}
	if cases == 0 {
		return ""
	}
	return fmt.Sprintf("cases that fail for known bugs of %s: %d; the baseline line \"skip | bugs=%s | REASON\" skips them",
		release.Title(), cases, release.Series())
}

// byAgreement counts, for each recorded real server, the cases in which it answers as the target does. It lists the servers with the highest count
// first.
func byAgreement(results []*verdict.Result) (servers []string, counts map[string]int) {
	counts = map[string]int{}
	for _, r := range results {
		for _, server := range r.Agreeing {
			if counts[server]++; counts[server] == 1 {
				servers = append(servers, server)
			}
		}
	}
	slices.SortStableFunc(servers, func(a, b string) int { return counts[b] - counts[a] })
	return servers, counts
}

// closestNote names the real server that the target resembles most. It is empty unless the run compared with all of them.
// A case can have the right replies and still not pass, for example if it breaks an invariant, so the note gives both counts.
func closestNote(results []*verdict.Result) string {
	servers, counts := byAgreement(results)
	if len(servers) == 0 {
		return ""
	}
	closest, passed := servers[0], 0
	for _, r := range results {
		if r.Verdict == verdict.Pass && slices.Contains(r.Agreeing, closest) {
			passed++
		}
	}
	parts := []string{fmt.Sprintf("its replies match in %s, and %d of those passed every check", plural.Of(counts[closest], "case"), passed)}
	for _, server := range servers[1:] {
		parts = append(parts, fmt.Sprintf("%s matches in %d", server, counts[server]))
	}
	return fmt.Sprintf("closest reference: %s (%s)", closest, strings.Join(parts, "; "))
}
