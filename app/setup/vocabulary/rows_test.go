package vocabulary

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/catalog"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/internal/longtest"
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
	longtest.Slow(t)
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
	longtest.Slow(t)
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

// wire returns a reply of strings, integers and lists.
func wire(v any) string {
	switch v := v.(type) {
	case int:
		return fmt.Sprintf(":%d\r\n", v)
	case list:
		out := fmt.Sprintf("*%d\r\n", len(v))
		for _, e := range v {
			out += wire(e)
		}
		return out
	}
	return fmt.Sprintf("+%s\r\n", v)
}

type list = []any

func TestKeySpecificationIsRead(t *testing.T) {
	longtest.Slow(t)
	search := list{"type", "index", "spec", list{"index", 1}}
	find := list{"type", "keynum", "spec", list{"keynumidx", 0, "firstkey", 1, "keystep", 1}}
	counted := list{list{"begin_search", search, "find_keys", find}}
	movable := func(name string) list { return list{name, -3, list{"movablekeys"}, 0, 0, 0, list{}, list{}, counted} }
	target := faketest.New(map[string]string{
		"COMMAND": wire(list{list{"ids.add", -3, list{"write"}, 1, 1, 1}, movable("common"), movable("stray")}),
		"COMMAND DOCS": wire(list{"common", list{"arguments", list{
			list{"name", "count", "type", "integer"}, list{"name", "key", "type", "key", "flags", list{"multiple"}},
		}}}),
	})
	var calls []string
	for _, row := range added(t, nil, target, "matrix/foreign_slot") {
		calls = append(calls, strings.Split(row, "\n")[2])
	}
	if diff := cmp.Diff([]string{"COMMON 2 @k @k", "IDS.ADD @k 2130706433", "STRAY 2 @k @k"}, calls); diff != "" {
		t.Error(diff)
	}
}

func TestDirectivesOfAddressesAndFilesAreHeldInAnySpelling(t *testing.T) {
	for name := range strings.FieldsSeq("announce_port cluster_announce_ip tls_ca_cert_dir backup-dir rocksdb.wal_dir log_path masterhost Pid_File") {
		if r := matrix.Directive(name); r.Held == "" {
			t.Errorf("%s is set", name)
		}
	}
	for name := range strings.FieldsSeq("import-mode max_redirects direct_io") {
		if r := matrix.Directive(name); r.Held != "" {
			t.Errorf("%s is held: %s", name, r.Held)
		}
	}
}
