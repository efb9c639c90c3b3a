package bugs

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/oracle"
)

var redis = Detect(oracle.ParseShort("redis 8.6.3"))

func TestEveryDetectorHasItsRow(t *testing.T) {
	for name := range detectors {
		b := Named(name)
		if b == nil {
			t.Errorf("%s is not in the table", name)
			continue
		}
		if !strings.HasSuffix(b.Case, scenario.Ext) || detectors[name].steps == nil {
			continue
		}
		c, err := scenario.LoadFile("../../" + b.Case)
		if err != nil {
			t.Fatal(err)
		}
		if got := redis.Case(c); got != name {
			t.Errorf("%s is detected as %q", b.Case, got)
		}
	}
}

// Steps are separated by semicolons, and an expected answer follows "=>".
func TestCase(t *testing.T) {
	const main, snapshot, stream = "a/m SYNC => " + MainChannel, "a/r RDBCHANNEL => " + RDBChannel, "p/r answer " + RDBChannel
	for want, cases := range map[string][]string{
		"set-get-hash-ill-formed":          {"a SET k w IFDEQ x GET", "a send set k w get ifdne 0123456789abcdef0"},
		"pfmerge-without-sources":          {"a PFMERGE k", "a COMMAND GETKEYS PFMERGE k"},
		"consumer-named-streams":           {"a XREADGROUP NOACK GROUP g STREAMS STREAMS k >", "a XREAD STREAMS k l 0", "a COMMAND GETKEYS XREAD x STREAMS k 0"},
		"store-twice":                      {"a GEORADIUS k 1 2 3 m STORE a STOREDIST b", "a SORT k STORE BY STORE d"},
		"restore-expiry-overflows":         {"a RESTORE k 9223372036854775807 payload"},
		"bitfield-offset-wraps":            {`a BITFIELD_RO k GET u8 "#2305843009213693952"`},
		"exec-ignores-lost-keys":           {"a/u MULTI; a ACL SETUSER u resetkeys; a/u EXEC"},
		"announce-ip-refuses-a-host-name":  {"a CONFIG SET cluster-announce-ip localhost"},
		"bus-cannot-be-protected":          {"a CONFIG GET cluster-*"},
		"import-skips-a-failed-command":    {stream + "; p/r send LPUSH k v"},
		"hsetex-field-twice":               {"a HSETEX k PX 100000000 FIELDS 2 f 1 f 2", "a HSETEX k FIELDS 2 f 1 f 2 EX 9"},
		"hexpire-count-overflows":          {"a HEXPIRE k 60 FIELDS 2147483647 f", "a HPEXPIREAT k 60 NX FIELDS 2147483642 f"},
		"subcommand-by-full-name":          {`a "cluster|keyslot" MAX k`},
		"auth-behind-unwritten-reply":      {"a MULTI; a AUTH x y; a EXEC"},
		SortStaleErrno:                     {"a RPUSH l 1e400; a SORT l", "a XRANGE x 99999999999999999999 +; a SORT_RO l"},
		"reply-on-main-channel":            {main + "; a/m PING", "a/m CLUSTER SYNCSLOTS SYNC x 0 1; a/m PING"},
		"reply-in-stream":                  {stream + "; p/r answer +OK", stream + `; p/r answer "-ERR no"`},
		"overlapping-prefixes-reply-twice": {"a CLIENT TRACKING ON BCAST PREFIX x PREFIX ab PREFIX a"},
		"": {
			"a XREADGROUP GROUP g STREAMS STREAMS k >", "a XREAD COUNT 1 STREAMS STREAMS 0", "a SET PFMERGE v", "a SORT k STORE d",
			"a RESTORE k 9223372036854775807 payload ABSTTL", `a BITFIELD k GET u8 "#4294967296"`, "a/u MULTI; a/u EXEC; a ACL SETUSER u off",
			"a CONFIG SET cluster-announce-ip ::1", "a CONFIG GET cluster-announce-*", stream + "; p/r send SET k v",
			"a CLIENT TRACKING ON BCAST PREFIX a PREFIX ab PREFIX x", "a CLIENT TRACKING ON BCAST PREFIX x PREFIX a PREFIX b",
			"node a cluster-port=7000; a CONFIG SET port 7001", "a CONFIG SET tls-port 7001", "a DEBUG RELOAD; a DEBUG LOADAOF",
			"a/s send EVAL x 0; a/s recv; b CLUSTER FAILOVER", "a/s send EVAL x 0; b CLUSTER FAILOVER FORCE",
			"b CONFIG SET min-replicas-to-write 0; b CLUSTER MIGRATION IMPORT 0 1",
			"a HEXPIRE k 60 FIELDS 2147483642 f", "a HEXPIRE k 60 FIELDS 2147483648 f", "a HPERSIST k FIELDS 2147483647 f",
			"a SET k w IFDEQ x", "a SET k w IFDEQ 0123456789abcdef GET", "a PFMERGE k l", "a HSETEX k FIELDS 2 f 1 f 2",
			"a HSETEX k PX 100000000 FIELDS 2 f 1 g 1", "a MULTI; a EXEC; a AUTH x y", "a MULTI; a/b AUTH x y", "a RPUSH l 1e30; a SORT l",
			"a SORT l; a RPUSH l 1e400", `a RPUSH l 1e400; a EVAL "table.sort(ARGV)" 0`,
			"a MULTI; a RANDOMKEY; a EXEC", main + "; a/m recv; a PING", main + "; " + snapshot + "; a/m PING",
			main + "; a/m send CLUSTER SYNCSLOTS ACK streaming-buffer 0", stream + "; p/r answer SET k v; p/m answer +OK",
		},
	} {
		for _, text := range cases {
			var sec scenario.Section
			for line := range strings.SplitSeq(text, "; ") {
				line, answer, _ := strings.Cut(line, " => ")
				words, _, err := scenario.ParseWords(line)
				if err != nil {
					t.Fatal(err)
				}
				sec.Steps = append(sec.Steps, scenario.Step{Actor: words[0].String(), Words: words[1:], Expect: slices.Collect(strings.Lines(answer))})
			}
			c := &scenario.Case{Sections: []scenario.Section{sec}}
			if got := redis.Case(c); got != want {
				t.Errorf("%s: %q, want %q", text, got, want)
			}
			if got := Detect(oracle.ParseShort("other 8.6.3")).Case(c); got != "" {
				t.Errorf("%s: a server without the bug has %s", text, got)
			}
		}
	}
}

func TestNamingHoldsNothingBack(t *testing.T) {
	naming, argv := redis.Naming(), [][]byte{[]byte("PFMERGE"), []byte("k")}
	if redis.Command(argv) == "" || naming.Command(argv) != "" {
		t.Errorf("held back as %q, and as %q", redis.Command(argv), naming.Command(argv))
	}
	if got := naming.Shown("assertion expireMeta.trash"); got != "hsetex-field-twice" {
		t.Errorf("the crash is named %q", got)
	}
}
