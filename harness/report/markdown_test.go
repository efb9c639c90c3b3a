package report

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/oracle"
)

// This is the complete summary of a run, as it appears on the page of a CI job.
func TestMarkdownGolden(t *testing.T) {
	s := caused()
	s.Shard, s.Interrupted, s.Stopped = "2/4", true, "--max-time 10m0s"
	s.NotRun = strings.Fields("a/a a/b a/c a/d a/e a/f a/g a/h a/i a/j a/k a/l")
	s.Unsteady = map[string]string{"redirect/pass": "fail: it was late"}
	s.Causes[0].Title = "odd `` text"
	golden(t, "run.md", string(must(Markdown(upgraded(s)))))
}

// GitHub rejects a summary of more than a megabyte, and then shows nothing.
func TestMarkdownOfManyCauses(t *testing.T) {
	s := caused()
	long := strings.Repeat("x", 10_000)
	for i := range 1000 {
		s.Causes = append(s.Causes, evidence.CauseEntry{Cause: strconv.Itoa(i), Kind: "divergence", Title: long, Count: 1, Case: "redirect/fail", Line: 53, ReplayCmd: "slotdiff replay " + long})
	}
	got := must(Markdown(s))
	if len(got) > 1<<20 || !strings.Contains(string(got), "952 more are in report.html") {
		t.Errorf("%d bytes", len(got))
	}
}

func TestMarkdownOutcome(t *testing.T) {
	for _, tc := range []struct {
		change func(*evidence.Summary)
		want   string
	}{
		{func(*evidence.Summary) {}, "1 crash or hang of the target, 1 new difference, 1 fault of the reference, 1 unclear case, in 4 of 7 cases"},
		{func(s *evidence.Summary) { s.Causes, s.Cases, s.ExitCode = s.Causes[2:], s.Cases[3:4], 0 }, "passed"},
		{func(s *evidence.Summary) { s.Causes, s.Cases, s.ExitCode = nil, nil, 3 }, "incomplete"},
		{func(s *evidence.Summary) { s.Causes, s.Cases, s.ExitCode, s.Interrupted = nil, nil, 3, true }, "incomplete"},
	} {
		s := caused()
		tc.change(s)
		got := must(Markdown(s))
		if first := firstLine(string(got)); first != "## slotdiff run: "+tc.want {
			t.Errorf("%s, want %s", first, tc.want)
		}
	}
}

// However much there is to say about a green run, little of it shows before the fold, and no doubt about the coverage is left out.
func TestGreenSummaryIsShort(t *testing.T) {
	s := caused()
	s.Causes, s.Cases, s.ExitCode, s.Shard = s.Causes[2:], s.Cases[3:4], 0, "2/4"
	s.Builds = evidence.Builds{Reference: "../base/server at 0123456ab", Target: "./server at ba6543210"}
	s.Outcomes.Steps, s.Unsteady = outcome.Tally{outcome.Equal: 90, outcome.ReferenceLacks: 10}, map[string]string{"x/y": "late"}
	names := strings.Fields(strings.Repeat("name ", 40))
	gaps := slices.Repeat([]evidence.Gap{{File: "a.c", Function: "vote", Lines: []int{3, 5, 7}}}, 40)
	s.Untested = &evidence.Untested{
		Commands: &evidence.Names{Compared: true, New: names, Unused: names},
		Coverage: &evidence.Coverage{
			Servers: 9, Lost: 1, Changes: &evidence.Changes{Since: "abc", Lines: 150, Gaps: gaps, Uncounted: gaps, Stale: names, Unmeasured: names},
		},
	}
	shown, folded, _ := strings.Cut(string(must(Markdown(s))), "</summary>")
	if n := len(strings.Fields(shown)); n > maxWords {
		t.Errorf("%d words:\n%s", n, shown)
	}
	contains(t, shown, "passed", "`./server at ba6543210` against `../base/server at 0123456ab`: 90 of 100 steps compared",
		"lacks the coverage of 1 of 9 servers", "only that of shard 2/4", "120 may not have run: `a.c:3,5,… vote`")
	contains(t, folded, "Changed, but on lines without a counter", "| 10 | the reference lacks a feature |")
}

