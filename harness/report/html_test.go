package report

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

func pageOf(s *evidence.Summary) string { return string(must(HTML(s))) }

// A page explains or leaves out what only slotdiff's authors would understand.
func TestPageHasNoInternalNames(t *testing.T) {
	s := sample()
	s.Target = &oracle.Identity{Product: "redis", Version: "8.6.3", How: oracle.Command, Source: "command ./server"}
	s.Outcomes.Steps.Add(outcome.Equal, 1)
	s.Outcomes.Facts.Add(outcome.Equal, 3)
	s.Cases[1].Phases[1].Bad[0].Text = "a row GET"
	page := pageOf(s)
	contains(t, page, "redis 8.6.3, command ./server", "values in cluster states", "topic: redirect replies", "A1,4 means calls 1 and 4")
	shown := regexp.MustCompile(`(?s)<style>.*?</style>|<script>.*?</script>|<[^>]*>`).ReplaceAllString(page, " ")
	if name := regexp.MustCompile(`\b([BE]0\d+|FR-P2C|contract|facts|command, command)\b`).FindString(shown); name != "" {
		t.Errorf("the page shows %q", name)
	}
}

// contains checks that a text has all these parts.
func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%.5000s", part, text)
		}
	}
}

func TestHTML(t *testing.T) {
	got := pageOf(sample())
	contains(t, got,
		`<h1 class="v-changed">1 new difference, 1 fault of the reference, 1 unclear case, in 4 of 7 cases</h1>`,
		`<b>slotnode 0.1</b> against <b>redis 8.6.3</b>`,
		`7 cases: 1 same, 2 changed, 1 accepted, 2 unclear, 1 not compared`,
		`<details class="case c-changed" data-text="redirect/fail fr-p2c-007-e003 b03 strict changed`,
		`<td class="want">-<mark>MOVED</mark> 12182 $p.addr</td>`,
		`<td class="got">-<mark>ASK</mark> 12182 $p.addr</td>`,
		`recorded, expected</th><th scope="col" class="got">redis 8.6.3</th>`,
		`crash of a: signal: segmentation fault`,
		`<pre>go run ./cmd/slotdiff replay redirect/fail --mode strict --seed 7</pre>`,
		`<a href="cases/redirect/fail/strict/diff.txt">diff.txt</a>`,
		`&lt;end&gt;`,
		`recorded \x1b[31m`,
		`prefers-color-scheme: dark`,
		`redis 8.6.3, process`,
		`<td colspan="2">6 equal lines</td>`,
	)
	if strings.Contains(got, "ZgotmplZ") {
		t.Error("the template engine refused a value")
	}
	if i, j := strings.Index(got, `id="redirect/fail"`), strings.Index(got, `id="redirect/pass"`); i < 0 || j < i {
		t.Error("what failed does not come first")
	}
}

// The page is self-contained: it loads nothing.
func TestHTMLIsOffline(t *testing.T) {
	got := pageOf(sample())
	for _, pattern := range []string{`https?://`, `(?i)<link`, `(?i)\ssrc=`, `(?i)@import`, `(?i)url\(`, `\bfetch\(`} {
		if m := regexp.MustCompile(pattern).FindString(got); m != "" {
			t.Errorf("page refers to something outside: %q", m)
		}
	}
}

// Tags are closed in order. The void elements of the page are known.
func TestHTMLIsWellFormed(t *testing.T) {
	body := pageOf(many(20))
	body = regexp.MustCompile(`(?s)<script>.*?</script>|<style>.*?</style>|<!DOCTYPE html>`).ReplaceAllString(body, "")
	d := xml.NewDecoder(strings.NewReader(body))
	d.Strict, d.Entity = false, xml.HTMLEntity // not strict: HTML has attributes without a value
	var unclosed []string
	for {
		tok, err := d.RawToken() // Token would repair the nesting
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		switch tag := tok.(type) {
		case xml.StartElement:
			if name := tag.Name.Local; name != "input" && name != "meta" {
				unclosed = append(unclosed, name)
			}
		case xml.EndElement:
			last := len(unclosed) - 1
			if last < 0 || unclosed[last] != tag.Name.Local {
				t.Fatalf("</%s> inside %v", tag.Name.Local, unclosed)
			}
			unclosed = unclosed[:last]
		}
	}
	if len(unclosed) > 0 {
		t.Errorf("%v are not closed", unclosed)
	}
	for _, tag := range []string{"details", "table", "tr", "td", "div", "pre", "summary", "ol", "li", "svg", "section"} {
		open, closed := strings.Count(body, "<"+tag+">")+strings.Count(body, "<"+tag+" "), strings.Count(body, "</"+tag+">")
		if open != closed || open == 0 {
			t.Errorf("<%s>: %d opened, %d closed", tag, open, closed)
		}
	}
}

