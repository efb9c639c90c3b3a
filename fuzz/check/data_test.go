package check

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/wire/resp"
)

func TestUnchanged(t *testing.T) {
	const day = 24 * time.Hour
	before := Dataset{"k": {[]string{"1", "2"}, day}}
	for want, now := range map[string]Content{
		"":                {[]string{"1", "2"}, day - time.Minute},
		"after 1 equal":   {[]string{"1"}, day},
		"lost its expiry": {[]string{"1", "2"}, 0},
		"expires in 1m":   {[]string{"1", "2"}, day / 1000},
	} {
		v := Unchanged(before, Dataset{"k": now}, func(string) bool { return false })
		if (v == nil) != (want == "") || v != nil && !strings.Contains(v.Detail, want) {
			t.Errorf("got %v, want %q", v, want)
		}
		wantCause(t, Unchanged(before, Dataset{"k": now}, func(string) bool { return true }), "")
	}
}

func TestKeyOnTwoMasters(t *testing.T) {
	keys := []resp.Value{{Str: []byte("k")}, {Str: []byte("l")}}
	wantCause(t, Moved("a", "b", keys[:1], keys[1:]), "")
	wantCause(t, Moved("a", "b", keys[:1], keys), "on two masters")
}

func TestRedirect(t *testing.T) {
	for text, want := range map[string]string{"MOVED 5 127.0.0.1:7001": "", "MOVED 5 127.0.0.1:17001": "wrong node", "ASK 5 127.0.0.1:7001": "wrong error"} {
		wantCause(t, Redirect("a", "GET k", resp.Value{Kind: resp.Error, Str: []byte(text)}, nodeAt("127.0.0.1:7001"), "MOVED"), want)
	}
}

func nodeAt(address string) Endpoint {
	return Endpoint{Addr: netip.MustParseAddrPort("127.0.0.1:7001"), Announced: netip.MustParseAddrPort(address)}
}

func TestRoutesNameTheIPAddressOfANodeThatHasItsOwn(t *testing.T) {
	owner := nodeAt("127.1.0.2:6379")
	for host, want := range map[string][2]string{"127.1.0.2": {}, "127.1.0.1": {"wrong node", "disagrees"}, "127.0.0.1": {"wrong node", "disagrees"}} {
		wantCause(t, Redirect("a", "GET k", resp.Value{Kind: resp.Error, Str: []byte("MOVED 5 " + host + ":6379")}, owner, "MOVED"), want[0])
		master := resp.Value{Elems: []resp.Value{{Str: []byte(host)}, {Int: 6379}}}
		wantCause(t, SlotMap("a", resp.Value{Elems: []resp.Value{{Elems: []resp.Value{{Int: 0}, {Int: 9}, master}}}}, 5, owner), want[1])
	}
}

func TestCompare(t *testing.T) {
	reference := record.Round{Recovery: 2 * time.Second, Replaced: true, Lost: 5, Bounded: true, Elections: 1}
	for name, c := range map[string]struct {
		edit func(*record.Round)
		want record.Check
	}{
		"a little worse":    {func(r *record.Round) { r.Recovery, r.Lost = 3*time.Second, 20 }, ""},
		"slow":              {func(r *record.Round) { r.Recovery *= 2 }, record.RecoveryTime},
		"a second election": {func(r *record.Round) { r.Recovery, r.Elections = 6*time.Second, 2 }, record.RecoveryTime},
		"one in time":       {func(r *record.Round) { r.Elections = 2 }, ""},
		"a busy machine":    {func(r *record.Round) { r.Recovery, r.Busy = 6*time.Second, true }, ""},
		"lossy":             {func(r *record.Round) { r.Lost = 50 }, record.LostWrites},
		"another failover":  {func(r *record.Round) { r.Lost, r.Course = 50, "other" }, ""},
		"all data lost":     {func(r *record.Round) { r.Lost, r.Bounded = 50, false }, ""},
	} {
		round := reference
		c.edit(&round)
		got, others := Compare(&record.Run{Rounds: []record.Round{reference, round}}, &record.Run{Rounds: []record.Round{reference, reference}})
		if len(got)+others.Total() != 2*Measurements {
			t.Errorf("%s: %d violations, and %s", name, len(got), others)
		}
		if (len(got) == 0) != (c.want == "") || len(got) > 0 && got[0].Check != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestRoundsThatOneSideMissed(t *testing.T) {
	whole := &record.Run{Rounds: make([]record.Round, 3), Complete: true}
	for want, short := range map[outcome.Outcome]*record.Run{
		outcome.AfterFailure: {Violations: []*record.Violation{{Check: record.Crash}}},
		outcome.Busy:         {Starved: true},
		outcome.Stopped:      {},
	} {
		for _, pair := range [][2]*record.Run{{whole, short}, {short, whole}} {
			if _, others := Compare(pair[0], pair[1]); others[want] != 3*Measurements || others.Total() != 3*Measurements {
				t.Errorf("got %s, want only %s", others, want)
			}
		}
	}
}
