package bus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	outcomes "github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/faketest"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The reference gets the packets up to the target's crash. That it crashes alike on later ones excuses nothing.
func TestReferenceGetsTheSamePackets(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	steps, _ := busgen.Sweep(bus.Redis, fuzztest.Quirks(t))
	first, later := bus.RulePublishLengthWraps, bus.RuleModuleLengthWraps
	at := func(r bus.Rule) int {
		return slices.IndexFunc(steps, func(st busgen.Step) bool { return bus.Check(st.Frame).Rule == r })
	}
	if at(first) > at(later) {
		first, later = later, first
	}
	target := minimal{fatal: first, late: true}
	server, err := feature.Probe(t.Context(), target, nil)
	if err != nil {
		t.Fatal(err)
	}
	for fatal, inherited := range map[bus.Rule]bool{first: true, later: false} {
		e := openEngine(t, campaign.Env{Oracle: fuzztest.Configured(minimal{fatal: fatal}), Target: target, Server: *server}, 1)
		_, failures := e.sweep(t.Context())
		if len(failures) != 1 {
			t.Fatalf("%d failures", len(failures))
		}
		compared := *failures[0] // as if the reference had survived the comparison by chance
		compared.compared = &triage.Candidate{}
		other := openEngine(t, e.env, 1)
		if c := other.examine(t.Context(), &batch{}, &compared); (c.Asked != nil) != inherited {
			t.Errorf("in a comparison, the target crashes on %s, the reference on %s: %+v", first, fatal, c.Asked)
		}
		if c := e.examine(t.Context(), &batch{}, failures[0]); c.Asked == nil || c.Asked.IsInherited() != inherited {
			t.Errorf("the target crashes on %s, the reference on %s: %+v", first, fatal, c.Asked)
		}
	}
}

// A crash that only a part of the packets causes is a candidate of its own, and the reference is asked about it with that part.
func TestCrashDuringAReductionHasItsInput(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	const stray = "assertion first packet"
	target := minimal{fatal: bus.RulePublishLengthWraps, alone: stray}
	server, err := feature.Probe(t.Context(), target, nil)
	if err != nil {
		t.Fatal(err)
	}
	e := openEngine(t, campaign.Env{Oracle: fuzztest.Configured(minimal{fatal: bus.RuleDebugDrop}), Target: target, Server: *server}, 1)
	ping := onePing().Ops[1]
	steps, _ := busgen.Sweep(bus.Redis, fuzztest.Quirks(t))
	fatal := steps[slices.IndexFunc(steps, func(st busgen.Step) bool { return bus.Check(st.Frame).Rule == target.fatal })]
	out, err := e.solos[0].run(t.Context(), soloInput{steps: []busgen.Step{
		{Do: busgen.DoSend, Link: ping.Link, Frame: ping.Frame}, {Do: busgen.DoSend, Link: ping.Link, Frame: fatal.Frame},
	}})
	if err != nil || out.kind() != causekey.TargetCrash {
		t.Fatalf("%+v, %v", out, err)
	}
	var found []triage.Candidate
	b := &batch{Report: func(c triage.Candidate) { found = append(found, c) }}
	e.submit(t.Context(), b, &result{failure: out}, func() {})
	b.pending.Wait()
	if len(found) != 2 || !strings.Contains(found[1].Note, stray) || found[1].Case == nil || found[1].Asked == nil || found[1].Asked.IsInherited() {
		t.Errorf("%+v", found)
	}
}

// Redis fails dozens of the unsafe cases. None is new against itself, and a campaign says so.
func TestRedisHasNothingNew(t *testing.T) {
	longtest.Rotate(t)
	d := oracletest.Redis(t)
	env := campaign.Env{Oracle: triage.Watch(d), Target: triage.Watch(d)}
	env.Quirks, _ = holdAllBut(t, []string{"publish-wraps", "gossip-myself", "slots-of-a-replica"})
	sum, err := campaign.Run(t.Context(), openEngine(t, env, 0), campaign.Options{
		Seed: 1, Execs: 1, Dir: t.TempDir(), Out: io.Discard, Triage: triage.Options{Oracle: env.Oracle, Target: env.Target},
	})
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	if err := sum.WriteText(&text); err != nil || sum.ExitCode != 1 || sum.Outcomes.Steps[outcomes.InheritedUnsafe] < 3 ||
		!strings.Contains(text.String(), "with --new, the exit code is 0") {
		t.Errorf("exit code %d, %v\n%s", sum.ExitCode, err, &text)
	}
}