func TestNoTwoEntriesHaveOneTitle(t *testing.T) {
	s := &evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity)}
	d := verdict.Cause{Key: "divergence EVAL: integer of another value", Title: "EVAL: :0, not :1", Line: 1, Subject: "EVAL", Want: ":1", Got: ":0"}
	s.Causes = []evidence.CauseEntry{{Cause: d.Key}}
	for _, script := range []string{"x", "y"} {
		steps := []evidence.Phase{{Bad: []evidence.StepEntry{{Line: 1, Text: "a EVAL " + script + " 0"}}}}
		s.Cases = append(s.Cases, evidence.CaseEntry{Case: "a/" + script, Differences: []verdict.Cause{d}, Phases: steps})
	}
	contains(t, string(must(Markdown(s))), "before `:1`** (`a/x, line 1`)", "before `:1`** (`a/y, line 1`)")
}

func TestHarnessErrorIsNoChange(t *testing.T) {
	s := &evidence.Summary{Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity), ExitCode: outcome.ExitInconclusive}
	s.Cases = []evidence.CaseEntry{{Case: "x/y", Verdict: verdict.Unknown, Cause: "no free port"}}
	for _, page := range []string{string(must(Markdown(s))), string(must(HTML(s)))} {
		if !strings.Contains(page, "no free port") || strings.Contains(page, "Changes<") || strings.Contains(page, "1 change") {
			t.Error(page)
		}
	}
}

// An entry shows the node's files and the last packet with a body, however long ago, and marks what it leaves out.
func TestTranscriptKeepsTheSetUp(t *testing.T) {
	passed := []evidence.Brief{
		{Line: 1, Text: "node a", Input: "the table"},
		{Line: 2, Text: "p send PING", Input: "gossip old"},
		{Line: 3, Text: "p send PING", Input: "gossip new"},
	}
	for line := 4; line < 4+leadUp; line++ {
		passed = append(passed, evidence.Brief{Line: line, Text: "a PING"})
	}
	got := transcript(&evidence.CaseEntry{Phases: []evidence.Phase{{Passed: passed}}}, &evidence.StepEntry{Line: 20, Text: "a DBSIZE"})
	want := "node a\n    the table\n…\np send PING\n    gossip new\n" + strings.Repeat("a PING\n", leadUp) + "a DBSIZE"
	if text := strings.Join(got, "\n"); text != want {
		t.Errorf("got\n%s\nwant\n%s", text, want)
	}
}

func TestEntryShowsTheCellOfARow(t *testing.T) {
	const key = "divergence DEL: integer, not -ASK"
	cell := verdict.Cell{Call: "DEL k", Situation: "migrating+plain", Want: "-ASK", Got: ":0"}
	got := string(must(Markdown(&evidence.Summary{Causes: []evidence.CauseEntry{{Cause: key}}, Cases: []evidence.CaseEntry{{
		Differences: []verdict.Cause{{Key: key, Title: "DEL", Line: 1, Cell: cell}},
		Phases:      []evidence.Phase{{Bad: []evidence.StepEntry{{Line: 1, Text: "a row DEL"}}}},
	}}})))
	if !strings.Contains(got, "DEL k\n   (the slot is migrating)") || !strings.Contains(got, "- -ASK\n   + :0") {
		t.Error(got)
	}
}

