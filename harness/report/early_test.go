package report

import (
	"strings"
	"testing"
)

func TestFailedPrintsWhatTheEndWill(t *testing.T) {
	var early, end strings.Builder
	p, options := New(Text, &early, Options{Env: []string{}}), Options{Env: []string{}}
	s := upgraded(sample())
	s.Cases, s.Causes = s.Cases[1:2], s.Causes[:1]
	Failed(p, s)
	if err := New(Text, &end, options).End(s, ""); err != nil {
		t.Fatal(err)
	}
	if block := strings.TrimSpace(early.String()); !strings.Contains(block, s.Cases[0].ReplayCmd) || !strings.Contains(end.String(), block) {
		t.Errorf("printed early:\n%s\nand at the end:\n%s", block, &end)
	}
}

func TestFailedPrintsOnlyFailuresOfTheTargetAndEachOnce(t *testing.T) {
	var out strings.Builder
	p := New(Text, &out, Options{Env: []string{}})
	Failed(p, upgraded(sample()))
	once := out.String()
	Failed(p, upgraded(sample()))
	if n := strings.Count(once, "  replay "); n != 1 || n != strings.Count(once, "CHANGED") || out.String() != once {
		t.Errorf("the sample has one cause that fails the run, but this was printed:\n%s", &out)
	}
}
