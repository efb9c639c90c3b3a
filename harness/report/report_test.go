package report

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

var update = flag.Bool("update", false, "rewrite golden files")

// sample is a run with a case of every verdict.
func sample() *evidence.Summary {
	step := func(v verdict.Verdict, want, oracle, target []string) evidence.StepEntry {
		return evidence.StepEntry{
			Line: 53, Text: "a GET foo", Verdict: v, Want: want,
			Oracle: &evidence.AnswerEntry{Lines: oracle, Masks: []string{"ms"}}, Target: &evidence.AnswerEntry{Lines: target},
		}
	}
	entry := func(v verdict.Verdict, name, cause string, bad ...evidence.StepEntry) evidence.CaseEntry {
		e := evidence.CaseEntry{
			Case: name, Scenario: "FR-P2C-007-E003", Contract: "B03", Mode: "strict", Seed: 7, Verdict: v, Cause: cause,
			DurationMS: 420, ReplayCmd: "go run ./cmd/slotdiff replay " + name + " --mode strict --seed 7",
			Artifacts: []string{},
			Phases: []evidence.Phase{
				{Title: "", Verdict: verdict.Pass, Steps: 2, DurationMS: 12},
				{Title: "MOVED names the owner", Verdict: v, Steps: 1 + len(bad), DurationMS: 3, Bad: bad},
			},
		}
		if v == verdict.Fail || v == verdict.Known {
			e.Reason = "cluster.redirect_reply_contract_violation"
			e.Artifacts = []string{"cases/" + name + "/strict/diff.txt"}
		}
		return e
	}
	long := func(s string) []string {
		out := []string{"cluster_state:ok"}
		for range 8 {
			out = append(out, "same")
		}
		return append(out, "cluster_size:"+s, "<end>")
	}
	fault := step(verdict.OracleFault, []string{"+OK"}, []string{}, []string{"+OK"})
	fault.Oracle.Fault = "crash of a: signal: segmentation fault"
	s := &evidence.Summary{
		SchemaVersion: 1, PacketID: "FR-P2C-007", SuiteID: "fr_runtime_phase2c_packet_007", RunID: "20261123T180405Z-run",
		Command: "run", Meaning: "slotnode 0.1 against redis 8.6.3, live, and the recording.", StartedUTC: "2026-11-23T18:04:05.678Z",
		DurationMS: 4200, Live: true, Witness: "redis 8.6.3", ExitCode: 1,
		Oracle: &oracle.Identity{Product: "redis", Version: "8.6.3", How: "process"},
		Target: &oracle.Identity{Product: "slotnode", Version: "0.1", How: "process"},
		Counts: map[verdict.Verdict]int{verdict.Pass: 1, verdict.Fail: 2, verdict.Known: 1, verdict.Skip: 1, verdict.Unknown: 1, verdict.OracleFault: 1},
		Cases: []evidence.CaseEntry{
			entry(verdict.Pass, "redirect/pass", ""),
			entry(verdict.Fail, "redirect/fail", "line 53: target says otherwise",
				step(verdict.Fail, []string{"-MOVED 12182 $p.addr"}, []string{"-MOVED 12182 $p.addr"}, []string{"-ASK 12182 $p.addr"})),
			entry(verdict.Fail, "redirect/long", "line 53: target says otherwise", step(verdict.Fail, long("2"), long("2"), long("1"))),
			entry(verdict.Known, "redirect/known", "listed", step(verdict.Fail, []string{"a"}, []string{"a"}, []string{"b"})),
			entry(verdict.Skip, "redirect/skip", "needs debug"),
			entry(verdict.Unknown, "redirect/unknown", "the oracle is not what was recorded",
				step(verdict.Unknown, []string{"recorded \x1b[31m"}, []string{"live"}, []string{"live"})),
			entry(verdict.OracleFault, "redirect/fault", "crash", fault),
		},
		Causes: []evidence.CauseEntry{
			{Cause: "divergence GET: -ASK, not -MOVED", Kind: "divergence", Title: "GET: -ASK 12182 $p.addr, not -MOVED 12182 $p.addr", Count: 2, Case: "redirect/fail", Line: 53, ReplayCmd: "x"},
			{Cause: "oracle-crash signal N", Kind: "oracle-crash", Title: "oracle: crash at GET: signal: segmentation fault", Count: 1, Case: "redirect/fault", Line: 53, ReplayCmd: "x"},
			{Cause: "divergence GET: a, not b", Kind: "divergence", Title: "GET: a, not b", Count: 1, Case: "redirect/known", Line: 53, Known: "listed", ReplayCmd: "x"},
		},
	}
	for name, cause := range map[string]int{"redirect/fail": 0, "redirect/long": 0, "redirect/fault": 1, "redirect/known": 2} {
		i := slices.IndexFunc(s.Cases, func(c evidence.CaseEntry) bool { return c.Case == name })
		s.Cases[i].Causes = []string{s.Causes[cause].Cause}
	}
	return s
}

