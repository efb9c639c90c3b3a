package buscase

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A rendered case sends exactly the bytes of its episode.
func TestSpellLosesNothing(t *testing.T) {
	for seed := range fuzztest.Scale(5, 20) {
		e := busgen.Generate(seed, seed%3 == 0, nil)
		for i := range e.Ops {
			op := &e.Ops[i]
			if op.Do != busgen.DoSend || len(op.Frame) == 0 {
				continue
			}
			words, lines := Spell(bus.Redis, op.Link.Actor, op.Frame)
			var args []string
			for _, w := range words {
				parsed, _, err := scenario.ParseWords(w)
				if err != nil || len(parsed) != 1 {
					t.Fatalf("seed %d op %d: %q is not one word: %v", seed, i, w, err)
				}
				arg, err := parsed[0].Expand(busgen.CanonicalRef)
				if err != nil {
					t.Fatal(err)
				}
				args = append(args, arg)
			}
			for j := range lines {
				text, err := scenario.ExpandText(lines[j], busgen.CanonicalRef)
				if err != nil {
					t.Fatal(err)
				}
				lines[j] = text
			}
			got, err := bus.Build(busgen.Template(op.Link.Actor), args, lines)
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
		c := Compared(busgen.Generate(seed, seed%3 == 0, nil), Target{}, Focus{})
		text := scenario.Format(c)
		again, err := scenario.Parse("x.case", text)
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, text)
		}
		if err := verb.Check(again); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

func TestSpellInValkeysDialect(t *testing.T) {
	light := 0
	for seed := range uint64(6) {
		for i, op := range (busgen.Options{Dialect: bus.Valkey}).Episode(seed).Ops {
			if i%8 != 0 || op.Do != busgen.DoSend || len(op.Frame) == 0 {
				continue
			}
			words, lines := Spell(bus.Valkey, op.Link.Actor, op.Frame)
			if len(op.Frame) >= bus.LightHeaderLen && bus.View(op.Frame).Light() {
				light++
				if !slices.Contains(words, "header=light") {
					t.Errorf("a light packet is spelled %v", words)
				}
			}
			if slices.ContainsFunc(lines, func(l string) bool { return strings.HasPrefix(l, "ext secret") }) {
				t.Errorf("a puppet would leave out a line of %q", lines)
			}
		}
	}
	if light == 0 {
		t.Error("no packet is light")
	}
}