// A malformed reply of the oracle ends its episode, and not the campaign.
func TestUnreadableState(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	garbled := map[string]string{"CLUSTER NODES": "\x00\r\n"}
	d := faketest.New(garbled)
	ln := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1).lanes[0]
	for _, s := range ln.sides {
		if err := s.launch(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
	}
	if f, err := ln.look(t.Context(), 0); err != nil || f == nil || !f.onBoth() {
		t.Errorf("%+v, %v", f, err)
	}
}

// Both sides show a host name with a blank, and with it a time that no mask finds. That is one inherited fault, and no difference.
func TestBrokenListOfNodesIsNoDifference(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	server := func(pong string) *faketest.Driver {
		nodes := strings.Repeat("a", bus.IDLen) + " 127.0.0.1:2@2,x y myself,master - 0 " + pong + " 0 connected\n"
		return faketest.New(map[string]string{"CLUSTER NODES": fmt.Sprintf("$%d\r\n%s\r\n", len(nodes), nodes)})
	}
	ln := openEngine(t, campaign.Env{Oracle: server("17"), Target: server("18")}, 1).lanes[0]
	ln.settle = time.Nanosecond
	for _, s := range ln.sides {
		if err := s.launch(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
	}
	if f, err := ln.look(t.Context(), 0); err != nil || f == nil || f.kind != cause.Invariant || !f.onBoth() {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestReplicaOfAnotherAddress(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	replica := func(port, offset int) *faketest.Driver {
		role := fmt.Sprintf("*5\r\n$5\r\nslave\r\n$9\r\n127.0.0.1\r\n:%d\r\n$7\r\nconnect\r\n:%d\r\n", port, offset)
		return faketest.New(map[string]string{"ROLE": role})
	}
	for port, want := range map[int]string{2: "", 9: "role"} {
		ln := openEngine(t, campaign.Env{Oracle: replica(2, 0), Target: replica(port, 14)}, 1).lanes[0]
		var roles [2][]state.View
		for i, s := range ln.sides {
			if err := s.launch(t.Context(), "a"); err != nil {
				t.Fatal(err)
			}
			views, err := s.views(false)
			if err != nil {
				t.Fatal(err)
			}
			roles[i] = slices.DeleteFunc(views, func(v state.View) bool { return v.Name != "role" })
		}
		if d := firstView(roles[0], roles[1]); d.view != want {
			t.Errorf("a master on port %d: %+v", port, d)
		}
	}
}

func TestExtensionFlagGoesWithAPassingHostname(t *testing.T) {
	ping := func(flagged bool, ext string) []byte {
		const mflags = 2253
		b := append(slices.Clone(busgen.Introduction(busgen.ActorU).Frame[:bus.HeaderLen]), ext...)
		bus.View(b).SetExtensions(0)
		if ext != "" {
			bus.View(b).SetExtensions(1)
		}
		if b[mflags] = 0; flagged {
			b[mflags] = bus.MFlagExtData
		}
		return b
	}
	const hostname, other = "\x00\x00\x00\x10\x00\x00\x00\x00example\x00", "\x00\x00\x00\x08\x00\x63\x00\x00"
	ln := &lane{sides: [2]*side{{}, {}}}
	for ext, equal := range map[string]bool{hostname: true, other: false, "": false} {
		if want, got := ln.blankBoth(ping(false, ""), ping(true, ext)); slices.Equal(want, got) != equal {
			t.Errorf("with the flag and %q: equal must be %v", ext, equal)
		}
	}
}

func TestSilenceOfBothSidesIsNoDifference(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := faketest.New(map[string]string{"CLUSTER INFO": "$5\r\n"})
	ln := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1).lanes[0]
	for _, s := range ln.sides {
		if err := s.launch(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
	}
	if f, err := ln.perform(t.Context(), &busgen.Step{Do: busgen.DoSend, Received: 1}, nil); f != nil || !errors.Is(err, errBothSilent) {
		t.Errorf("%+v, %v", f, err)
	}
}

// With --new, a hang of both sides is inherited. Without it, the reference has failed.
func TestHangOfBothSides(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	for onlyNew, want := range map[bool]cause.Kind{true: causekey.TargetHang, false: causekey.OracleHang} {
		t.Run(fmt.Sprint("new=", onlyNew), func(t *testing.T) {
			t.Parallel()
			e := openEngine(t, campaign.Env{Oracle: d, Target: fuzztest.Configured(d), ReferenceKind: refkind.OfLive(onlyNew)}, 1)
			ln := e.lanes[0]
			if err := ln.prepare(t.Context(), true); err != nil {
				t.Fatal(err)
			}
			ln.clean = true // as after an episode, so that these servers are used
			for _, s := range ln.sides {
				if err := s.node.Pause(); err != nil {
					t.Fatal(err)
				}
			}
			r := e.compareOn(t.Context(), ln, &busgen.Episode{})
			if c := r.candidate; r.err != nil || c == nil || c.Kind != want || (c.Asked != nil && c.Asked.OnBoth) != onlyNew {
				t.Errorf("%+v, %v", c, r.err)
			}
		})
	}
}

// Every run gives the actors other IDs. If those showed, the oracle could never be seen to give the target's answer.
func TestRunsOfAnEpisodeCanBeCompared(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	ln := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1).lanes[0]
	episode := busgen.Options{}.Episode(1).With(nil, []int{busgen.ActorP})
	var nodes [2]string
	for i := range nodes {
		ln.oracleAnswers = map[string]string{}
		if f, err := ln.run(t.Context(), episode, false); f != nil || err != nil {
			t.Fatalf("%+v, %v", f, err)
		}
		nodes[i] = ln.oracleAnswers["nodes"]
	}
	if nodes[0] != nodes[1] || !strings.Contains(nodes[0], busgen.Mark) {
		t.Errorf("%q", nodes)
	}
}

// An episode counts its facts. After a reset that leaves the nodes unlike, it is compared in full on new servers.
func TestFactsOfAnEpisodeAreCounted(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1)
	ln, episode := e.lanes[0], busgen.Options{}.Episode(1).With(nil, []int{busgen.ActorP})
	first := e.compareOn(t.Context(), ln, episode).Facts
	if first[outcomes.Equal] == 0 || first[outcomes.Timers] == 0 || first[outcomes.AfterReset] != 0 {
		t.Fatal(first)
	}
	ln.headerDiff[0]++
	if r := e.compareOn(t.Context(), ln, episode); r.Facts[outcomes.AfterReset] != 1 || r.Restarts != 2 || r.Facts.Total() != first.Total()+1 {
		t.Errorf("%d restarts, facts %s after %s", r.Restarts, r.Facts, first)
	}
	ln.noFacts = outcomes.BuiltInBaseline
	if got := e.compareOn(t.Context(), ln, episode).Facts.String(); got != "1: 1 not compared (built-in-baseline 1)" {
		t.Error(got)
	}
}

func TestStatesSettleWhenTheTimeIsUp(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	looks := []difference{{text: "a side is behind"}, {}}
	f, err := (&lane{sides: [2]*side{{}, {}}}).check(ctx, 0, func() (d difference, _ error) {
		d, looks = looks[0], looks[1:]
		return d, nil
	})
	if f != nil || err != nil {
		t.Errorf("%+v, %v", f, err)
	}
}

// onePing returns an episode in which a known actor dials the node and pings it.
func onePing() *busgen.Episode {
	out, h := busgen.Link{Actor: busgen.ActorP, Which: busgen.Out}, busgen.Template(busgen.ActorP)
	h.Type = bus.TypePing
	return &busgen.Episode{
		Met: []int{busgen.ActorP},
		Ops: []busgen.Op{{Do: busgen.DoDial, Link: out}, {Do: busgen.DoSend, Link: out, Frame: (&bus.Packet{Header: h}).Seal().Append(nil)}},
	}
}

// A later comparison of a link must not replace what the oracle showed in an earlier one. The last window is compared again at the end.
func TestEveryComparisonHasItsOwnPlace(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	episode := onePing()
	out := episode.Ops[0].Link
	run := func(target oracle.Driver) (*failure, map[string]string) {
		ln := openEngine(t, campaign.Env{Oracle: d, Target: target}, 1).lanes[0]
		ln.oracleAnswers = map[string]string{}
		f, err := ln.run(t.Context(), episode, false)
		if err != nil {
			t.Fatal(err)
		}
		return f, ln.oracleAnswers
	}
	f, oracleAnswers := run(d)
	if f != nil {
		t.Fatalf("Redis differs from itself: %+v", f)
	}
	var shown []string
	for _, place := range slices.Sorted(maps.Keys(oracleAnswers)) {
		if strings.HasPrefix(place, out.String()+" answers ") {
			shown = append(shown, oracleAnswers[place])
		}
	}
	if want := []string{"PONG, open", ", closed"}; !slices.Equal(shown, want) {
		t.Errorf("the comparisons of %s showed %q, want %q", out, shown, want)
	}
	// A run that ends at a difference names the place in which the complete run has the oracle's answer.
	f, _ = run(fuzztest.Configured(d, [2]string{"cluster-announce-tls-port", "1"})) // the PONG has it, and a reset keeps it
	if f == nil || f.answers == nil || oracleAnswers[f.place] != f.whole[0] {
		t.Errorf("the difference %+v is not in its place among %q", f, slices.Sorted(maps.Keys(oracleAnswers)))
	}
}

// After corrupt memory, the question whether the reference varies is asked on several lanes, and each of their answers counts.
func TestVariesOnNewServers(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d, tlsPort := oracletest.Redis(t), [2]string{"cluster-announce-tls-port", "1"} // the PONG has it
	for name, want := range map[string]bool{"varies": true, "stable": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var asked atomic.Int32
			var asking atomic.Bool
			reference := fuzztest.StartWith(d, func(ctx context.Context, spec oracle.NodeSpec, _ int) (oracle.Node, error) {
				if asking.Load() && asked.Add(1) == 3 && want {
					spec.Directives = append(slices.Clip(spec.Directives), tlsPort)
				}
				return d.Start(ctx, spec)
			})
			ln := openEngine(t, campaign.Env{Oracle: reference, Target: fuzztest.Configured(d, tlsPort)}, 1).lanes[0]
			ln.corrupts.Store(true)
			f, err := ln.run(t.Context(), onePing(), false)
			if err != nil || f == nil {
				t.Fatalf("%+v, %v", f, err)
			}
			asking.Store(true)
			answer, _ := ln.varies(t.Context(), onePing(), f, refkind.Trusted)
			if got := answer != nil; got != want || asked.Load() < 3 {
				t.Errorf("varies is %t after %d starts of the reference", got, asked.Load())
			}
		})
	}
}