// upgraded completes a sample, whose cases have only the keys of their differences.
func upgraded(s *evidence.Summary) *evidence.Summary {
	s.Upgrade()
	return s
}

func printed(t *testing.T, f Format, opts Options, s *evidence.Summary) string {
	t.Helper()
	var b bytes.Buffer
	if opts.Env == nil {
		opts.Env = []string{}
	}
	p := New(f, &b, opts)
	p.Begin(len(s.Cases), s.Meaning)
	for _, c := range s.Cases {
		p.Running(c.Case, c.Mode)
		p.Done(c)
	}
	if err := p.End(upgraded(s), "artifacts/runs/"+s.RunID); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// golden compares a text with a file in testdata.
func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		setuptest.Write(t, file, got)
	}
	if d := cmp.Diff(string(setuptest.Read(t, file)), got); d != "" {
		t.Errorf("%s (-golden +got), -update rewrites it:\n%s", name, d)
	}
}

// This is the complete plain text of a run, as people paste it into bug reports.
func TestTextGolden(t *testing.T) {
	got := printed(t, Text, Options{}, sample())
	golden(t, "run.txt", got)
}

func TestColor(t *testing.T) {
	force := []string{"TTY_FORCE=1", "TERM=xterm-256color"}
	if got := printed(t, Text, Options{Env: force}, sample()); !strings.Contains(got, "\x1b[1;31m") {
		t.Error("no color on a terminal that has it")
	}
	color := regexp.MustCompile(`\x1b\[[0-9;]*3[0-9]m`)
	if got := printed(t, Text, Options{Env: append(force, "NO_COLOR=1")}, sample()); color.MatchString(got) {
		t.Error("NO_COLOR is not honored")
	}
}

// screen is the output and the clock of a terminal, which redraws from a goroutine of its own.
type screen struct {
	mu   sync.Mutex
	text bytes.Buffer
	time time.Time
}

func (s *screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(p)
}

func (s *screen) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return ansi.Strip(s.text.String())
}

func (s *screen) now() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.time
}

func (s *screen) advance(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.time = s.time.Add(d)
}

func TestLiveProgress(t *testing.T) {
	out := &screen{time: time.Date(2026, 11, 23, 18, 0, 0, 0, time.UTC)}
	term := newTerminal(out, Options{Live: true, Width: 200, Env: []string{"CLICOLOR_FORCE=1", "TERM=dumb"}, Now: out.now})
	s := sample()
	term.Begin(10, "headline")
	out.advance(2 * time.Second)
	term.Done(s.Cases[0])
	term.Running("bus/x", "strict")
	term.Done(s.Cases[1])
	contains(t, out.String(), "2/10 done, 1 running, 2s, 1/s, 1 changed  bus/x [strict]")
	out.advance(6 * time.Second) // by now the remaining time can be estimated, from one case in these 6 s
	term.Running("bus/y", "strict")
	contains(t, out.String(), "8s, 0.25/s, 48s left")
	if err := term.End(s, ""); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), "redirect/pass") {
		t.Error("a pass takes a line although progress is live")
	}

	fuzz := newTerminal(out, Options{Live: true, Width: 200, Env: []string{}, Now: out.now, Deadline: out.now().Add(61 * time.Second)})
	fuzz.Begin(0, "headline")
	out.advance(time.Second)
	fuzz.Count(20000)
	fuzz.Running("episode", "strict")
	contains(t, out.String(), "20000 done, 1 running, 20000/s, 1m0s left")
	if err := fuzz.End(s, ""); err != nil {
		t.Fatal(err)
	}
}

