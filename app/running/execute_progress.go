package running

import (
	"context"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/app/doctor"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/report"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// printHead prints the first lines of the report, which name the servers and what the probe found. It returns the printer for the rest.
func (r *opened) printHead(ctx context.Context) report.Printer {
	s, out := r.suite, r.Output.Printer()
	out.Begin(len(r.Cases)*len(s.Modes()), r.headline(ctx))
	for _, mode := range s.Modes() {
		for _, c := range r.Cases {
			report.Expect(out, c.Name(), mode, costOf(c))
		}
	}
	if s.Target.Identity().FindsLeaks {
		out.Note("the target is a sanitizer build: its servers are ended cleanly, and their leaks count")
	}
	if r.allCases && !r.episodes.Bus.Searches() {
		out.Note(unsafeNote())
	}
	for _, line := range doctor.Problems(s.Probed) {
		out.Note(line)
	}
	if n := s.Slowdown(); n > 1 && r.Output.Verbose {
		out.Note(doctor.SlowNote(n))
	}
	for _, line := range s.Baseline.OtherServers(s.Target.Identity()) {
		out.Note(line)
	}
	if r.builds.Target != "" && r.builds.Reference != "" {
		out.Note("builds: " + r.builds.Target + " against " + r.builds.Reference)
	}
	return out
}

func (r *opened) headline(ctx context.Context) string {
	target, line := r.suite.Target.Identity().Short(), r.suite.Headline(r.Servers.Oracle)
	switch {
	case allTargetOnly(r.Cases):
		line = target + " alone: it must survive, keep answering and restart"
	case needNoOracle(r.Cases) && profile.OfFolder(r.Cases[0].Name()) == profile.Node:
		line = "oracle: the answers in the cases, target: " + target
	case needNoOracle(r.Cases):
		line = "oracle: the recorded answers of servers that have each fix, target: " + target
	case r.Output.Verbose:
		line = r.suite.Details()
	}
	if transport.In(ctx) != nil {
		line += ", over TLS"
	}
	return line
}

// unsafeNote tells the user that a run of all cases leaves out the unsafe ones, and how to run those.
func unsafeNote() string {
	cases, err := selection.Unsafe()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d unsafe cases are not part of this run, because they break Redis itself; --profile unsafe runs them on the target alone", len(cases))
}

// allTargetOnly reports whether no case compares answers.
func allTargetOnly(cases []*scenario.Case) bool {
	return len(cases) > 0 && !slices.ContainsFunc(cases, func(c *scenario.Case) bool { return !c.Header.TargetOnly })
}

// countersStatus is the part of the progress line that counts the cases which are being rerun because a server's counter, such as one in INFO,
// differs between the builds.
func countersStatus(cases int64) string {
	if cases == 0 {
		return ""
	}
	return fmt.Sprintf("counters: %d in reruns", cases)
}

// announceRetries returns the callback for a result that still has to be confirmed. The callback prints one line for each of the first few causes; the
// end of the run lists them all. If quiet is set, it prints no line: a terminal counts such cases in its progress line, and a public log must wait to
// see whether the reference fails too.
func announceRetries(out report.Printer, quiet bool) func(*verdict.Result) {
	const maxLines, maxCause = 5, 120
	announced := map[string]bool{}
	return func(r *verdict.Result) {
		if r.Verdict == verdict.Pass { // the steps have passed, and only a counter that differs awaits reruns
			report.Held(out, r.Case, r.Mode)
			return
		}
		report.Pending(out, r.Case, r.Mode)
		if key := cause.Shown(r); !quiet && !announced[key] && len(announced) < maxLines {
			announced[key] = true
			out.Note(fmt.Sprintf("%-12s %s [%s]  did not pass, will be retried: %s", "retry", r.Case, r.Mode,
				safetext.Ellipsis(safetext.Line(r.Cause), maxCause)))
		}
	}
}
