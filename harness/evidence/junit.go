package evidence

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/jstemmer/go-junit-report/v2/junit"

	"github.com/slotdiff/slotdiff/harness/scenario/contract"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// WriteJUnit writes a run as JUnit XML, with one suite and a test case for each case and mode. A fail is a failure. Unknown and
// oracle-fault are errors, because they say nothing about the target. Known passes with a note. The suite's output lists the causes and the
// cases that were not run. If the exit code is not 0, at least one test case has a failure or an error.
//
// The output conforms to the strictest schema, junit-10.xsd of Jenkins' xUnit plugin, which has no status attribute for a test case and no
// total of skipped cases.
func WriteJUnit(w io.Writer, s *Summary) error {
	suite := junit.Testsuite{Name: s.SuiteID, Time: seconds(s.DurationMS), Timestamp: s.StartedUTC}
	suite.AddProperty("packet_id", contract.Packet)
	suite.AddProperty("run_id", s.RunID)
	suite.AddProperty("command", s.Command)
	suite.AddProperty("witness", s.Witness)
	if s.Oracle != nil {
		suite.AddProperty("oracle", clean(s.Oracle.String()))
	}
	if s.Target != nil {
		suite.AddProperty("target", clean(s.Target.String()))
	}
	for _, c := range bySeverity(s) {
		tc := junitCase(c)
		if why := s.Unsteady[c.Case]; why != "" {
			tc.SystemOut = &junit.Output{Data: clean("flaky: " + why)}
		}
		suite.AddTestcase(tc)
	}
	if s.ExitCode != outcome.ExitOK && suite.Failures+suite.Errors == 0 {
		suite.AddTestcase(junitEnding(s))
	}
	if text := suiteOverview(s); text != "" {
		suite.SystemOut = &junit.Output{Data: clean(text)}
	}
	var all junit.Testsuites
	all.Name, all.Time = "slotdiff "+s.Command, suite.Time
	all.AddSuite(suite)
	all.Skipped = 0
	return all.WriteXML(w)
}

// bySeverity lists the cases that need attention in the order of the summary's causes, and then the others.
func bySeverity(s *Summary) []*CaseEntry {
	position := map[string]int{}
	for i := range s.Causes {
		position[s.Causes[i].Cause] = i - len(s.Causes)
	}
	list, first := make([]*CaseEntry, len(s.Cases)), map[*CaseEntry]int{}
	for i := range s.Cases {
		c := &s.Cases[i]
		list[i] = c
		for _, key := range c.Causes {
			if c.Bad() {
				first[c] = min(first[c], position[key])
			}
		}
	}
	slices.SortStableFunc(list, func(a, b *CaseEntry) int { return first[a] - first[b] })
	return list
}

func junitCase(c *CaseEntry) junit.Testcase {
	tc := junit.Testcase{
		Name:      fmt.Sprintf("%s [%s]", c.Case, c.Mode),
		Classname: c.Scenario,
		Time:      seconds(c.DurationMS),
	}
	result := &junit.Result{Message: clean(c.Cause), Type: c.Reason}
	switch c.Verdict {
	case verdict.Fail:
		result.Data = clean(shortDiff(c))
		tc.Failure = result
	case verdict.Unknown, verdict.OracleFault:
		result.Data = clean(shortDiff(c))
		result.Type = string(c.Verdict)
		tc.Error = result
	case verdict.Skip:
		if c.FailsAsNotRun {
			result.Type = "not-run"
			tc.Failure = result
		} else {
			tc.Skipped = result
		}
	case verdict.Known:
		tc.SystemOut = &junit.Output{Data: clean("known divergence: " + c.Cause + "\n" + shortDiff(c))}
	}
	return tc
}

// junitEnding returns the test case for a run that fails as a whole, such as a merge that lacks a shard. A reader of JUnit sees no exit code, and
// would otherwise show that all has passed.
func junitEnding(s *Summary) junit.Testcase {
	why := cmp.Or(s.Error, s.Stopped, s.Outcomes.Doubt(s.Policy), outcome.ExitMeanings[s.ExitCode])
	result := &junit.Result{Message: clean(fmt.Sprintf("exit code %d: %s", s.ExitCode, why)), Type: "exit-code"}
	return junit.Testcase{Name: "exit code", Classname: s.SuiteID, Time: seconds(0), Error: result}
}

// maxJUnitDiff keeps the file below the 30 MB that GitLab takes, even if every case fails in both modes.
const maxJUnitDiff = 6 << 10

func shortDiff(c *CaseEntry) string {
	text := DiffText(c)
	if len(text) <= maxJUnitDiff {
		return text
	}
	return safetext.Prefix(text, maxJUnitDiff) + "\n… (the rest is in diff.txt in the run directory)\n"
}

// suiteOverview lists the causes of a run with their replay commands, and the cases that were not run.
func suiteOverview(s *Summary) string {
	var b strings.Builder
	for i := range s.Causes {
		c := &s.Causes[i]
		fmt.Fprintf(&b, "%s (%s), %s: %s\n", c.Kind, causekey.SeverityOf(c.Cause), plural.Of(c.Count, "case"), c.Title)
		if c.Known != "" {
			fmt.Fprintf(&b, "  known   %s\n", c.Known)
		}
		fmt.Fprintf(&b, "  replay  %s\n", c.ReplayCmd)
	}
	if len(s.NotRun) > 0 {
		fmt.Fprintf(&b, "%s not run: %s\n", plural.Of(len(s.NotRun), "case"), strings.Join(s.NotRun, " "))
	}
	return b.String()
}

func seconds(ms int64) string { return fmt.Sprintf("%d.%03d", ms/1000, ms%1000) }

// clean replaces what XML 1.0 cannot hold, and what would end a CDATA section.
func clean(s string) string {
	s = strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || r >= 0x20 && r != unicode.ReplacementChar && (r < 0xfffe || r > 0xffff) {
			return r
		}
		return '?'
	}, s)
	return strings.ReplaceAll(s, "]]>", "]] >")
}
