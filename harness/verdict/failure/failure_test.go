package failure

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestSameFailure(t *testing.T) {
	const warning = "3610:M 27 Dec 2026 12:37:24.453 # "
	assertion := func(text string) string {
		return warning + "=== ASSERTION FAILED ===\n" + warning + "==> cluster.c:12 '" + text + "' is not true\n"
	}
	exit := func(status, log string) Signature { return Exit(oracle.NewExitError("a", status, log)) }
	fault := func(kind verdict.FaultKind, detail, log string) Signature {
		return Of(&verdict.Fault{Kind: kind, Detail: detail}, log)
	}
	restart := func(log string) Signature { return Invariant("it does not restart: exit status 1\n" + log) }
	// The signatures in a row are equal, and differ from those in every other row.
	rows := [][]Signature{
		{"", Of(nil, ""), fault(verdict.FaultHarness, "no port", "")},
		{Hang, fault(verdict.FaultHang, "no reply to GET", "")},
		{
			exit("signal: aborted", assertion("crc16(k)")),
			fault(verdict.FaultCrash, "server crashed: exit status 134", assertion("crc16(k)")),
			fault(verdict.FaultCrash, "node b: server crashed: signal: aborted\n"+assertion("crc16(k)"), ""),
		},
		{exit("signal: aborted", assertion("crc64(k)"))},
		{exit("exit status 134", ""), fault(verdict.FaultCrash, "node b: server crashed: exit status 134\n"+warning+"by chance", "")},
		{exit("exit status 139", "")},
		{exit("signal: bus error", ""), exit("signal: bus error (core dumped)", "")},
		{exit("exit status 1", warning+"out of 5 files\n"), fault(verdict.FaultCrash, "server ended: exit status 1\n"+warning+"out of 17 files", "")},
		{exit("exit status 1", warning+"out of disk\n")},
		{exit("exit status 1", ""), exit("exit status 1", warning+"earlier\n"+strings.Replace(warning, "#", "*", 1)+"by chance\n")},
		{Logged("shift in crc16"), Of(&verdict.Fault{Kind: verdict.FaultInvariant, Detail: "it logged", Report: "shift in crc16"}, "")},
		{Logged("shift in crc64")},
		{Invariant("DBSIZE is 3"), fault(verdict.FaultInvariant, "DBSIZE is -12\nmore", assertion("crc16(k)"))},
		{Invariant("it has the id " + strings.Repeat("a1", 20)), Invariant("it has the id $a.id")},
		{Invariant(`line "a \" b" is short`), Invariant(`line "c" is short`)},
		{Invariant(`line "c" is long`)},
		{Invariant("at 0x7F1A after 980ms"), Invariant("at 0x2b after 1m2.5s")},
		{fault(verdict.FaultCrash, "gone at offset 12 after 3s", ""), fault(verdict.FaultCrash, "gone at offset 977 after 20ms", "")},
		{restart(warning + "Unrecoverable error: corrupted file \"a\n\"."), restart(warning + "Unrecoverable error: corrupted file \"b\n\".")},
		{restart(warning + "Unrecoverable error: no myself")},
		{restart(assertion("crc16(k)"))},
		{restart(assertion("crc64(k)"))},
	}
	seen := map[Signature]int{}
	for i, row := range rows {
		if earlier, ok := seen[row[0]]; ok {
			t.Errorf("rows %d and %d are both %q", earlier, i, row[0])
		}
		seen[row[0]] = i
		for _, s := range row {
			if s != row[0] {
				t.Errorf("row %d has %q and %q", i, row[0], s)
			}
		}
	}
}
