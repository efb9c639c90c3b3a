package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

// sides names the two servers that were compared.
func sides(s *evidence.Summary) (target, against string) {
	name := func(id *oracle.Identity, none string) string {
		if id == nil || id.Short() == "" {
			return none
		}
		return id.Short()
	}
	target = cmp.Or(s.Builds.Target, name(s.Target, "the target"))
	if against = cmp.Or(s.Builds.Reference, name(s.Oracle, strings.TrimPrefix(s.Witness, "recorded "))); target == against {
		target += ", as the target"
	}
	return target, against
}

// worst is the most severe verdict of the run.
func worst(s *evidence.Summary) verdict.Verdict {
	if _, failing := s.CountNotRun(); failing > 0 {
		return verdict.Fail
	}
	for _, v := range []verdict.Verdict{verdict.Fail, verdict.OracleFault, verdict.Unknown} {
		if s.Counts[v] > 0 {
			return v
		}
	}
	if s.Counts[verdict.Pass]+s.Counts[verdict.Known] == 0 {
		return verdict.Skip
	}
	return verdict.Pass
}

// headline is the verdict on the run in one sentence.
func headline(s *evidence.Summary) string {
	n, all := s.Counts, len(s.Cases)
	fail, known, undecided := n[verdict.Fail], n[verdict.Known], n[verdict.Unknown]+n[verdict.OracleFault]
	_, failing := s.CountNotRun()
	switch {
	case all == 0:
		return "No case ran"
	case fail > 0 && s.BetweenReleases():
		return summaryTitle(s)
	case failing > 0:
		return fmt.Sprintf("Of %s, %d failed and %d could not run", plural(all, "case"), fail, failing)
	case n[verdict.Skip] == all:
		return "Every case was skipped"
	case fail == 1 && all == 1:
		return "The case fails"
	case fail == 1:
		return fmt.Sprintf("1 of %d cases fails", all)
	case fail > 0:
		return fmt.Sprintf("%d of %d cases fail", fail, all)
	case undecided > 0:
		return fmt.Sprintf("No case fails, but %d of %d are undecided", undecided, all)
	case known > 0:
		return fmt.Sprintf("No new difference in %d cases, %d known", all-n[verdict.Skip], known)
	case all == 1 && n[verdict.Pass] == 1:
		return "The case passes"
	case n[verdict.Pass] == all:
		return fmt.Sprintf("All %d cases pass", all)
	}
	return fmt.Sprintf("%d of %d cases pass", n[verdict.Pass], all)
}

// Unfinished says why some cases have no result, or returns "".
func (p *pageData) Unfinished() string {
	if !p.Interrupted {
		return ""
	}
	out := "Stopped by " + cmp.Or(p.Stopped, "a signal")
	if n := len(p.NotRun); n > 0 {
		out += fmt.Sprintf(" with %d more to run", n)
	}
	return out
}

// facts are the details of the run: when it ran, how, and against what.
func facts(s *evidence.Summary) []fact {
	out := slices.Concat([]fact{{"compares", s.Meaning}}, counted(s), ruled(s), []fact{{"run", s.RunID}, {"started", s.StartedUTC}})
	if s.Target != nil {
		out = append(out, fact{"target", s.Target.String()})
	}
	if s.Oracle != nil {
		out = append(out, fact{"oracle", s.Oracle.String()})
	} else {
		out = append(out, fact{"oracle", s.Witness + " (none live)"})
	}
	if s.Pace > 1 {
		out = append(out, fact{"clock", fmt.Sprintf("up to %d times real time", s.Pace)})
	}
	if s.Shard != "" {
		out = append(out, fact{"shard", s.Shard})
	}
	if len(s.NotRun) > 0 {
		out = append(out, fact{"not run", strings.Join(s.NotRun, " ")})
	}
	return append(out, fact{"contract", s.PacketID + ", suite " + s.SuiteID}, fact{"exit code", fmt.Sprint(s.ExitCode)})
}
