package scenario

import (
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// FuzzScenario tests the round trip of parser and formatter: a generated case parses back unchanged, and any text that parses has one
// canonical form.
func FuzzScenario(f *testing.F) {
	f.Add(uint64(1), example(f))
	for seed := range uint64(50) {
		f.Add(seed, []byte(head))
	}
	f.Fuzz(func(t *testing.T, seed uint64, src []byte) {
		roundTrip(t, generate(rand.New(rand.NewPCG(seed, seed))))
		if c, err := Parse("fuzzed.case", src); err == nil {
			roundTrip(t, c)
		}
	})
}

func roundTrip(t *testing.T, c *Case) {
	t.Helper()
	text := string(Format(c))
	back := mustParse(t, text)
	if d := sameCase(c, back); d != "" {
		t.Fatalf("the canonical form is another case:\n%s\n%s", d, text)
	}
	if d := cmp.Diff(text, string(Format(back))); d != "" {
		t.Fatalf("format is not idempotent:\n%s", d)
	}
}

func BenchmarkParse(b *testing.B) {
	src := example(b)
	b.SetBytes(int64(len(src)))
	for b.Loop() {
		if _, err := Parse(examplePath, src); err != nil {
			b.Fatal(err)
		}
	}
}
