package scenario

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

// Edits to a clone do not change the original.
func TestCloneSharesNothing(t *testing.T) {
	for seed := range uint64(50) {
		c := generate(rand.New(rand.NewPCG(seed, 1)))
		before := Format(c)
		out := c.Clone()
		if !bytes.Equal(Format(out), before) {
			t.Fatalf("seed %d: the copy is another case", seed)
		}
		for _, st := range out.Steps() {
			for i := range st.Words {
				st.Words[i] = Lit("changed")
			}
			for i := range st.Input {
				st.Input[i] = "changed"
			}
			for i := range st.Expect {
				st.Expect[i] = "changed"
			}
		}
		out.Keep(func(i int, _ *Step) bool { return i == 0 })
		if n := len(out.Sections); n != 1 || len(out.Sections[0].Steps) != 1 {
			t.Errorf("seed %d: %d sections are left of one step", seed, n)
		}
		if !bytes.Equal(Format(c), before) {
			t.Fatalf("seed %d: the case has changed with its copy", seed)
		}
	}
}

func TestOptions(t *testing.T) {
	st := Step{Actor: "wait", Words: Words("a", "within=5s")}
	if v, ok := st.Option("within"); !ok || v.String() != "5s" {
		t.Errorf("within= is %q, %v", v, ok)
	}
	st.SetOption("within", "1s")
	st.SetOption("for", "1s")
	if got := st.Text(); got != "wait a within=1s" {
		t.Errorf("the step reads %q", got)
	}
	if _, ok := st.Option("for"); ok {
		t.Error("it has an option that it was not given")
	}
}
