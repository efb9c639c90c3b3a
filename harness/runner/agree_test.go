//go:build slow

package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// Two nodes that answer differently do not agree, whichever of them is right.
func TestAgree(t *testing.T) {
	d := faketest.New(nil)
	steps := "node a\n----\nok\n\nnode b\n----\nok\n\na SET foo bar\n----\n+OK\n\n"
	res := runAlone(t, d, steps+"agree within=30ms\nGET foo\n----\n\"bar\"\n")
	wantResult(t, res, verdict.Fail, "")
	last := res.Steps[len(res.Steps)-1]
	if got, want := strings.Join(last.Target.Lines, "|"), `a:|  "bar"|b:|  $-1`; got != want {
		t.Errorf("the failure shows %q, want %q", got, want)
	}
	for question, want := range map[string]verdict.Verdict{
		"agree a within=30ms\nGET foo\n----\n\"bar\"\n":                   verdict.Pass,
		"agree b within=30ms\nGET foo\n----\n\"bar\"\n":                   verdict.Fail,
		"agree a b within=30ms\nGET none\n----\n$-1\n":                    verdict.Pass,
		"kill b\n----\nok\n\nagree within=30ms\nGET foo\n----\n\"bar\"\n": verdict.Pass,
	} {
		if res := runAlone(t, d, steps+question); res.Verdict != want {
			t.Errorf("%q: %s (%s), want %s", question, res.Verdict, res.Cause, want)
		}
	}
}
