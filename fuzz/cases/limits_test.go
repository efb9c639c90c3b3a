package cases

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/internal/test/casetest"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestLimitsAreThoseOfTheReference(t *testing.T) {
	directives := resp.AppendCommandStrings(nil, "cluster-port", "0", "cluster-node-timeout", "15000", "cluster-log-len", "1000",
		"cluster-config-file", "nodes.conf", "cluster-fast", "no")
	got, err := limitsOf(t.Context(), faketest.New(map[string]string{"CONFIG GET CLUSTER-* SLOT-MIGRATION-*": string(directives)}))
	want := []limit{{"cluster-fast", []string{"yes"}}, {"cluster-log-len", []string{"0", "0", "1", "2147483647"}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestLimitsNearMissesAndShutdown(t *testing.T) {
	c := casetest.Parse(t, "x.case", "puppet p\n----\n\nnode a\n----\n\na CLUSTER FORGET $p.id\n----\n\na ECHO $p.id\n----\n")
	v := newVariant(rand.New(rand.NewPCG(1, 1)), c)
	v.limits = []limit{{"cluster-fast", []string{"yes"}}}
	for !v.addLimits() {
		continue
	}
	v.addNearMisses()
	v.addShutdown()
	v.finish(v.c, nil)
	v.limitWaits()
	out, err := runner.Validate(v.c)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, st := range out.Steps() {
		got = append(got, st.Text())
	}
	const want = "puppet p; node a; a/limits CONFIG SET cluster-fast yes; a CLUSTER FORGET $p.id; a CLUSTER FORGET $p.id-; a ECHO $p.id; " +
		"a/last SHUTDOWN NOSAVE NOW; a exits within=3s"
	if text := strings.Join(got, "; "); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}
