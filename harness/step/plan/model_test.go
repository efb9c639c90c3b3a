package plan

import (
	"strings"
	"testing"
)

func TestModelKeepsItsFirstReason(t *testing.T) {
	for steps, want := range map[string]string{
		"node a; puppet p":                           "",
		"node a; puppet p; p send MEET":              "a puppet sends what a real node would not",
		"node a; puppet p; p send PING; p send MEET": "a puppet announces itself before it is a member",
	} {
		const end = "\n----\nok\n\n"
		m := newModel()
		for _, st := range parseCase(t, strings.ReplaceAll(steps, "; ", end)+end).Steps {
			m.follow(st)
		}
		if m.whyExact != want {
			t.Errorf("%s: got %q, want %q", steps, m.whyExact, want)
		}
	}
}
