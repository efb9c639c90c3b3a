package cause_test

import (
	"encoding/binary"
	"hash/crc64"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// parts returns the causes of a case whose only step has these answers.
func parts(t *testing.T, step, want, got string) []verdict.Cause {
	t.Helper()
	head, _, _ := strings.Cut(src, "puppet p")
	c := casetest.Parse(t, "x.case", head+step+"\n----\n")
	res := result(t, c, step, verdict.Fail, lines(want), lines(got))
	found := cause.Parts(c, res, &res.Steps[len(res.Steps)-1])
	for _, v := range found {
		if general := cause.Of(c, res)[0].Key(); len(general) < 1000 && v.General != general {
			t.Errorf("%s: general key %q, want %q", step, v.General, general)
		}
	}
	return found
}

// recordedDump is what Redis 8.6.3 answers to DUMP of "007".
const recordedDump = `"\x00\x03007\r\x00\xd0\xf1k\xc8K\xdc\xcd\x19"`

func dump(body string, version uint16) string {
	b := binary.LittleEndian.AppendUint16([]byte(body), version)
	return resp.Quote(binary.LittleEndian.AppendUint64(b, ^crc64.Update(^uint64(0), crc64.MakeTable(0x95ac9329ac4bc9b5), b)))
}

func TestParts(t *testing.T) {
	const (
		slots  = "*1\n  *3\n    :0\n    :99\n    *3\n      \"127.0.0.1\"\n      :$p.port\n      \"$p.id\""
		client = "$text\n| id=<id> addr=<addr> name= db=0 resp=2"
		node   = "$a.id $a.addr@$a.cport myself,master - <ms> <ms> 4 connected 0-4095"
	)
	for _, tc := range []struct {
		step, want, got string
		keys            []string
	}{
		{"a GET foo", `"x"`, "$-1", []string{"GET: nil, not bulk"}},
		{"a GET foo", "-MOVED 866 $p.addr", "-ASK 866 $p.addr", []string{"GET: -ASK, not -MOVED"}},
		{"a GET foo", "-MOVED 866 $p.addr", "-MOVED 362 $p.addr", []string{"any redirect: slot"}},
		{"a SET foo 1", "-ASK 866 $p.addr", "-ASK 362 127.0.0.1:4a62", []string{"any redirect: slot", "any redirect: port"}},
		{"a GET foo", "-MOVED 866 $p.addr", "-MOVED 866 p.example:$p.port", []string{"any redirect: host"}},
		{"a EXEC", "*2\n  -MOVED 866 $p.addr\n  :1", "*2\n  -MOVED 362 $p.addr\n  :2", []string{"any redirect: slot", "EXEC: in array integer of another value"}},
		{"a EVAL x 0", "-ERR failed: ASK 866 $p.addr script: 1", "-ERR failed: ASK 362 $p.addr script: 1", []string{"any redirect: slot"}},
		{"a CLUSTER SLOTS", slots, strings.NewReplacer(":99", ":98", ":$p.port", `"0"`).Replace(slots), []string{
			"CLUSTER SLOTS: last slot of another value", "CLUSTER SLOTS: port is bulk, not integer",
		}},
		{"a CLUSTER SLOTS", strings.Replace(slots, "127.0.0.1", "", 1), slots, []string{"any address: named before the node has met a peer"}},
		{"a CLUSTER SLOTS", slots, strings.Replace(slots, "127.0.0.1", "", 1), []string{"CLUSTER SLOTS: host of another value"}},
		{"snapshot a nodes", strings.Replace(node, "$a.addr", ":$a.port", 1), node, []string{"any address: named before the node has met a peer"}},
		{"a CLUSTER SHARDS", "*1\n  *2\n    \"role\"\n    \"master\"", "*1\n  *2\n    \"role\"\n    \"primary\"", []string{"CLUSTER SHARDS: field role of another value"}},
		{"snapshot a nodes", node, strings.Replace(node, "4 connected 0-4095", "5 connected 0-7 9-4095", 1), []string{
			"snapshot nodes: config epoch of a node", "snapshot nodes: slots of a node",
		}},
		{"a CLUSTER INFO", "$crlf\n| a:1\n| b:2\n| c:3", "$crlf\n| a:1\n| c:4", []string{"CLUSTER INFO: lacks fields b", "CLUSTER INFO: in text c"}},
		{"a CLIENT INFO", client, strings.Replace(client, " db=0", " x=1 db=0 y=2", 1), []string{"any client: extra fields x,y"}},
		{"a CLIENT LIST", client, strings.Replace(client, " db=0", " x=7 db=1 y=8", 1), []string{"any client: extra fields x,y", "CLIENT LIST: in text db"}},
		{"a DUMP k", recordedDump, dump("\x00\x03007", 14), []string{"any payload: RDB version 14, not 13"}},
		{"a DUMP k", recordedDump, dump("\x00\x03008", 14), []string{"DUMP: payload of another value", "any payload: RDB version 14, not 13"}},
		{"a DUMP k", recordedDump, strings.Replace(recordedDump, "k", "j", 1), []string{"any payload: checksum"}},
		{"a recv within=1s", "RESTORE k 0 " + recordedDump, "RESTORE k 0 " + dump("\x00\x03007", 14), []string{"any payload: RDB version 14, not 13"}},
		{"a SAVE", "+OK", "-ERR /scratch/slotdiff-x81/a/dump.rdb busy 1m2s at 127.0.0.1:af3e", []string{"SAVE: -ERR PATH busy N at N:N, not +OK"}},
		{"a SAVE", "+OK", `-"ERR \x1b[2J | ##[error] |"`, []string{`SAVE: -ERR \x1b[NJ / ##\[error] |, not +OK`}},
	} {
		var keys []string
		for _, v := range parts(t, tc.step, tc.want, tc.got) {
			keys = append(keys, strings.TrimPrefix(v.Key, "divergence "))
		}
		if !slices.Equal(keys, tc.keys) {
			t.Errorf("%s: %q and %q give\n%q, want\n%q", tc.step, tc.want, tc.got, keys, tc.keys)
		}
	}
}

// Whatever else changes in an answer that already differs, its causes or their fingerprints change too.
func TestPartsHideNothing(t *testing.T) {
	want := []string{"*4", "  -MOVED 866 $p.addr", "  *2", "    :1", "    :2", "  $text", "  | a:1", "  | b c d", `  "x"`}
	edits := []struct {
		line int
		to   string
	}{
		{0, "*5"},
		{1, "  -MOVED 362 $p.addr"},
		{1, "  -MOVED 867 $p.addr"},
		{1, "  -MOVED 866 $q.addr"},
		{2, "  ~2"},
		{3, "    :7"},
		{4, "    :7"},
		{6, "  | a:2"},
		{6, "  | a:1\n  | e:1"},
		{7, "  | b  c d"},
		{7, "  | b c"},
		{7, "  | b e d"},
		{8, `  "y"`},
		{8, "  $-1"},
	}
	seen := map[string]string{}
	for _, a := range edits {
		for _, b := range edits {
			got := slices.Clone(want)
			got[a.line], got[b.line] = a.to, b.to
			answer, key := strings.Join(got, "\n"), ""
			for _, v := range parts(t, "a GET foo", strings.Join(want, "\n"), answer) {
				key += v.Key + "=" + v.Value + "\n"
			}
			if other, ok := seen[key]; ok && other != answer {
				t.Fatalf("both give %s\n%s\n\n%s", key, answer, other)
			}
			seen[key] = answer
		}
	}
}

func TestPartsOfAHugeAnswerAreSmall(t *testing.T) {
	huge := strings.Repeat("x", 1<<20)
	for _, got := range []string{`"` + huge + `"`, "+" + huge, "-ERR " + huge, huge + "=1"} {
		for _, v := range parts(t, "a GET foo", "a=1", got) {
			if n := len(v.Key) + len(v.Title) + len(v.General); n > 5000 {
				t.Errorf("%.10s: a cause of %d bytes", got, n)
			}
		}
	}
}

// An answer that comes closer has only parts that the earlier one had. One that goes wrong elsewhere has another.
func TestPartsOfACloserAnswer(t *testing.T) {
	const want = "*3\n  :1\n  :2\n  :3"
	of := func(want, got string) (all []string) {
		for _, v := range parts(t, "a MGET a b c", want, got) {
			all = append(all, strings.Fields(v.Parts)...)
		}
		return all
	}
	for _, tc := range []struct {
		want, before, after string
		closer              bool
	}{
		{want, "*1\n  :1", "*2\n  :1\n  :2", true},
		{want, "*1\n  :1", "*2\n  :1\n  :9", false},
		{want, "*2\n  :1\n  :2", "*1\n  :1", false},
		{want, "*2\n  :9\n  :2", "*3\n  :9\n  :2\n  :3", true},
		{want, "*2\n  :9\n  :2", "*3\n  :8\n  :2\n  :3", false},
		{"*0", "*2\n  :1\n  :2", "*1\n  :1", true},
		{"$text\n| a:1\n| b:1\n| c:1", "$text\n| a:1", "$text\n| a:1\n| b:1", true},
		{"-ERR no such slot", "-ERR unknown command 'x'", "-ERR unknown subcommand 'x'", true},
		{want, "-ERR bad typ", "-ERR bad type", false},
		{want, "-ERR unknown command 'x'", "-ERR unknown subcommand 'x'", true},
		{want, "-ERR syntax error", "-ERR unknown option", true},
		{want, "-ERR syntax error", "-ERR Unknown node", false},
		{want, "-ERR unknown command 'x'", "-ERR out of memory", false},
		{"-WRONGTYPE no list", "-ERR bad value", "-ERR out of memory", false},
		{want, "-ERR bad type", "-WRONGTYPE bad type", false},
		{want, "-MOVED 1 $p.addr", "-MOVED 2 $p.addr", false},
		{"-ERR no such slot", "-ERR bad typ", "-ERR bad type", false},
		{"-ERR no such slot", "-ERR bad slot", "-ERR no slot", true},
		{"-ERR no such slot", "-ERR no such slot here, sorry", "-ERR no such slot here,", true},
		{"-ERR no such slot", "-ERR no slot", "-ERR slot", false},
		{"-ERR no such slot", "-ERR no slot", "-ERR no such key", false},
		{"-ERR no such slot", "-ERR no slot", "-ERR slot no", false},
		{"-ERR no such slot", "-ERR no slot", "-ERR no no slot", false},
		{"*2\n  -ERR no slot\n  -ERR no slot", "*2\n  -ERR slot\n  -ERR no slot", "*2\n  -ERR no slot\n  -ERR slot", false},
		{want, "*3\n  :1\n  -ERR unknown command 'x'\n  :3", "*3\n  :1\n  -ERR unknown command x\n  :3", true},
		{want, "*3\n  :1\n  -ERR unknown command 'x'\n  :3", "*3\n  -ERR unknown command 'x'\n  :2\n  :3", false},
		{"*2\n  :1\n  *2\n    :2\n    :3", "*1\n  :1", "*2\n  :1\n  *1\n    :2", true},
		{"*2\n  :1\n  *2\n    :2\n    :3", "*1\n  :1", "*2\n  :1\n  *1\n    :9", false},
		{"-ERR no such slot", "-ERR no slot", "-ERR unknown command 'x'", false},
	} {
		before := of(tc.want, tc.before)
		if closer := !slices.ContainsFunc(of(tc.want, tc.after), func(p string) bool { return !slices.Contains(before, p) }); closer != tc.closer {
			t.Errorf("%q after %q: closer is %t", tc.after, tc.before, closer)
		}
	}
}

// A member that was missing may come as an empty aggregate, and what is wrong with the others stays the same part.
func TestPartsOfAnAddedMember(t *testing.T) {
	const (
		hostname = "*2\n        \"hostname\"\n        \"h\""
		asMap    = "%1\n        \"hostname\"\n        \"h\""
	)
	slots := func(port, metadata string) string {
		node := "\n      \"h\"\n      :" + port + "\n      \"$p.id\""
		if metadata == "" {
			return "*1\n  *3\n    :0\n    :99\n    *3" + node
		}
		return "*1\n  *3\n    :0\n    :99\n    *4" + node + "\n      " + metadata
	}
	of := func(want, got string) (all []string) {
		for _, v := range parts(t, "a CLUSTER SLOTS", want, got) {
			all = append(all, strings.Fields(v.Parts)...)
		}
		return all
	}
	for _, tc := range []struct {
		want, before, after string
		closer              bool
	}{
		{slots("1", hostname), slots("1", ""), slots("1", "*0"), true},
		{slots("1", asMap), slots("1", ""), slots("1", "%0"), true},
		{slots("1", hostname), slots("2", ""), slots("2", "*0"), true},
		{slots("1", "*0"), slots("2", ""), slots("1", ""), true},
		{slots("1", hostname), slots("1", "*0"), slots("1", ""), false},
		{slots("1", hostname), slots("2", ""), slots("3", "*0"), false},
		{slots("1", hostname), slots("1", ""), slots("1", strings.Replace(hostname, `"h"`, `"x"`, 1)), false},
		{slots("1", "%0"), slots("1", ""), slots("1", "*0"), true},
		{slots("1", asMap), slots("1", "%0"), slots("1", "*0"), false},
		{slots("1", "*0"), slots("1", ""), slots("1", "%0"), false},
		{slots("1", "*0"), slots("1", ""), slots("1", ":0"), false},
		{slots("1", "*0"), slots("1", ""), slots("1", hostname), false},
	} {
		before := of(tc.want, tc.before)
		if closer := !slices.ContainsFunc(of(tc.want, tc.after), func(p string) bool { return !slices.Contains(before, p) }); closer != tc.closer {
			t.Errorf("%q after %q: closer is %t", tc.after, tc.before, closer)
		}
	}
}
