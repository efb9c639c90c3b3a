package bus

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

func TestSignatureNamesTheWordsThatDiffer(t *testing.T) {
	lines := firstDifference("PONG\nepoch=1 port=2 master\n", "PONG\nepoch=3 port=2 slave\n")
	f := failure{kind: causekey.Divergence, lines: lines, text: "p/out answers " + lines.String()}
	if got := f.signature(); !strings.HasSuffix(got, " epoch,word c") {
		t.Error(got)
	}
}

// A case ends with the view that differs, and reads a link's answers only if they differ.
func TestCaseShowsWhatDiffers(t *testing.T) {
	t.Parallel()
	e := busgen.Generate(1, false, nil)
	sent := slices.IndexFunc(e.Ops, func(op busgen.Op) bool { return op.Do == busgen.DoSend && op.Link.Which == busgen.Out })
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
		text := string(scenario.Format(caseOf(e, &failure{causekey.Divergence, tc.found, last}, nil, &gaps{})))
		if !strings.Contains(text, tc.want) || strings.Contains(text, tc.not) {
			t.Errorf("%+v: want %q and not %q in\n%s", tc.found, tc.want, tc.not, text)
		}
	}
}