// A heading says what was asked: the directive, the command that a script reads, or an option that is now accepted.
func TestHeadingsNameTheRequest(t *testing.T) {
	option := verdict.Cell{Call: "COPY k l DB 1", Options: "DB"}
	for _, tc := range []struct {
		subject, step, got string
		cell               verdict.Cell
		want               string
	}{
		{"CONFIG GET", "a CONFIG GET databases", ":4", verdict.Cell{}, "The answer to `CONFIG GET databases`"},
		{"EVAL", `a EVAL "redis.call('cluster', 'myshardid')" 0`, ":4", verdict.Cell{}, "a script that reads `CLUSTER MYSHARDID`"},
		{"COPY", "a row COPY", ":1", option, "New or changed options of `COPY`: `DB`"},
		{"SCAN", "a row SCAN", "end", verdict.Cell{Call: "SCAN 0", Want: "*2\n-ERR\nend", Got: "*2\nend"}, "`SCAN 0` lacks the line `-ERR`"},
		{"SCAN", "a row SCAN", "new", verdict.Cell{Call: "SCAN 0", Want: "*2\n-ERR", Got: "*2\nnew\n-ERR"}, "`SCAN 0` also has the line `new`"},
		{"COPY", "a row COPY", "-TRYAGAIN", option, "The answer to `COPY k l DB 1`"},
	} {
		key := "divergence " + tc.subject + ": another, not -ERR"
		got := string(must(Markdown(&evidence.Summary{
			Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity), Causes: []evidence.CauseEntry{{Cause: key}},
			Cases: []evidence.CaseEntry{{
				Differences: []verdict.Cause{{Key: key, Title: "t", Line: 1, Subject: tc.subject, Want: "-ERR", Got: tc.got, Cell: tc.cell}},
				Phases:      []evidence.Phase{{Bad: []evidence.StepEntry{{Line: 1, Text: tc.step}}}},
			}},
		})))
		if !strings.Contains(got, tc.want) {
			t.Errorf("no %q in\n%s", tc.want, got)
		}
	}
}

func TestNewDirectiveIsNamed(t *testing.T) {
	const key = "divergence CONFIG GET: array of another value"
	cell := verdict.Cell{Call: "CONFIG GET fast", Situation: "own+keys"}
	got := string(must(Markdown(&evidence.Summary{
		Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity), Causes: []evidence.CauseEntry{{Cause: key}},
		Cases: []evidence.CaseEntry{{
			Differences: []verdict.Cause{{Key: key, Title: "t", Line: 1, Subject: "CONFIG GET", Want: "*0", Got: "*2", Cell: cell, Added: "directive fast"}},
			Phases:      []evidence.Phase{{Bad: []evidence.StepEntry{{Line: 1, Text: "a row CONFIG GET", Oracle: new(evidence.AnswerEntry)}}}},
		}},
	})))
	if !strings.Contains(got, "`fast` is a new directive") || strings.Contains(got, "the keys") {
		t.Error(got)
	}
}

// What follows the reply in a cell is no answer, and no answer makes a command new: only the tables do.
func TestHeadingsNameEffectsAndNewCommands(t *testing.T) {
	for _, tc := range []struct{ classes, want, got, heading string }{
		{"text", "counted: keyspace_hits:1", "counted: nothing more", "What `DEL k` adds to the counts in `INFO`: now nothing more, before `keyspace_hits:1`"},
		{"text", "replicated: DEL k", "replicated: UNLINK k", "What a replica receives for `DEL k`: now `UNLINK k`, before `DEL k`"},
		{"text", "afterwards: myself,master -", "afterwards: myself,slave $p.id", "The node's flags, master and slots after `DEL k`"},
		{"integer, not -ERR unknown command", "-ERR unknown command", ":1", "The answer to `DEL k`: now `:1`, before `-ERR unknown command`"},
	} {
		key := "divergence DEL: " + tc.classes
		got := string(must(Markdown(&evidence.Summary{
			Live: true, Oracle: new(oracle.Identity), Target: new(oracle.Identity), Causes: []evidence.CauseEntry{{Cause: key}},
			Cases: []evidence.CaseEntry{{
				Differences: []verdict.Cause{{Key: key, Title: "t", Line: 1, Subject: "DEL", Want: tc.want, Got: tc.got, Cell: verdict.Cell{Call: "DEL k"}}},
				Phases:      []evidence.Phase{{Bad: []evidence.StepEntry{{Line: 1, Text: "a row DEL", Oracle: new(evidence.AnswerEntry)}}}},
			}},
		})))
		if !strings.Contains(got, tc.heading) {
			t.Errorf("no %q in\n%s", tc.heading, got)
		}
	}
}

// A long line that only one side has is often the reason for a failure, such as a server's last words.
func TestLongLineOfOneSideIsShown(t *testing.T) {
	line := "Unrecoverable error: corrupted cluster config file " + strings.Repeat("x", 3*longLine)
	rows := Align(nil, []string{line})
	if got := text(shorten(rows[0].Got)); !strings.HasPrefix(got, line[:longLine]) || len(got) >= len(line) {
		t.Errorf("got %q", got)
	}
}
