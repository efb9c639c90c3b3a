package bus

import (
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// A target that dies of a common sort of packet gets through whole episodes after a few crashes, and little else is left out.
func TestTriggerOfACrashIsLeftOut(t *testing.T) {
	t.Parallel()
	for name, kills := range map[string]func(*bus.Packet) bool{
		"a flag": func(p *bus.Packet) bool { return p.Flags.Has(bus.FlagNoFailover) },
		"gossip": func(p *bus.Packet) bool {
			ping, ok := p.Body.(*bus.Ping)
			return ok && slices.ContainsFunc(ping.Gossip, func(g bus.Gossip) bool { return g.Flags.Has(bus.FlagPFail) })
		},
	} {
		var s steering
		var crashes, held, sent uint64
		for seed := range uint64(14) {
			e := busgen.Options{Detour: s.detour()}.Episode(seed)
			steps := e.Script().Steps
			i := slices.IndexFunc(steps, func(st busgen.Step) bool {
				p, err := bus.Parse(st.Frame)
				return err == nil && kills(p)
			})
			if i < 0 {
				held, sent = held+e.Held[busgen.FailedBefore], sent+e.Packets()
				continue
			}
			crashes++
			out := &outcome{steps: steps[:i+1], Check: record.Crash}
			s.learn(bus.Redis, out, &outcome{steps: steps[i : i+1], Violation: out.Violation, reduced: true}, &triage.Candidate{})
			if s.repeated(bus.Redis, out) == nil {
				t.Errorf("%s: the same crash would be reduced again", name)
			}
		}
		if crashes == 0 || crashes > 10 || held > sent/2 {
			t.Errorf("%s: %d crashes, then %d packets sent and %d held back: %v", name, crashes, sent, held, s.detour().Traits)
		}
	}
}

// A hazard is left out in the circumstances in which it was fatal, and only in those.
func TestFatalHazardIsLeftOut(t *testing.T) {
	t.Parallel()
	fatal := busgen.Hazard{Rule: "replica-of-itself", Circumstances: "PING from a master"}
	met := func(d busgen.Detour) (same, related int) {
		for seed := range uint64(4) {
			for _, op := range (busgen.Options{Solo: true, Detour: d}).Episode(seed).Ops {
				if slices.Contains(op.Hazards, fatal) {
					same++
				} else if slices.ContainsFunc(op.Hazards, func(h busgen.Hazard) bool { return h.Rule == fatal.Rule }) {
					related++
				}
			}
		}
		return same, related
	}
	var s steering
	before, _ := met(s.detour())
	out := &outcome{steps: []busgen.Step{{Hazards: []busgen.Hazard{fatal}}}, Check: record.Hang}
	s.learn(bus.Redis, out, out, nil)
	if after, related := met(s.detour()); before == 0 || after > 0 || related == 0 {
		t.Errorf("%d times before and %d times after, and %d times in other circumstances", before, after, related)
	}
}

// A hazard that kills the server only later is left out in all circumstances.
func TestDelayedCrashBansTheRule(t *testing.T) {
	trigger := busgen.Step{Frame: []byte("packet"), Hazards: []busgen.Hazard{{Rule: "forgets-itself", Circumstances: "PING from a master"}}}
	small := &outcome{steps: []busgen.Step{trigger}, Check: record.Crash, reduced: true}
	for _, later := range [][]busgen.Step{nil, {{Frame: []byte("harmless")}}} {
		var s steering
		s.learn(bus.Redis, &outcome{steps: append([]busgen.Step{trigger}, later...), Check: record.Crash}, small, nil)
		if banned := s.detour().Rules["forgets-itself"]; banned != (later != nil) {
			t.Errorf("a crash %d steps after the hazard: the rule is banned: %v", len(later), banned)
		}
	}
}

// A crash is shown before it is confirmed, and stops coming.
func TestCrashIsShownAtOnce(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := minimal{fatal: bus.RuleModuleLengthWraps}
	server, err := feature.Probe(t.Context(), d, nil)
	if err != nil {
		t.Fatal(err)
	}
	env := campaign.Env{Target: d, Server: *server}
	e := openEngine(t, env, 16)
	e.GeneratedOnly = true
	for _, ln := range e.solos {
		ln.silent = true // or each would wait to be dialed once
	}
	var out strings.Builder
	opts := campaign.Options{Execs: 1, Dir: t.TempDir(), Out: &out, Triage: triage.Options{Target: d, Probed: env.Probed(), Times: 1}}
	sum, err := campaign.Run(t.Context(), e, opts)
	shown, found := strings.Index(out.String(), "reducing target-crash"), strings.Index(out.String(), "found target-crash")
	if learned := e.steer.detour(); err != nil || sum.ExitCode != 1 || shown < 0 || found < shown || len(learned.Hazards)+len(learned.Traits) == 0 {
		t.Errorf("%v, %+v\n%s", err, learned, &out)
	}
}
