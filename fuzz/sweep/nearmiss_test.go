package sweep

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestNearMissesAndShutdown(t *testing.T) {
	c := casetest.Parse(t, "x.case", "puppet p\n----\n\nnode a\n----\n\na CLUSTER FORGET $p.id\n----\n\na ECHO $p.id\n----\n")
	v := newVariant(rand.New(rand.NewPCG(1, 1)), c)
	v.addNearMisses()
	v.addShutdown()
	v.finish(v.c, nil)
	v.limitWaits()
	out, err := verb.Validate(v.c)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, st := range out.Steps() {
		got = append(got, st.Text())
	}
	const want = "puppet p; node a; a CLUSTER FORGET $p.id; a CLUSTER FORGET $p.id-; a ECHO $p.id; " +
		"a/last SHUTDOWN NOSAVE NOW; a exits within=3s"
	if text := strings.Join(got, "; "); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}
