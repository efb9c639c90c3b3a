package caserun

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// caseOfBug returns the case of a bug, with one piece of its text replaced unless that piece is empty.
func caseOfBug(t *testing.T, name, from, to string) *scenario.Case {
	t.Helper()
	file := bugs.Named(name).CaseFile()
	text := string(setuptest.Read(t, filepath.Join("../../..", file)))
	if !strings.Contains(text, from) {
		t.Fatalf("%s lacks %q", file, from)
	}
	return casetest.Parse(t, file, strings.Replace(text, from, to, 1))
}

func TestDifferencesOfTheNodeAreHeldBackOnlyForTheirBugs(t *testing.T) {
	redis, node := bugs.Detect(oracle.RecordedRelease()), bugs.Detect(oracle.ParseShort("slotnode 8.6.3"))
	for _, bug := range bugs.All() {
		// No fuzzer draws a name with a NUL byte, because Redis would not even agree with itself.
		if !strings.HasPrefix(bug.Case, "fixtures/differences/") || bug.Name == "command-name-with-nul" {
			continue
		}
		c := caseOfBug(t, bug.Name, "", "")
		if got := Hazard(c, redis); got != bug.Name {
			t.Errorf("%s is held back as %q, want %s", bug.Case, got, bug.Name)
		}
		if got := cmp.Or(Hazard(c, node), Hazard(c, redis.Naming())); got != "" {
			t.Errorf("%s is held back as %q between two builds", bug.Case, got)
		}
	}
}

// Each case lacks one condition of its row, so the node must do as Redis does.
func TestNearMissesAreCompared(t *testing.T) {
	redis := bugs.Detect(oracle.RecordedRelease())
	for _, tc := range []struct{ bug, from, to string }{
		{bugs.EpochOfAnotherNode, " port=2 cport=2", ""},
		{bugs.EpochOfAnotherNode, " port=2 cport=2", " port=2 cport=2 configEpoch=4"},
		{bugs.EpochOfAnotherNode, "sender=$q.id configEpoch=3", "sender=$q.id configEpoch=1"},
		{bugs.EpochOfAnotherNode, "sender=$q.id configEpoch=3", "configEpoch=3"},
		{bugs.LostAddressStaysLost, "cluster-node-timeout=1000", "cluster-node-timeout=60000"},
		{bugs.LostAddressStaysLost, "master,noaddr", "master,fail,noaddr"},
		{bugs.ReplicaKeepsOldAddress, "q send FAIL about=$p.id", "q send PING"},
		{bugs.ReplicaKeepsOldAddress, "moved reply PING PONG", "moved reply PING PING"},
		{"votes-are-used-again", "FAIL about=$s.id", "FAIL about=$r.id"},
		{bugs.LateVoteCounts, "q send FAIL about=$p.id", "q send PING"},
		{bugs.WinnerVotesAgain, "AUTH_REQUEST currentEpoch=4", "AUTH_REQUEST currentEpoch=5"},
		{bugs.ConfigEpochDecreases, "slots=0-9 configEpoch=2", "slots=0-9 configEpoch=6"},
		{bugs.StalePacketDemotesAMaster, "currentEpoch=6 configEpoch=0", "currentEpoch=6 configEpoch=2"},
		{bugs.ReplicaOfAReplica, "p set role=replica replicaof=$q.id", "p set role=master"},
		{bugs.LateHandoffKeepsKeys, "write-pause-timeout=1000", "write-pause-timeout=100000"},
		{"sort-is-refused-at-load", "appendonly=yes", "appendonly=no"},
		{"reload-hides-an-expiry", "a DEBUG LOADAOF", "a SAVE"},
		{bugs.ResetKeepsAppendOnlyFile, "appendonly=yes", "appendonly=no"},
	} {
		if got := Hazard(caseOfBug(t, tc.bug, tc.from, tc.to), redis); got != "" {
			t.Errorf("%+v is held back as %s", tc, got)
		}
	}
}

// The cases of these bugs demand the fix, which the node has and Redis 8.6.3 lacks.
func TestFixesOfTheNodeAreHeldBack(t *testing.T) {
	const lset, offset = "lset-index-wraps", "offset-of-another-shard"
	redis := bugs.Detect(oracle.RecordedRelease())
	for _, tc := range []struct{ bug, from, to, want string }{
		{lset, "", "", lset},
		{lset, "4294967296", "-4294967297", lset},
		{lset, "a LSET k", `a EVAL "return redis.call(unpack(ARGV))" 0 LSET k`, lset},
		{lset, "4294967296", "-1", ""},
		{lset, "4294967296", "2147483648", ""}, // its low bits are out of range too
		{offset, "", "", offset},
		{offset, "r CLUSTER REPLICATE $b.id", "r CLUSTER REPLICATE $a.id", ""},
	} {
		if got := Hazard(caseOfBug(t, tc.bug, tc.from, tc.to), redis); got != tc.want {
			t.Errorf("%+v is held back as %q", tc, got)
		}
	}
}

// A master that has been replaced is a replica with its own former offset. Without a stream that offset is 0, on Redis too.
func TestReplacedMasterThatChangesItsShardIsHeldBack(t *testing.T) {
	const offset = "offset-of-another-shard"
	for _, tc := range []struct{ steps, want string }{
		{"a CLUSTER MIGRATION IMPORT 0 100; q set role=master; a CLUSTER REPLICATE $p.id", offset},
		{"b CLUSTER REPLICATE $a.id; b CLUSTER FAILOVER; a CLUSTER REPLICATE $p.id", offset},
		{"a CONFIG SET cluster-replica-validity-factor 0; a CLUSTER MIGRATION IMPORT 0 100; a CLUSTER REPLICATE $p.id", offset},
		{"q set role=master; a CLUSTER REPLICATE $p.id", ""},
		{"a CLUSTER MIGRATION IMPORT 0 100; a CLUSTER REPLICATE $p.id", ""},
		{"a CLUSTER MIGRATION IMPORT 0 100; q set role=master; a CLUSTER REPLICATE $q.id", ""},
	} {
		text := strings.ReplaceAll("node a; node b; puppet p; puppet q; "+tc.steps+"; ", "; ", "\n----\nok\n\n")
		if got := Hazard(casetest.Parse(t, "replaced.case", text), bugs.Detect(oracle.RecordedRelease())); got != tc.want {
			t.Errorf("%s is held back as %q", tc.steps, got)
		}
	}
}

// The request of a node in handshake does not raise the current epoch, so the winner would vote in the epoch that it has won.
func TestLaterRequestInAHandshakeIsHeldBack(t *testing.T) {
	text := string(scenario.Format(caseOfBug(t, bugs.WinnerVotesAgain, "AUTH_REQUEST currentEpoch=4", "AUTH_REQUEST currentEpoch=5")))
	c := casetest.Parse(t, "handshake.case", strings.Replace(text, "slave $q.id", "slave,handshake $q.id", 1))
	if got := Hazard(c, bugs.Detect(oracle.RecordedRelease())); got != bugs.WinnerVotesAgain {
		t.Errorf("it is held back as %q", got)
	}
}