// Every link of the page leads to an element, and ids are unique.
func TestHTMLAddresses(t *testing.T) {
	s := many(20)
	again := s.Cases[0] // a repeated case, as with --times
	s.Cases = append(s.Cases, again, again)
	s.Cases[1].Mode = "hardened"
	body := pageOf(s)
	ids := map[string]int{}
	for _, m := range regexp.MustCompile(`\sid="([^"]+)"`).FindAllStringSubmatch(body, -1) {
		ids[m[1]]++
	}
	for id, n := range ids {
		if n != 1 {
			t.Errorf("%d elements have the id %s", n, id)
		}
	}
	links := regexp.MustCompile(`href="#([^"]+)"`).FindAllStringSubmatch(body, -1)
	for _, m := range links {
		if ids[m[1]] == 0 {
			t.Errorf("#%s leads nowhere", m[1])
		}
	}
	for _, id := range []string{again.Case, again.Case + "~2", again.Case + "~3", s.Cases[1].Case + "/hardened", "area/bus", "cause/target-crash-crash-in-clusterloadconfig"} {
		if ids[id] == 0 {
			t.Errorf("nothing has the address #%s", id)
		}
	}
	if len(links) < len(s.Cases)/2 {
		t.Errorf("%d links", len(links))
	}
}

// If a case has two causes, each is shown with its own step.
func TestCausesOfOneCase(t *testing.T) {
	s := many(6)
	c := &s.Cases[5]
	second := c.Phases[0].Bad[0]
	second.Line, second.Text, second.Want = 99, "a GET x", []string{"$-1"}
	second.Oracle = &evidence.AnswerEntry{Lines: second.Want}
	second.Target = &evidence.AnswerEntry{Lines: []string{"-LOADING"}}
	c.Phases[0].Bad = append(c.Phases[0].Bad, second)
	c.Causes = append(c.Causes, "divergence GET: -LOADING, not nil")
	s.Causes = append(s.Causes, evidence.CauseEntry{
		Cause: "divergence GET: -LOADING, not nil", Kind: "divergence", Title: "GET: -LOADING, not $-1", Count: 1, Case: c.Case, Line: 99, ReplayCmd: "x",
	})
	p := newPage(s)
	last := p.Causes[len(p.Causes)-1]
	if got := last.Title + " " + text(last.Short.Want) + " " + text(last.Short.Got); got != "GET $-1 -LOADING" {
		t.Errorf("the second cause is shown as %q", got)
	}
}

// Summaries of the first release have no causes. The page derives them from the answers.
func TestCausesOfOldSummary(t *testing.T) {
	s := many(30)
	s.Causes = nil
	for i := range s.Cases {
		c := &s.Cases[i]
		c.Causes, c.About = nil, ""
		for j := range c.Phases {
			c.Phases[j].Passed = nil
		}
	}
	p := newPage(s)
	if len(p.Causes) < 2 || p.Causes[0].Mark != "crash" || p.Causes[0].Count != 3 || p.Causes[1].Count != 15 || p.Causes[1].Short.Label != "flags" {
		t.Errorf("%d causes, the first: %+v", len(p.Causes), p.Causes[:min(len(p.Causes), 2)])
	}
	contains(t, pageOf(s), `<h1 class="v-changed">`, `, in 30 of 54 cases</h1>`)
}

func TestHTMLOfUnusualRuns(t *testing.T) {
	empty := sample()
	empty.Cases, empty.Counts, empty.Oracle, empty.Live, empty.Witness = nil, nil, nil, false, "recorded redis 8.6.3"
	contains(t, pageOf(empty), "no case ran", "<b>redis 8.6.3</b>, as recorded")

	retried := sample()
	retried.Unsteady = map[string]string{"redirect/pass": "fail: line 9; reproduced in 0 of 2 retries"}
	retried.Cases[1].Again = "2 of 2"
	contains(t, pageOf(retried), `1 unclear, which did not repeat`, `<a href="#redirect/pass">redirect/pass</a> line 9`, "failed 2 of 2 retries")

	s := sample()
	s.Interrupted, s.Stopped, s.NotRun, s.Shard = true, "--max-time 10m0s", []string{"bus/x", "bus/y"}, "2/4"
	contains(t, pageOf(s), "Stopped by --max-time 10m0s with 2 more to run", "<dd>bus/x bus/y</dd>", "<dd>2/4</dd>")
}

