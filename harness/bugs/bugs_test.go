package bugs_test

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/oracle"
)

func TestAffects(t *testing.T) {
	b := bugs.Bug{In: []bugs.Release{"redis-8.6.3", "valkey-9.1.2"}, Fixed: []bugs.Release{"redis-8.6.10", "redis-7.0.15"}}
	for server, want := range map[string]bool{
		"redis 8.6.3": true, "redis 8.6.9": true, "redis 8.6": true, "valkey 9.1.5": true,
		"redis 8.6.2": false, "redis 8.6.10": false, "redis 8.6.11": false, "redis 8.8.0": false, "redis 7.0.15": false,
		"slotnode 8.6.3": false, "valkey 9.0.0": false, "": false,
	} {
		if got := b.Affects(oracle.ParseShort(server)); got != want {
			t.Errorf("Affects(%q) = %t", server, got)
		}
	}
}

func TestParseErrors(t *testing.T) {
	const row = "- name: x\n  effect: crash\n  input: i\n  what: w\n  in: [redis-8.6.3]\n"
	for text, want := range map[string]string{
		row + row:                                       "f:6: duplicate name x",
		row + "  color: x\n":                            "line 6: field color not found",
		row + "  differs: [c]\n":                        "f:1: x: differs needs a case",
		row + "  also: [case=fuzz]\n":                   "f:1: x: also needs differs",
		row + "  behind: [c]\n":                         "f:1: x: behind needs a release with the fix",
		row + "-\n":                                     "f:6: the row is empty",
		strings.Replace(row, "crash", "slow", 1):        `f:1: x: effect "slow"`,
		strings.Replace(row, "redis-8.6.3", "8.6.3", 1): `f:1: x: release "8.6.3"`,
		strings.Replace(row, "  what: w\n", "", 1):      "f:1: x: input, what and in are required",
	} {
		if _, err := bugs.Parse("f", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", text, err, want)
		}
	}
}

func TestRowNamesOnlyItsOwnCrash(t *testing.T) {
	for _, tc := range []struct {
		row, key string
		want     bool
	}{
		{"wide-extension", "signal 11 in clusterProcessPacket < clusterReadHandler", true},
		{"slots-of-a-replica", "assertion cluster_legacy.c myself->numslots == 0", true},
		{"wide-extension", "signal 11 in clusterProcess < clusterReadHandler", false},
		{"wide-extension", "signal 11 in myParser < clusterProcessPacket", false},
		{"wide-extension", "panic runtime error: index out of range [N] with length N in bus.checkPing", false},
		{"wide-extension", "server ended: exit status N", false},
		{"slots-of-a-replica", "assertion cluster_legacy.c node != NULL", false},
	} {
		if got := bugs.Named(tc.row).NamesCrash(tc.key); got != tc.want {
			t.Errorf("%s names the crash %q: want %t, got %t", tc.row, tc.key, tc.want, got)
		}
	}
}