// A cause is one block, however many cases fail. Causes beyond the limit are only counted.
func TestManyFailures(t *testing.T) {
	s := sample()
	fail := s.Cases[1]
	cause := s.Causes[0]
	s.Cases, s.Causes = nil, nil
	for i := range 473 {
		fail.Case = fmt.Sprintf("redirect/fail%03d", i)
		s.Cases = append(s.Cases, fail)
	}
	cause.Case, cause.Count = s.Cases[0].Case, len(s.Cases)
	s.Causes = []evidence.CauseEntry{cause}
	if live := printed(t, Text, Options{Live: true}, s); strings.Count(live, "says otherwise") != 1 {
		t.Errorf("the cause is printed more than once:\n%s", live)
	}
	got := printed(t, Text, Options{}, s)
	if n := strings.Count(got, "\nCHANGED "); n != 1 || !strings.Contains(got, "at      cases/redirect/fail000.case:53, the first of 473 cases\n") {
		t.Errorf("%d failures shown:\n%s", n, got)
	}

	for i := range maxLines + 4 {
		cause.Cause, cause.Line = fmt.Sprintf("divergence %d", i), i+1
		s.Causes = append(s.Causes, cause)
	}
	got = printed(t, Text, Options{}, s)
	if n := strings.Count(got, "  redirect/fail000, line "); n != maxLines || !strings.Contains(got, "\n5 more in the report: 5 data\n") {
		t.Errorf("%d causes shown:\n%s", n, got[strings.Index(got, "severity"):])
	}
	contains(t, got, "\na case with several causes counts in each of their rows\n")
	_, end, _ := strings.Cut(printed(t, Text, Options{Live: true, Width: 80, Height: 24}, s), "severity")
	if n := strings.Count(end, "\n"); n >= 24 {
		t.Errorf("the end takes %d lines of 24:\n%s", n, end)
	}
}

// A log has no line for a case that needs no attention.
func TestQuietWithoutATerminal(t *testing.T) {
	quiet, verbose := printed(t, Text, Options{}, sample()), printed(t, Text, Options{Verbose: true}, sample())
	for _, name := range []string{"redirect/pass [", "redirect/known ["} {
		if strings.Contains(quiet, name) || !strings.Contains(verbose, name) {
			t.Errorf("%s\nwithout -v:\n%s\nwith it:\n%s", name, quiet, verbose)
		}
	}
}

type brokenPipe struct{}

func (brokenPipe) Write([]byte) (int, error) { return 0, os.ErrClosed }

func TestBrokenOutput(t *testing.T) {
	for _, f := range Formats() {
		p := New(Format(f), brokenPipe{}, Options{Env: []string{}})
		p.Begin(1, "x")
		if err := p.End(sample(), ""); !errors.Is(err, os.ErrClosed) {
			t.Errorf("%s: error %v", f, err)
		}
	}
}

func TestJSON(t *testing.T) {
	var back evidence.Summary
	s := sample()
	setuptest.Decode(t, []byte(printed(t, JSON, Options{}, s)), &back)
	if d := cmp.Diff(s, &back); d != "" {
		t.Errorf("the summary does not read back:\n%s", d)
	}
}

func TestParseFormat(t *testing.T) {
	for _, f := range Formats() {
		if got, err := ParseFormat(f); err != nil || string(got) != f {
			t.Errorf("%s: %v", f, err)
		}
	}
	if _, err := ParseFormat("xml"); err == nil || err.Error() != `format "xml": want one of text, json, github` {
		t.Errorf("error %v", err)
	}
}

