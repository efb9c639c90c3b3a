package packets

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/internal/fuzztest"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A rendered case sends exactly the bytes of its episode.
func TestSpellLosesNothing(t *testing.T) {
	for seed := range fuzztest.Scale(5, 20) {
		e := Generate(seed, seed%3 == 0, nil)
		for i := range e.Ops {
			op := &e.Ops[i]
			if op.Do != DoSend || len(op.Frame) == 0 {
				continue
			}
			words, lines := Spell(op.Link.Actor, op.Frame)
			var args []string
			for _, w := range words {
				parsed, _, err := scenario.ParseWords(w)
				if err != nil || len(parsed) != 1 {
					t.Fatalf("seed %d op %d: %q is not one word: %v", seed, i, w, err)
				}
				arg, err := parsed[0].Expand(canonicalRef)
				if err != nil {
					t.Fatal(err)
				}
				args = append(args, arg)
			}
			for j := range lines {
				text, err := scenario.ExpandText(lines[j], canonicalRef)
				if err != nil {
					t.Fatal(err)
				}
				lines[j] = text
			}
			got, err := bus.Build(template(op.Link.Actor), args, lines)
			if err != nil {
				t.Fatalf("seed %d op %d: %q %q: %v", seed, i, args, lines, err)
			}
			if !bytes.Equal(got, op.Frame) {
				t.Fatalf("seed %d op %d: %q %q makes\n%swant\n%s", seed, i, args, lines, bus.FrameText(got), bus.FrameText(op.Frame))
			}
		}
	}
}

// The runner accepts every rendered case.
func TestCaseIsValid(t *testing.T) {
	for seed := range fuzztest.Scale(3, 10) {
		c := Case(Generate(seed, seed%3 == 0, nil))
		text := scenario.Format(c)
		again, err := scenario.Parse("x.case", text)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, text)
		}
		if err := runner.Check(again); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// A case ends with the view that differs, and reads a link's answers only if they differ.
func TestCaseShowsWhatDiffers(t *testing.T) {
	e := Generate(1, false, nil)
	sent := slices.IndexFunc(e.Ops, func(op Op) bool { return op.Do == DoSend && op.Link.Which == Out })
	link := e.Ops[sent].Link
	last := len(e.Ops) - 1
	for _, tc := range []struct {
		found     difference
		want, not string
	}{
		{difference{view: "role", text: "role shows x"}, "a ROLE\n", "snapshot"},
		{difference{view: "messages", text: "messages shows x"}, "a/sub PSUBSCRIBE *\n", "snapshot"},
		{difference{view: "nodes", text: "nodes shows x"}, "snapshot a state\n", "snapshot a conf"},
		{difference{answers: &link, text: "other answers"}, "link=out show=extensions\n", "a/sub"},
		{difference{text: link.String() + " answers, says a server in its log"}, "snapshot a conf\n", "link=out show=extensions"},
	} {
		text := string(scenario.Format(caseOf(e, &failure{triage.Divergence, tc.found, last}, nil, &gaps{})))
		if !strings.Contains(text, tc.want) || strings.Contains(text, tc.not) {
			t.Errorf("%+v: want %q and not %q in\n%s", tc.found, tc.want, tc.not, text)
		}
	}
}
