package execute

import (
	"context"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/verb"
)

// Nodes must also agree on values that the lines do not show.
func TestAgreeOnWhatIsNotShown(t *testing.T) {
	c := &call{side: &side{names: names.New()}, Reading: &verb.Reading{Step: &scenario.Step{Expect: []string{"same"}}}}
	saying := func(exact string) func(context.Context) (Output, error) {
		return func(context.Context) (Output, error) { return Output{Lines: []string{"same"}, exact: exact}, nil }
	}
	type asks = []func(context.Context) (Output, error)
	out, err := c.poll(t.Context(), []string{"a", "b", "c"}, asks{saying("epoch 1"), saying("epoch 2"), saying("epoch 1")}, true)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(out.Lines, "|"), "a c:|  same|  epoch 1|b:|  same|  epoch 2"; got != want {
		t.Errorf("the split reads %q, want %q", got, want)
	}
	out, err = c.poll(t.Context(), []string{"a", "b"}, asks{saying("epoch 1"), saying("epoch 1")}, true)
	if err != nil || strings.Join(out.Lines, "|") != "same" {
		t.Errorf("they agree, and it reads %q (%v)", out.Lines, err)
	}
}