func TestAlign(t *testing.T) {
	for _, tc := range []struct {
		name      string
		want, got []string
		rows      []string
	}{
		{"equal", []string{"a"}, []string{"a"}, []string{"same 1 a | 1 a"}},
		{"changed", []string{"-MOVED 1 x"}, []string{"-MOVED 2 x"}, []string{"changed 1 -MOVED [1] x | 1 -MOVED [2] x"}},
		{"missing", []string{"a", "b", "c"}, []string{"a", "c"}, []string{"same 1 a | 1 a", "missing 2 b | 0 ", "same 3 c | 2 c"}},
		{"extra", []string{"a"}, []string{"b", "a"}, []string{"extra 0  | 1 b", "same 1 a | 2 a"}},
		{"invisible", []string{"\xff"}, []string{"\xfe"}, []string{`changed 1 [\xff] | 1 [\xfe]`}},
		{"nothing", nil, nil, nil},
	} {
		var rows []string
		for _, r := range Align(tc.want, tc.got) {
			rows = append(rows, fmt.Sprintf("%s %d %s | %d %s", r.Kind, r.WantLine, marked(r.Want), r.GotLine, marked(r.Got)))
		}
		if !slices.Equal(rows, tc.rows) {
			t.Errorf("%s: %q, want %q", tc.name, rows, tc.rows)
		}
	}
	big := make([]string, 3000)
	for i := range big {
		big[i] = strconv.Itoa(i % 10)
	}
	other := slices.Clone(big)
	other[1500] = "x"
	changed := 0
	for _, r := range Align(big, other) {
		if r.Kind != Same {
			changed++
		}
	}
	if changed != 1 {
		t.Errorf("%d rows of a long text changed", changed)
	}
}

// A long line is cut to what changed, on both sides alike.
func TestLongLines(t *testing.T) {
	long := strings.Repeat("x", 100)
	want, got := marks(long+" tot=1 "+long, long+" tot=23 "+long)
	a, b := text(shorten(want)), text(shorten(got))
	const x24 = "xxxxxxxxxxxxxxxxxxxxxxxx"
	if w := "…" + x24[5:] + " tot=1 " + x24[1:] + "…"; a != w {
		t.Errorf("want side %q, want %q", a, w)
	}
	if w := "…" + x24[5:] + " tot=23 " + x24[1:] + "…"; b != w {
		t.Errorf("got side %q, want %q", b, w)
	}
	short := []Span{{Text: "a"}, {Text: "b", Mark: true}}
	if !cmp.Equal(shorten(short), short) {
		t.Error("a short line was cut")
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Progress is written to a log every half minute, however long the cases take.
func TestPlainProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var b bytes.Buffer
		p := New(Text, &b, Options{Env: []string{}})
		p.Begin(10, "headline")
		p.Running("redirect/slow", "strict")
		<-time.After(plainPeriod + time.Second)
		if err := p.End(sample(), ""); err != nil {
			t.Fatal(err)
		}
		if want := "headline\n0/10 done, 1 running, 30s  redirect/slow [strict]\n"; !strings.HasPrefix(b.String(), want) {
			t.Errorf("%q, want it to begin with %q", b.String(), want)
		}
	})
}

// A case that waits for its cause to be confirmed has failed and is not running.
func TestProgressCountsPendingCases(t *testing.T) {
	now := time.Date(2026, 11, 23, 18, 0, 0, 0, time.UTC)
	term := newTerminal(new(bytes.Buffer), Options{Now: func() time.Time { return now }})
	term.begun, term.total = now, 10
	want := func(text string) {
		t.Helper()
		if got := ansi.Strip(term.progress()); !strings.HasPrefix(got, text+"  ") {
			t.Errorf("progress %q, want %q", got, text)
		}
	}
	for _, name := range []string{"a", "b"} {
		term.Running(name, "strict")
		Pending(&githubPrinter{terminal: term}, name, "strict")
	}
	want("2/10 done, 0 running, 0s, 2 to confirm")
	term.Running("a", "strict")
	want("2/10 done, 1 running, 0s, 2 to confirm")
	term.Done(evidence.CaseEntry{Case: "a", Mode: "strict", Verdict: verdict.Pass})
	term.Done(evidence.CaseEntry{Case: "b", Mode: "strict", Verdict: verdict.Fail})
	want("2/10 done, 0 running, 0s, 1 changed")
	term.Count(8)
	term.Running("bus/x", "strict")
	want("10/10 done, 1 running again, 0s, 1 changed")
}
