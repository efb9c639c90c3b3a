package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

// asTarget is added to the target's name if the reference has the same name.
const asTarget = ", as the target"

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
		target += asTarget
	}
	return target, against
}

// worst returns the verdict whose color the run's result is shown in: pass, fail or unknown, according to the exit code.
func worst(s *evidence.Summary) verdict.Verdict {
	return cmp.Or(map[int]verdict.Verdict{outcome.ExitOK: verdict.Pass, outcome.ExitDifferent: verdict.Fail}[s.ExitCode], verdict.Unknown)
}

// headline is the result of the run in a few words.
func headline(s *evidence.Summary) string {
	title := summaryTitle(s)
	if title == endings[s.ExitCode] && s.Campaign == nil {
		title += ": " + cmp.Or(casesByWord(s).String(), "no case ran")
	}
	return strings.ToUpper(title[:1]) + title[1:] + clockWarning(s)
}

// Unfinished says why some cases have no result, or returns "".
func (p *pageData) Unfinished() string {
	if p.Campaign != nil {
		return safetext.EscapeAll(p.Campaign.Incomplete)
	}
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
	out := slices.Concat([]fact{{"compares", s.Meaning}}, counted(s), []fact{{"run", s.RunID}, {"started", s.StartedUTC}})
	if s.Target != nil {
		out = append(out, fact{"target", s.Target.String()})
	}
	if s.Oracle != nil {
		out = append(out, fact{"oracle", s.Oracle.String()})
	} else if s.Campaign == nil {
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
	out = slices.DeleteFunc(out, func(f fact) bool { return f.Value == "" })
	for i := range out {
		out[i].Value = commandOnce(out[i].Value)
	}
	return append(out, fact{"exit code", fmt.Sprint(s.ExitCode)})
}

// commandOnce shortens ", command, command " to ", command " in the identities of cmd: servers in a text. The identities themselves must keep the long
// form, because stored campaigns are matched by it.
func commandOnce(text string) string {
	return strings.ReplaceAll(text, ", command, command ", ", command ")
}
