package packets

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/triage"
)

func TestSignatureNamesTheWordsThatDiffer(t *testing.T) {
	lines := firstDifference("PONG\nepoch=1 port=2 master\n", "PONG\nepoch=3 port=2 slave\n")
	f := failure{kind: triage.Divergence, difference: difference{lines: lines, text: "p/out answers " + lines.String()}}
	if got := f.signature(); !strings.HasSuffix(got, " epoch,word c") {
		t.Error(got)
	}
}
