package draw

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/swarm/reach"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// answered returns a run in which each command gets the reply of a function.
func answered(t *trace.Trace, reply func(*trace.Step) string) *drive.Result {
	var c drive.Client
	for i := range t.Steps {
		if s := &t.Steps[i]; s.IsCommand() || s.Verb == trace.Garble {
			c.Answers = append(c.Answers, drive.Answer{Step: i + 1, Reply: []byte(reply(s))})
		}
	}
	return &drive.Result{Trace: t, Clients: []drive.Client{c}}
}

// A server that only acknowledges shows no event, and one that only refuses no command either.
func TestNothingCountsWithoutAnEffect(t *testing.T) {
	for reply, forbidden := range map[string]string{"+OK\r\n": "event:", "-ERR no\r\n": ""} {
		m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes})
		for seed := range fuzztest.Scale(50, 200) {
			tr, plan := m.Trace(seed)
			for _, token := range m.Learn(reach.Read(plan, answered(tr, func(*trace.Step) string { return reply }), m.Target.Catalog)) {
				if strings.HasPrefix(token, forbidden) {
					t.Fatalf("%s counts although every reply is %q", token, reply)
				}
			}
		}
	}
}

// Both menus get the same server, whose connections report RESP3 after HELLO 3. Only one learns from it.
func TestTracesAreDrawnTowardUnmetPairs(t *testing.T) {
	pairs := func(learns bool) (n int) {
		m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes})
		ledger := m.ledger
		if !learns {
			ledger = reach.NewLedger(m.Tokens())
		}
		for seed := range uint64(60) {
			tr, plan := m.Trace(seed)
			protocols := map[string]string{}
			res := answered(tr, func(s *trace.Step) string {
				if s.Is("HELLO", "3") {
					protocols[s.Actor()] = "resp=3"
				}
				return "+OK " + protocols[s.Actor()]
			})
			n += strings.Count(strings.Join(ledger.Add(reach.Read(plan, res, m.Target.Catalog)), "\n"), "pair:client-resp3 command:")
		}
		return n
	}
	if with, without := pairs(true), pairs(false); with < len(redis().Catalog.All)/2 || with <= without {
		t.Errorf("%d commands meet the state, and %d without learning", with, without)
	}
}

func TestMostFailoversAndMigrationsCheckForLostWrites(t *testing.T) {
	m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes})
	all, checked := 0, 0
	for seed := range fuzztest.Scale(150, 400) {
		tr, plan := m.Trace(seed)
		if !slices.ContainsFunc(plan.Events, func(v *reach.Event) bool { return containsAny(v.Name, []string{"failover", "migration"}) }) {
			continue
		}
		all++
		if drive.KeepsWrites(tr, m.Target.Catalog) && slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Is("INCR", trace.Counter) }) {
			checked++
		}
	}
	if 2*checked <= all {
		t.Errorf("only %d of %d do", checked, all)
	}
}

func TestWhatAChangeNamesIsFavored(t *testing.T) {
	const diff = `
+++ b/src/commands/client-no-touch.json
@@ void lposCommand(client *c) {
+    /* We get the time, and wait for the keys. */
+    if (server.lfu_log_factor) return;
+    set type [r object freq k]
+    $rd blpop k 0`
	m := NewMenu(Offer{Target: redis(), Shapes: trace.Shapes})
	plain := reached(m, 200, nil)
	if got, want := m.Favor(diff), strings.Fields("blpop client|no-touch lpos object|freq lfu-log-factor"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	favoring := reached(m, 200, nil)
	if favoring["command:LPOS"] < 2*plain["command:LPOS"] || favoring["directive:lfu-log-factor"] <= plain["directive:lfu-log-factor"] {
		t.Errorf("with the diff: %v\nwithout: %v", favoring, plain)
	}
	if 2*favoring["command:ZADD"] < plain["command:ZADD"] {
		t.Errorf("another command is left in %d of %d traces", favoring["command:ZADD"], plain["command:ZADD"])
	}
}

// A server without DEBUG RELOAD has only its migrations to show that it keeps an expiry time, and one type may make them all fail.
func TestMigrationsCarryAPartOfTheUsedState(t *testing.T) {
	const episodes = 400
	carried, s := 0, redis()
	s.Unable = map[drive.Ability]string{drive.After(trace.AfterReload, false): "refused"}
	reached(NewMenu(Offer{Target: s, Shapes: trace.Shapes}), episodes, func(tr *trace.Trace) {
		text := string(tr.Text())
		if strings.Contains(text, "check migration") && strings.Contains(text, "PEXPIREAT {b}used-") && !strings.Contains(text, "used-empty-stream") {
			carried++
		}
	})
	if carried < episodes/50 {
		t.Errorf("%d of %d episodes migrate a key that expires, and no empty stream", carried, episodes)
	}
}
