package runner

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/judge"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
)

// A foreign reference decides alone, whatever the recording says, and the case continues.
func TestForeignReference(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const text = "node a\n----\nok\n\na GET x\n----\n\"recorded\"\n\nwait a within=50ms\nGET y\n----\n\"recorded\"\n\n" +
		"agree within=50ms\nGET y\n----\n\"recorded\"\n\nhold a for=10ms\nGET y\n----\n\"recorded\"\n\na GET last\n----\n\"recorded\"\n"
	const steps = 6
	recorded, other := "$8\r\nrecorded\r\n", "$5\r\nother\r\n"
	answers := func(x, y, last string) map[string]string {
		return map[string]string{"GET X": x, "GET Y": y, "GET LAST": last}
	}
	for _, tc := range []struct {
		what              string
		product           string
		reference, target map[string]string
		want              verdict.Verdict
		steps             int
	}{
		{"both say something else", "valkey", answers(other, other, other), answers(other, other, other), verdict.Pass, steps},
		{"both say what is recorded", "valkey", answers(recorded, recorded, recorded), answers(recorded, recorded, recorded), verdict.Pass, steps},
		{"the target says what is recorded", "valkey", answers(other, other, other), answers(recorded, other, other), verdict.Fail, 2},
		{"the target comes to what is recorded", "valkey", answers(other, other, other), answers(other, recorded, other), verdict.Fail, 3},
		{"they differ at the end", "valkey", answers(other, other, other), answers(other, other, recorded), verdict.Fail, steps},
		{"the cases are of this server", "redis", answers(other, other, other), answers(other, other, other), verdict.Unknown, steps},
	} {
		t.Run(tc.what, func(t *testing.T) {
			t.Parallel()
			reference := faketest.New(tc.reference)
			reference.Product = tc.product
			res := Run(t.Context(), parseCase(t, text), Config{Oracle: reference, Target: faketest.New(tc.target), Mode: "strict", SkipEnd: true})
			if res.Verdict != tc.want || len(res.Steps) != tc.steps {
				t.Errorf("%s after %d steps (%s), want %s after %d", res.Verdict, len(res.Steps), res.Cause, tc.want, tc.steps)
			}
			if last := res.Steps[len(res.Steps)-1]; tc.want == verdict.Fail && last.Want[0] != `"other"` {
				t.Errorf("it wants %q of the target", last.Want)
			}
		})
	}
}

func TestReference(t *testing.T) {
	for _, tc := range []struct {
		recorded, product, version string
		want                       bool
	}{
		{"redis 8.6.3", "redis", "8.6.3", false},
		{"redis 8.6.3", "redis", "8.6.4", true},
		{"redis 8.6.4", "redis", "8.6.3", true},
		{"redis 8.6.3", "redis", "8.0.2", true},
		{"redis 8.6.3", "valkey", "8.6.3", true},
		{"valkey 9.1.2", "valkey", "9.1.2", true},
		{"valkey 9.1.2", "redis", "8.6.3", true},
		{"", "redis", "8.6.3", false},
		{"", "valkey", "9.1.2", true},
	} {
		c := parseCase(t, "node a\n----\nok\n")
		c.Header.Recorded = tc.recorded
		d := versioned{faketest.New(nil), oracle.Identity{Product: tc.product, Version: tc.version}}
		if got := isForeign(c, d); got != tc.want {
			t.Errorf("%s %s, case of %q: %v", tc.product, tc.version, tc.recorded, got)
		}
	}
	if isForeign(parseCase(t, "node a\n----\nok\n"), nil) {
		t.Error("no oracle is a reference")
	}
}

type versioned struct {
	oracle.Driver
	id oracle.Identity
}

func (v versioned) Identity() oracle.Identity { return v.id }

// Both sides get the same commands unless the oracle is the Redis that the cases were recorded from.
func TestOnlyRedisIsTrusted(t *testing.T) {
	for _, tc := range []struct {
		id   oracle.Identity
		want bool
	}{
		{oracle.Identity{Product: "redis", Version: "8.6.3"}, true},
		{oracle.Identity{Product: "valkey", Version: "9.1.2"}, false},
	} {
		c := parseCase(t, "node a\n----\nok\n")
		c.Header.Recorded, c.Loose = tc.id.Short(), false
		if got := (attempt{TrustRecording: true}).trusts(c, versioned{nil, tc.id}); got != tc.want {
			t.Errorf("%s: trusted is %v", tc.id.Short(), got)
		}
	}
}

// A side that the judge runs alone can show that it does not start from its own nodes.conf either, whatever the recording says.
func TestSideAloneGetsTheChecksAtTheEnd(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, text := range []string{"node a\n----\nok\n", "node a\n----\nok\n\na GET x\n----\n\"recorded\"\n"} {
		d := faketest.New(map[string]string{"(restart)": "corrupted"})
		d.Product = "valkey"
		var trial judge.Case
		attempt{Oracle: d, Target: d, Snapshot: true}.equip(&trial, parseCase(t, text), nil)
		for side, res := range map[string]*verdict.Result{"oracle": trial.Reference(t.Context()), "target": trial.Target(t.Context())} {
			if !strings.Contains(res.Cause, "does not start again") {
				t.Errorf("%s, %q: %s %s", side, text, res.Verdict, res.Cause)
			}
		}
	}
}
