package bus

import (
	"context"
	"errors"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

func openEngine(t *testing.T, env campaign.Env, lanes int) *Engine {
	t.Helper()
	e, err := Open(t.Context(), env, lanes)
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.CloseAtEnd(t, e)
}

// With Redis on both sides, any finding or wrong prediction is a bug in the fuzzer.
func TestOracleAgreesWithItself(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	list := fuzztest.Quirks(t)
	d := oracletest.Redis(t)
	e := openEngine(t, campaign.Env{Oracle: d, Target: d, Quirks: list}, 2)
	var packets [2]uint64
	var messages [2]int
	err := e.onLanes(func(i int, ln *lane) error {
		for n := range fuzztest.Scale(2, 8) {
			ep := busgen.Generate(campaign.EpisodeSeed(uint64(i), n), false, list)
			f, err := ln.run(context.Background(), ep, false)
			if err != nil {
				return err
			}
			if f != nil || ln.cut != "" {
				t.Errorf("lane %d, episode %d: %v, cut short %q", i, n, f, ln.cut)
			}
			packets[i] += ln.sent
			messages[i] += ln.messages
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d packets, %d messages", packets[0]+packets[1], messages[0]+messages[1])
	if packets[0]+packets[1] < 1000 || messages[0]+messages[1] == 0 {
		t.Errorf("%d packets, %d messages", packets, messages)
	}
}

// A crash during the reset is a finding of the run before it.
func TestCrashDuringReset(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	e := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1)
	ln := e.lanes[0]
	if f, err := ln.run(t.Context(), busgen.Generate(1, false, nil), false); f != nil || err != nil {
		t.Fatal(f, err)
	}
	if err := ln.prepare(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	_, _ = ln.sides[1].pipeline([]string{"DEBUG", "SEGFAULT"})
	<-ln.sides[1].node.Done()
	if f := ln.cleanUp(7); f == nil || f.kind != causekey.TargetCrash || f.op != 7 || ln.clean {
		t.Errorf("%+v, clean %v", f, ln.clean)
	}
	if f, err := ln.run(t.Context(), busgen.Generate(2, false, nil), false); f != nil || err != nil {
		t.Error("after it:", f, err)
	}
}

// Once the oracle has died of its memory on one lane, no lane uses a server twice. A crash of the target alone changes nothing.
func TestServersAreNotReusedAfterCorruption(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	lanes := openEngine(t, campaign.Env{Oracle: d, Target: d}, 2).lanes
	prepare := func(ln *lane) (starts int) {
		t.Helper()
		ln.skipsWarmUp, starts = true, ln.started
		if err := ln.prepare(t.Context(), false); err != nil {
			t.Fatal(err)
		}
		return ln.started - starts
	}
	prepare(lanes[1])
	for _, tc := range []struct{ side, starts int }{{1, 0}, {0, 2}} {
		prepare(lanes[0])
		s := lanes[0].sides[tc.side]
		_, _ = s.pipeline([]string{"DEBUG", "SEGFAULT"})
		<-s.node.Done()
		if f := lanes[0].cleanUp(0); f == nil || prepare(lanes[1]) != tc.starts || prepare(lanes[1]) != tc.starts {
			t.Errorf("after a crash of the %s: %+v; want %d starts for each episode of the other lane", s.name, f, tc.starts)
		}
	}
}

// A master that gets its first slot while another has a replica gains the flag migrate_to, and CLUSTER RESET HARD keeps it.
func TestStateThatSurvivesAReset(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	d := oracletest.Redis(t)
	ln := openEngine(t, campaign.Env{Oracle: d, Target: d}, 1).lanes[0]
	ln.skipsWarmUp = true
	out := busgen.Link{Actor: busgen.ActorQ, Which: busgen.Out}
	h := busgen.Template(busgen.ActorQ)
	h.Type, h.Flags, h.ReplicaOf = bus.TypePing, bus.FlagReplica|bus.FlagMyself, busgen.ActorIDs[busgen.ActorP]
	ping := (&bus.Packet{Header: h}).Seal().Append(nil)
	ep := &busgen.Episode{
		Met: []int{busgen.ActorP, busgen.ActorQ},
		Ops: []busgen.Op{{Do: busgen.DoDial, Link: out}, {Do: busgen.DoSend, Link: out, Frame: ping}},
	}
	run := func(what string, starts int) {
		t.Helper()
		if f, err := ln.run(t.Context(), ep, false); f != nil || err != nil || ln.started != starts {
			t.Fatalf("%s: %+v, %v; %d starts, want %d", what, f, err, ln.started, starts)
		}
	}
	leaveFlag := func(sides ...*side) {
		t.Helper()
		prepared := ln.prepare(t.Context(), false)
		_, met := ln.meet(ep.Met)
		if err := errors.Join(prepared, met, ln.bare(ep)); err != nil {
			t.Fatal(err)
		}
		for _, s := range sides {
			if reply, err := s.execute([]string{"CLUSTER", "ADDSLOTS", "0"}); err != nil || reply.IsError() {
				t.Fatal(reply, err)
			}
		}
	}
	run("new servers", 2)
	leaveFlag(ln.sides[0])
	run("one side has the flag", 4)
	leaveFlag(ln.sides[:]...)
	run("both have it", 4)
}

// The target has a subscription too many, which no view shows. The facts do, and so does the case, unless a baseline omits them.
func TestFactIsFoundAndReplays(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	redis := oracletest.Redis(t)
	target := fuzztest.Wrapping(redis, func(n oracle.Node) oracle.Node {
		c, err := client.Dial(t.Context(), n.Addr(), replyTimeout)
		if err == nil {
			t.Cleanup(func() { c.Close() })
			_, err = c.Do("SUBSCRIBE", "leaked")
		}
		if err != nil {
			t.Error(err)
		}
		return n
	})
	ep := &busgen.Episode{Met: []int{busgen.ActorP}}
	find := func(omitted ...string) *failure {
		ln := openEngine(t, campaign.Env{Oracle: redis, Target: target, Views: omitted}, 1).lanes[0]
		ln.skipsWarmUp = true
		f, err := ln.run(t.Context(), ep, false)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	if found := find("facts"); found != nil {
		t.Error(found.text)
	}
	found := find()
	if found == nil {
		t.Fatal("no difference")
	}
	c, err := verb.Validate(caseOf(ep, found, nil, &gaps{}))
	if err != nil {
		t.Fatal(err)
	}
	res := runner.Run(t.Context(), c, runner.Config{Oracle: redis, Target: target, Mode: verdict.Strict, Explore: true, SkipEnd: true})
	if key, _ := triage.Judge(nil, c, res); key != "divergence snapshot: channels" {
		t.Errorf("%s replays as %q: %s", found.text, key, res.Cause)
	}
}
