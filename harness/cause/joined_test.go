package cause_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

func TestNewRDBVersionIsOneEntry(t *testing.T) {
	const refusal = "-ERR DUMP payload version or checksum are wrong"
	keys := keysOf(t,
		"a DUMP k => "+dump("\x00\x01v", 12)+" => "+dump("\x00\x01v", 13),
		"a FUNCTION DUMP => "+dump("", 12)+" => "+dump("", 13),
		"a RESTORE r 0 "+dump("\x00\x01v", 13)+" => "+refusal+" => +OK",
		`a GET r => $-1 => "v"`,
		`a GET other => $-1 => "v"`,
		`a RESTORE s 0 "\x00\x01v\r\x00nochecks" => `+refusal+" => +OK",
	)
	var entries []string
	for _, key := range keys {
		entries = append(entries, causekey.EntryID("divergence "+key, true))
	}
	if entries = slices.Compact(entries); len(keys) != 6 || len(entries) != 3 || entries[0] != causekey.RDBVersion {
		t.Errorf("%q are the entries %q, want the version, the other key and the bad checksum", keys, entries)
	}
}

// A client routes by the first three members of a node in CLUSTER SLOTS.
func TestSeverityOfTheSlotMap(t *testing.T) {
	const head, node = "*1\n  *3\n    :0\n    :99\n", "\n      \"127.0.0.1\"\n      :7000"
	const id = "\n      \"$a.id\""
	for got, want := range map[string]causekey.Severity{
		"    *3" + node + id: causekey.Missing,
		"    *2" + node:      causekey.Routing,
		"    *3" + strings.Replace(node, "7000", "7001", 1) + id: causekey.Routing,
	} {
		found := parts(t, "a CLUSTER SLOTS", head+"    *4"+node+id+"\n      *0", head+got)
		const released = "divergence CLUSTER SLOTS: in array array of another value"
		if len(found) != 1 || causekey.SeverityOf(found[0].Key) != want || found[0].Key != released && found[0].Exact != released {
			t.Errorf("%s\n%+v, want %s under the released key", got, found, want)
		}
	}
}

func TestAddedFieldIsOneCause(t *testing.T) {
	const shard, id = "\n    \"slots\"\n    *0", "\n    \"id\"\n    \"x\""
	for _, tc := range [][4]string{
		{"a CLUSTER SHARDS", "*1\n  *2" + shard, "*1\n  *4" + shard + id, "CLUSTER SHARDS: extra fields id"},
		{"a CLUSTER SHARDS", "*1\n  %1" + shard, "*1\n  %2" + shard + id, "CLUSTER SHARDS: extra fields id"},
		{"snapshot a shards", "*1\n  *2" + shard, "*1\n  *4" + shard + id, "CLUSTER SHARDS: extra fields id"},
	} {
		if found := parts(t, tc[0], tc[1], tc[2]); len(found) != 1 || found[0].Key != "divergence "+tc[3] {
			t.Errorf("%q: %+v", tc, found)
		}
	}
	found := parts(t, "a CLUSTER SHARDS", "*1\n  *2"+shard, "*1\n  *4"+shard+"1"+id)
	const released = "divergence CLUSTER SHARDS: in array array of another value"
	if len(found) != 2 || found[0].Key != "divergence CLUSTER SHARDS: extra fields id" || !strings.Contains(found[1].Key, "field slots") ||
		found[0].Exact != released || found[1].Exact != released || found[0].Value != found[1].Value {
		t.Errorf("a new field and another value: %+v, want two causes under the released key", found)
	}
}

func TestBrokenInvariantIsOneCause(t *testing.T) {
	var keys, exact []string
	for _, command := range []string{"SET k v", "DEL k"} {
		c := casetest.Parse(t, "x.case", "node a\n----\nok\n\na "+command+"\n----\n")
		fault := &verdict.Fault{Kind: verdict.FaultInvariant, Detail: "DBSIZE is 1, the slots hold 0"}
		v := cause.Parts(c, new(verdict.Result), &verdict.Step{Verdict: verdict.Fail, Target: &verdict.Answer{Fault: fault}})[0]
		keys, exact = append(keys, v.Key), append(exact, v.Exact)
	}
	if keys[0] != keys[1] || exact[0] != keys[0]+" after SET" {
		t.Errorf("keys %q, exact keys %q", keys, exact)
	}
}

// Released baselines accept this difference by its wording.
func TestRefusedVersionInPlaceOfAnotherError(t *testing.T) {
	keys := keysOf(t, "a RESTORE r 0 "+dump("\x00", 13)+" => -ERR Bad data format => -ERR DUMP payload version or checksum are wrong")
	if !slices.Equal(keys, []string{"any error: wording of -ERR Bad data format"}) {
		t.Errorf("%q", keys)
	}
}

func TestErrorWithoutACodeIsAnError(t *testing.T) {
	const unknown = "-ERR unknown subcommand 'x'"
	for _, tc := range [][3]string{
		{unknown, "-no such subcommand", "an answer, not " + causekey.UnknownCommand},
		{unknown, "-", "an answer, not " + causekey.UnknownCommand},
		{"-ERR no", "-", "error, not -ERR no"},
	} {
		got, released := tc[1], tc[2]
		found := parts(t, "a CLUSTER NOSUCH", tc[0], got)
		if len(found) != 1 {
			t.Fatalf("%s: %+v", got, found)
		}
		g, _ := causekey.GroupOf(found[0].Key)
		if g.Theme != "another error code" || !strings.HasSuffix(found[0].Exact, ": "+released) {
			t.Errorf("%s: %+v has the theme %q", got, found[0], g.Theme)
		}
	}
}
