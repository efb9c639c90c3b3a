package vocabulary

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
)

// added returns the text and the expected block of each row that the servers add to some sheets.
func added(t *testing.T, reference, target oracle.Driver, sheets ...string) (rows []string) {
	t.Helper()
	cases, _, err := catalog.Select(sheets, scenario.MixesListed)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range Extend(t.Context(), reference, target, cases) {
		for _, st := range c.Steps() {
			if st.Added {
				rows = append(rows, strings.Join(append([]string{st.Text()}, st.Expect...), "\n"))
			}
		}
	}
	return rows
}

func TestCommandOfTheTargetIsHeldToItsKeys(t *testing.T) {
	const swap, keyless = "*6\r\n+swap\r\n:3\r\n*0\r\n:1\r\n:2\r\n:1\r\n", "*2\r\n+hi\r\n:1\r\n"
	const hostile = "*6\r\n+a b\r\n:2\r\n*0\r\n:1\r\n:1\r\n:1\r\n*6\r\n+huge\r\n:-999999999\r\n*0\r\n:1\r\n:1\r\n:1\r\n"
	target := faketest.New(map[string]string{"COMMAND": "*4\r\n" + swap + keyless + hostile})
	const row = "a row SWAP\noptions=1 type=string writes specified\nSWAP @k @k\n"
	want := []string{row + "B !crossslot\n* -MOVED 15495 $p.addr", row + "* !crossslot"}
	if diff := cmp.Diff(want, added(t, nil, target, "matrix/foreign_slot", "matrix/own_slot", "matrix/two_slots")); diff != "" {
		t.Error(diff)
	}
}

func TestRowsOfTheReference(t *testing.T) {
	oracletest.Release(t, "redis", "8.6")
	redis := oracletest.Redis(t)
	if rows := added(t, redis, redis, "matrix/own_slot", "matrix/directives"); rows != nil {
		t.Errorf("the recorded table lacks %q", rows)
	}
	valkey := oracletest.Server(t, "valkey", "9")
	rows := added(t, valkey, valkey, "matrix/own_slot", "matrix/directives")
	for _, want := range []string{"a row DELIFEQ\n", "a row slot-migration-max-failover-repl-bytes"} {
		if !slices.ContainsFunc(rows, func(row string) bool { return strings.HasPrefix(row, want) }) {
			t.Errorf("no row begins with %q", want)
		}
	}
}
