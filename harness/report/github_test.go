package report

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
)

// caused is the sample with its causes, and a crash.
func caused() *evidence.Summary {
	s := sample()
	s.Causes = []evidence.CauseEntry{
		{Cause: "target-crash x", Kind: "target-crash", Title: "signal 11 in clusterProcessPacket", Count: 7, Case: "redirect/long", Line: 53, ReplayCmd: "slotdiff replay redirect/long"},
		{Cause: "divergence GET: -MOVED, not -ASK", Kind: "divergence", Title: "GET: -ASK 12182, not -MOVED 12182", Count: 473, Case: "redirect/fail", Line: 53, ReplayCmd: "slotdiff replay redirect/fail"},
		{Cause: "divergence INFO: x", Kind: "divergence", Title: "INFO: a | b", Count: 1, Case: "redirect/known", Line: 53, Known: "deliberate, *see* PR 12", ReplayCmd: "slotdiff replay redirect/known"},
	}
	for i := range s.Cases {
		switch s.Cases[i].Verdict {
		case verdict.Fail, verdict.Known:
			s.Cases[i].Causes = []string{"named"}
		default:
			s.Cases[i].Causes = nil
		}
	}
	return s
}

func TestGitHub(t *testing.T) {
	repo := func(file string) string {
		if strings.Contains(file, "fail") {
			return "tests/" + file
		}
		return ""
	}
	got := printed(t, GitHub, Options{RepoFile: repo}, caused())
	contains(t, got,
		// The replay line comes first, and a case that is not in the repository has no file.
		"\n::error title=CHANGED (TARGET-CRASH) in 7 cases%3A signal 11 in clusterProcessPacket::go run ./cmd/slotdiff replay redirect/long --mode strict --seed 7%0Asignal 11 in clusterProcessPacket%0Afirst in redirect/long, line 53%0A",
		"\n::error file=tests/cases/redirect/fail.case,line=53,title=CHANGED in 473 cases%3A GET%3A -ASK 12182%2C not -MOVED 12182::go run ./cmd/slotdiff replay redirect/fail --mode strict --seed 7%0A",
		"%0AMOVED names the owner%0Aa GET foo%0Awant (oracle): -MOVED 12182 $p.addr%0Agot (target): -ASK 12182 $p.addr\n",
		"\n::notice title=ACCEPTED in 1 case%3A INFO%3A a | b::go run ./cmd/slotdiff replay redirect/known --mode strict --seed 7%0A",
		// Failures without a cause are reported too.
		"\n::error title=UNCLEAR in 1 case%3A the oracle is not what was recorded::go run ./cmd/slotdiff replay redirect/unknown ",
		"\n::warning title=UNCLEAR in 1 case%3A crash::",
	)
	if n := strings.Count(got, "\n::"); n != 5 {
		t.Errorf("%d annotations, want one a cause", n)
	}
}

// GitHub keeps ten annotations per step and truncates each. Nothing may be dropped silently.
func TestGitHubLimits(t *testing.T) {
	s := caused()
	s.Interrupted, s.Stopped, s.NotRun = true, "--max-time 10m0s", []string{"a/b"}
	for i := range 30 {
		s.Causes = append(s.Causes, evidence.CauseEntry{Cause: fmt.Sprint(i), Kind: "divergence", Title: fmt.Sprint(strings.Repeat("ä\n%", 3000), i), Case: "redirect/fail", Count: 1, ReplayCmd: "slotdiff replay x/y"})
	}
	got := annotations(s, nil)
	if len(got) != maxAnnotations {
		t.Errorf("%d annotations", len(got))
	}
	if want := "::error title=not every case was run::--max-time 10m0s: 1 case not run: a/b"; got[0] != want {
		t.Errorf("first %q", got[0])
	}
	if last := got[len(got)-1]; !strings.HasPrefix(last, "::warning title=27 more::") {
		t.Errorf("last %q", last)
	}
	unescape := strings.NewReplacer("%0A", "\n", "%25", "%")
	for _, a := range got {
		_, text, _ := strings.Cut(strings.TrimPrefix(a, "::"), "::")
		if n := utf8.RuneCountInString(unescape.Replace(text)); n > maxMessage || strings.Contains(a, "\n") {
			t.Errorf("%d characters, or a line break: %.80s", n, a)
		}
	}
}

// A summary from before causes existed gets one annotation per case.
func TestGitHubWithoutCauses(t *testing.T) {
	s := sample()
	s.Causes = nil
	for i := range s.Cases {
		s.Cases[i].Causes = nil
	}
	got := annotations(s, nil)
	if len(got) != 4 {
		t.Errorf("%d annotations: %q", len(got), got)
	}
	if want := "::error title=CHANGED in 1 case%3A line 53%3A target says otherwise (redirect/fail%2C line 53)::"; !strings.HasPrefix(got[0], want) {
		t.Errorf("first %q, want %q", got[0], want)
	}
	s.Unsteady = map[string]string{"redirect/pass": "fail: it was late"}
	want := "::warning title=unclear%3A redirect/pass [strict]::go run ./cmd/slotdiff replay redirect/pass --mode strict --seed 7 --times 20%0Afail: it was late"
	if got = annotations(s, nil); got[len(got)-1] != want {
		t.Errorf("last %q, want %q", got[len(got)-1], want)
	}
	s.Unsteady = nil
	s.Cases = []evidence.CaseEntry{s.Cases[1]}
	s.Cases[0].Case, s.Cases[0].Cause, s.Cases[0].Phases = "a,b:c", "100%\nsecond\x1b", nil
	got = annotations(s, func(file string) string { return file })
	if want := `::error file=cases/a%2Cb%3Ac.case,title=CHANGED in 1 case%3A 100%25::`; !strings.HasPrefix(got[0], want) || !strings.Contains(got[0], `%0A100%25%0Afirst in a,b:c`) {
		t.Errorf("escapes: %s", got[0])
	}
}