// The headline states the verdict of a run in one sentence.
func TestHeadline(t *testing.T) {
	for _, c := range []struct {
		counts map[verdict.Verdict]int
		want   string
		color  verdict.Verdict
	}{
		{map[verdict.Verdict]int{verdict.Pass: 3}, "Passed: 3 same", verdict.Pass},
		{map[verdict.Verdict]int{verdict.Pass: 1}, "Passed: 1 same", verdict.Pass},
		{map[verdict.Verdict]int{verdict.Fail: 1}, "1 new difference, in 1 of 1 cases", verdict.Fail},
		{map[verdict.Verdict]int{verdict.Pass: 3, verdict.Skip: 1}, "Passed: 3 same, 1 not compared", verdict.Pass},
		{map[verdict.Verdict]int{verdict.Pass: 3, verdict.Known: 2}, "Passed: 3 same, 2 accepted", verdict.Pass},
		{map[verdict.Verdict]int{verdict.Pass: 3, verdict.Fail: 1, verdict.Unknown: 1}, "1 new difference, 1 unclear case, in 2 of 5 cases", verdict.Fail},
		{map[verdict.Verdict]int{verdict.Pass: 3, verdict.Fail: 2, verdict.Known: 1}, "2 new differences, in 2 of 6 cases", verdict.Fail},
		{map[verdict.Verdict]int{verdict.Pass: 3, verdict.Unknown: 1, verdict.OracleFault: 1}, "1 fault of the reference, 1 unclear case, in 2 of 5 cases", verdict.Unknown},
		{map[verdict.Verdict]int{verdict.Skip: 2}, "Incomplete: 2 not compared", verdict.Unknown},
	} {
		s, counts := &evidence.Summary{Counts: c.counts}, outcome.Counts{}
		for v, n := range c.counts {
			counts.Ends.Add(v.Outcome(), n)
			s.ExitCode = counts.ExitCode(outcome.Policy{})
			for range n {
				s.Cases = append(s.Cases, evidence.CaseEntry{Verdict: v})
			}
		}
		if got, color := headline(s), worst(s); got != c.want || color != c.color {
			t.Errorf("%v: %s (%s), want %s (%s)", c.counts, got, color, c.want, c.color)
		}
	}
}

// A hostile server cannot put markup into the page.
func TestHTMLEscapes(t *testing.T) {
	s := many(1)
	const evil = `</pre><script>alert(1)</script>"'><img onerror=x>`
	for i := range s.Cases {
		c := &s.Cases[i]
		c.Cause, c.Case, c.About = evil, evil, evil
		for j := range c.Phases {
			p := &c.Phases[j]
			p.Title = evil
			for k := range p.Passed {
				p.Passed[k] = evidence.Brief{Text: evil, Answer: evil}
			}
			for k := range p.Bad {
				p.Bad[k].Text, p.Bad[k].Target.Lines, p.Bad[k].Target.Fault = evil, []string{evil}, evil
			}
		}
		c.Artifacts = []string{"javascript:alert(1)"}
	}
	for i := range s.Causes {
		s.Causes[i].Title, s.Causes[i].Known, s.Causes[i].ReplayCmd = evil, evil, evil
	}
	got := pageOf(s)
	if strings.Count(got, "<script>") != 1 || strings.Contains(got, "<img") || strings.Contains(got, `href="javascript:`) {
		t.Error("markup came through")
	}
}

func TestFromDir(t *testing.T) {
	dir := t.TempDir()
	final, _, err := must(evidence.Create(evidence.Options{Dir: dir, Command: "run", Render: HTML})).Finish(nil)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(setuptest.Read(t, filepath.Join(final, "report.html")), must(FromDir(final))) {
		t.Error("report.html and a new rendering differ")
	}
	if _, err := FromDir(filepath.Join(dir, "no")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("error %v", err)
	}
}

// A page about one difference shows it without a click: the cause, the area and the case are open.
func TestOneCauseIsOpen(t *testing.T) {
	for open, n := range map[int]int{3: 2, 0: 6} { // cases of the sample: the first two show one cause
		s := sample()
		s.Cases = s.Cases[:n]
		s.Causes = s.Causes[:1]
		if got := strings.Count(pageOf(s), " open>"); got != open {
			t.Errorf("%d cases: %d elements are open, want %d", n, got, open)
		}
	}
}