// A wait that the time limit cuts short is counted, and does not hide that the target has died.
func TestWaitAtTheTimeLimit(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	received := func(n int) string { return fmt.Sprintf("$%d\r\n%s%d\r\n\r\n", len(receivedField)+3, receivedField, n) }
	server := func(info string) *faketest.Driver { return faketest.New(map[string]string{"CLUSTER INFO": info}) }
	over, cancel := context.WithCancel(t.Context())
	cancel()
	for _, dead := range []bool{false, true} {
		ln := openEngine(t, campaign.Env{Oracle: server(received(1)), Target: server(received(0))}, 1).lanes[0]
		for _, s := range ln.sides {
			if err := s.launch(t.Context(), "a"); err != nil {
				t.Fatal(err)
			}
			s.quit = over.Done()
		}
		if target := ln.sides[1]; dead {
			if err := target.node.Kill(); err != nil {
				t.Fatal(err)
			}
			<-target.node.Done()
		}
		f, err := ln.perform(over, &busgen.Step{Do: busgen.DoSend, Received: 1}, nil)
		if (f != nil) != dead || (ln.facts[outcomes.Stopped] == 1) == dead {
			t.Errorf("dead is %t: %+v, %v; facts %s", dead, f, err, ln.facts)
		}
	}
}

// The time may run out in a wait for the reference, long after the target has crashed. That crash is still a failure of the episode.
func TestCrashBeforeTheTimeLimit(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	over, cancel := context.WithCancel(t.Context())
	cancel()
	ln := openEngine(t, campaign.Env{Oracle: faketest.New(nil), Target: faketest.New(map[string]string{"GET FOO": "segv"})}, 1).lanes[0]
	for _, s := range ln.sides {
		if err := s.launch(t.Context(), "a"); err != nil {
			t.Fatal(err)
		}
		s.quit = over.Done()
	}
	if f, _ := ln.explain(0, "", over.Err()); f != nil {
		t.Errorf("before the crash: %+v", f)
	}
	_, _ = ln.sides[1].client.Do("GET", "foo")
	<-ln.sides[1].node.Done()
	if f, err := ln.explain(0, "", over.Err()); f == nil || f.kind != causekey.TargetCrash {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestPacketsOfAnUnfinishedEpisodeAreNotEqual(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	st, _ := sum(over, []result{{Packets: 100}, {Packets: 7, err: over.Err()}})
	if st.Packets != 107 || st.Stopped != 7 {
		t.Errorf("%d packets, %d stopped", st.Packets, st.Stopped)
	}
}
