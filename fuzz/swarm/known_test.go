package swarm

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/avoid"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/subject"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// night runs a campaign with the collection in a directory. Unless only is nil, that trace is its one episode.
func night(t *testing.T, dir string, seed uint64, target model, only *trace.Trace) *campaign.Summary {
	t.Helper()
	return nightOf(t, dir, seed, engineOf(nil, target, false), only)
}

func nightOf(t *testing.T, dir string, seed uint64, e *Engine, only *trace.Trace) *campaign.Summary {
	t.Helper()
	var err error
	if e.env.Bugs, err = tracker.Load(dir); err != nil {
		t.Fatal(err)
	}
	e.opts.Trace = only
	sum := runCampaign(t, e, false, func(o *campaign.Options) {
		if o.Seed, o.Execs = seed, fuzztest.Scale(20, 40); only != nil {
			o.Execs = 1
		}
	})
	if err := e.env.Bugs.Reported(); err != nil {
		t.Fatal(err)
	}
	return sum
}

func wantNight(t *testing.T, sum *campaign.Summary, headline string, exit int) {
	t.Helper()
	if sum.Bugs.Headline() != headline || sum.ExitCode != exit {
		var text strings.Builder
		sum.WriteText(&text)
		t.Fatalf("want %q and exit code %d, got %d\n%s", headline, exit, sum.ExitCode, &text)
	}
}

func TestTwoBugsWithOneSymptom(t *testing.T) {
	longtest.Slow(t)
	for _, symptom := range []*record.Violation{{Check: record.Crash, Cause: "exit status 1"}, differs} {
		t.Run(string(symptom.Check), func(t *testing.T) {
			t.Parallel()
			dir, stays := t.TempDir(), failsOn(symptom, "HSET")
			both := either(failsOn(symptom, "ZADD"), stays)
			wantNight(t, night(t, dir, 1, both, nil), "2 new, 0 fixed, 0 open", 1)
			second := night(t, dir, 2, both, nil)
			if wantNight(t, second, "0 new, 0 fixed, 2 open", 0); second.Totals.Held[avoid.HeldAs] == 0 {
				t.Error("the triggers were not left out")
			}
			fixed := night(t, dir, 3, stays, nil)
			wantNight(t, fixed, "0 new, 1 fixed, 1 open", 0)
			wantNight(t, night(t, dir, 4, stays, nil), "0 new, 0 fixed, 1 open", 0)
			back := night(t, dir, 5, both, nil)
			wantNight(t, back, "0 new, 1 back, 0 fixed, 1 open", 1)
			if a, b := fixed.Bugs.Bugs[0], back.Bugs.Bugs[0]; a.ID != b.ID || !strings.HasPrefix(b.Title, "ZADD: ") || len(tracker.Folders(dir)) != 2 {
				t.Errorf("fixed: %+v, back: %+v, in %v", a, b, tracker.Folders(dir))
			}
		})
	}
}

// They share a folder, which is fixed only when both are.
func TestTwoBugsWithOneStack(t *testing.T) {
	t.Parallel()
	dir, zadd, hset := t.TempDir(), failsOn(crashIn("f"), "ZADD"), failsOn(crashIn("f"), "HSET")
	wantNight(t, night(t, dir, 1, either(zadd, hset), nil), "1 new, 0 fixed, 0 open", 1)
	wantNight(t, night(t, dir, 2, zadd, traceOf("PING")), "0 new, 0 fixed, 1 open", 0)
	wantNight(t, night(t, dir, 3, hset, traceOf("PING")), "0 new, 0 fixed, 1 open", 0)
	wantNight(t, night(t, dir, 4, sound, traceOf("PING")), "0 new, 1 fixed, 0 open", 0)
}

// The first bug is filed as a regression, and the next release has it.
func TestOldStackExcusesNoRegression(t *testing.T) {
	t.Parallel()
	dir, old := t.TempDir(), failsOn(crashIn("f"), "ZADD", "ZREM")
	worse := failsOn(crashIn("f"), "ZREM")
	wantNight(t, nightOf(t, dir, 1, engineOf(sound, old, true), traceOf("ZADD k 1 a", "ZREM k a")), "1 new, 0 fixed, 0 open", 1)
	wantNight(t, nightOf(t, dir, 2, engineOf(old, worse, true), traceOf("ZREM k a")), "1 new, 0 fixed, 1 open", 1)
	wantNight(t, nightOf(t, dir, 3, engineOf(old, worse, true), traceOf("ZREM k a")), "0 new, 0 fixed, 2 open", 0)
}

// Its trial could only have shown it to be that bug. This misses a second rare bug with the stack, but not one with another.
func TestUnconfirmedCrashWithAKnownStack(t *testing.T) {
	t.Parallel()
	for function, exit := range map[string]int{"f": outcome.ExitOK, "g": outcome.ExitInconclusive} {
		dir, old := t.TempDir(), failsOn(crashIn("f"), "ZADD")
		var runs atomic.Int32
		thrice := func(*trace.Trace) *record.Violation {
			return map[bool]*record.Violation{true: crashIn(function)}[runs.Add(1) <= 3]
		}
		e := engineOf(sound, either(old, thrice), true)
		nightOf(t, dir, 1, engineOf(sound, old, true), traceOf("ZADD k 1 a"))
		record := filepath.Join(tracker.Folders(dir)[0], tracker.RecordFile) // a reduction would use up those runs
		setuptest.Write(t, record, strings.Replace(string(setuptest.Read(t, record)), "reduced: no", "reduced: yes", 1))
		wantNight(t, nightOf(t, dir, 2, e, traceOf("GET k")), "0 new, 0 fixed, 1 open", exit)
	}
}

func TestNewCrashInTheSetUpOfAnOpenBug(t *testing.T) {
	t.Parallel()
	dir, old := t.TempDir(), failsOn(crashIn("old"), "SSUBSCRIBE", "EXEC")
	night(t, dir, 1, old, traceOf("SSUBSCRIBE k", "MULTI", "EXEC"))
	wantNight(t, night(t, dir, 2, either(failsOn(crashIn("f"), "SSUBSCRIBE"), old), traceOf("SSUBSCRIBE k")), "1 new, 0 fixed, 1 open", 1)
	sum := night(t, dir, 3, old, traceOf("PING"))
	wantNight(t, sum, "0 new, 1 fixed, 1 open", 0)
	if open := sum.Bugs.Bugs[1]; !strings.Contains(open.Steps, "EXEC") {
		t.Errorf("%+v", open)
	}
}

// This is what screening misses: the first hits of a second bug that has the symptom of an open one, and its trigger in its set-up.
func TestSecondBugBehindAKnownTriggerIsSampled(t *testing.T) {
	t.Parallel()
	e := engineOf(nil, either(failsOn(differs, "LPUSH", "LPOS"), failsOn(differs, "LPOS", "LREM")), false)
	tri := triageOf(e)
	var reported []bool
	for _, tr := range append([]*trace.Trace{traceOf("LPUSH k a", "LPOS k a")}, slices.Repeat([]*trace.Trace{traceOf("LPOS k a", "LREM k 0 a")}, 3)...) {
		g, err := tri.Add(t.Context(), triage.Candidate{Failure: e.failureOf(sighting{resultWith(tr, true, differs), differs})})
		reported = append(reported, err == nil && g != nil)
	}
	if !slices.Equal(reported, []bool{true, false, false, true}) || len(tri.Findings()) != 2 {
		t.Errorf("reported: %v, in %d groups", reported, len(tri.Findings()))
	}
}

func TestSameness(t *testing.T) {
	known, crash := traceOf("LPUSH k a", "LPOS k a"), crashIn("f")
	old := failsOn(crash, "LPOS")
	for name, row := range map[string]struct {
		target model
		found  *trace.Trace
		same   bool
	}{
		"other data":                     {old, traceOf("RPUSH k b", "LPOS k b"), true},
		"another stack":                  {either(failsOn(crashIn("g"), "RPUSH", "LPOS"), old), traceOf("RPUSH k b", "LPOS k b"), false},
		"another option":                 {old, traceOf("LPOS k a RANK 1"), true},
		"another command":                {either(failsOn(crash, "LREM"), old), traceOf("LREM k 0 a"), true},
		"wrong data in place of a crash": {either(failsOn(differs, "RPUSH", "LPOS"), old), traceOf("RPUSH k b", "LPOS k b"), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			night(t, dir, 1, old, known)
			if sum := night(t, dir, 2, row.target, row.found); row.same {
				wantNight(t, sum, "0 new, 0 fixed, 1 open", 0)
			} else {
				wantNight(t, sum, "1 new, 0 fixed, 1 open", 1)
			}
		})
	}
}

// padded has a command in the middle of many needless ones.
func padded(command string) *trace.Trace {
	filler := slices.Repeat([]string{"GET {b}a", "INCR {b}n"}, 100)
	return traceOf(slices.Concat(filler, []string{command}, filler)...)
}

func TestLongBugIsReducedByTheNextCampaign(t *testing.T) {
	t.Parallel()
	dir, target := t.TempDir(), failsOn(differs, "LPOS")
	first := night(t, dir, 1, target, padded("LPOS k a")).Bugs.Bugs[0]
	second := night(t, dir, 2, target, traceOf("PING")).Bugs.Bugs[0]
	if !first.Unreduced || second.Unreduced || second.ID != first.ID || second.Steps != "master> LPOS k a" {
		t.Errorf("%+v\n%+v", first, second)
	}
}

func TestLoadIsKeptAsOneStep(t *testing.T) {
	t.Parallel()
	e := engineOf(nil, func(tr *trace.Trace) *record.Violation {
		if len(tr.Steps) < 300 && !slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Verb == trace.Load }) {
			return nil
		}
		return failsOn(crashIn("f"), "LPOS")(tr)
	}, false)
	small := triageOf(e).Bench().Shrink(t.Context(), tracker.OfText(padded("LPOS k a").Text()))
	if !bytes.HasSuffix(small.Text, []byte("\n\nmaster load 1000\nmaster/c1 do LPOS k a\n")) {
		t.Errorf("%s", small.Text)
	}
}

// The first candidate has only the step that the crash report points to, or the commands on the key that differs.
func TestReductionStartsFromTheEvidence(t *testing.T) {
	t.Parallel()
	crash, wrong := *crashIn("f"), *differs
	crash.Detail, wrong.Detail = "master ends", `key "{b}list": master "list", replica "none"`
	for _, v := range []*record.Violation{&crash, &wrong} {
		res := &drive.Result{
			Trace: padded("LPOS {b}list a"), Logs: map[string]string{"master": "------ CURRENT CLIENT INFO ------\nid=7 addr="},
			Clients: []drive.Client{{Node: trace.Master, ID: "6", Waiting: 3}, {Node: trace.Master, ID: "7", Waiting: 201}},
		}
		s := &shrinker{Engine: engineOf(nil, failsOn(v, "LPOS"), false)}
		r := &reducer{Engine: s.Engine, ctx: t.Context(), best: sighting{res, v}, chances: 1}
		r.runCandidate = func(tr *trace.Trace, o drive.Options) sighting {
			return s.onTarget(r.ctx, tr, o, r.best.Signature())
		}
		if r.followEvidence(); len(r.trace().Steps) != 1 {
			t.Errorf("%s: %d steps after %d runs", v.Check, len(r.trace().Steps), r.tries)
		}
	}
}

// Both builds have a bug of the table. It is named, and no drawn trace gets a trial for it.
func TestBugOfTheTableIsNotInvestigated(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumers := &record.Violation{Check: record.Replicas, Cause: "a replica differs from its master in the consumers of a stream"}
	bug := failsOn(consumers, "XAUTOCLAIM")
	sum := runCampaign(t, engineOf(bug, bug, true), false)
	if g := sum.Findings[0]; len(sum.Findings) != 1 || g.Count != 1 || g.Steps != 2 || g.Inherited != "empty-consumer-is-not-replicated" {
		t.Errorf("%d findings: %+v", len(sum.Findings), g)
	}
	if sum.ExitCode != 0 || sum.Outcomes.Steps[outcome.Duplicate] == 0 {
		t.Errorf("exit code %d: %v", sum.ExitCode, sum.Outcomes.Steps)
	}
	if sum := runCampaign(t, engineOf(sound, bug, true), false); sum.ExitCode != 1 {
		t.Errorf("the table has excused a bug that the reference does not have: %v", sum.Outcomes.Steps)
	}
}

func TestTracesOfOneRowShareAFolder(t *testing.T) {
	t.Parallel()
	consumers := &record.Violation{Check: record.Replicas, Cause: "a replica differs from its master in the consumers of a stream"}
	dir := t.TempDir()
	wantNight(t, night(t, dir, 1, either(failsOn(consumers, "XAUTOCLAIM"), failsOn(consumers, "XCLAIM")), nil), "1 new, 0 fixed, 0 open", 1)
	if files := tracker.Reproducers(tracker.Folders(dir)[0]); len(files) < 2 {
		t.Error(files)
	}
}

// A trial with the same symptom may take the rest of a campaign, so the hit of a known bug must not get into the queue.
func TestKnownBugWaitsForNoTrial(t *testing.T) {
	t.Parallel()
	consumers := &record.Violation{Check: record.Replicas, Cause: "a replica differs from its master in the consumers of a stream"}
	bug := failsOn(consumers, "XAUTOCLAIM")
	e := engineOf(bug, bug, true)
	seen := traceOf("XAUTOCLAIM {b}k g c 0 0")
	seen.Nodes = trace.Shapes[1]
	c := triage.Candidate{Failure: e.failureOf(sighting{resultWith(seen, true, consumers), consumers})}
	if known, err := triageOf(e).Screen(t.Context(), t.Context(), &c); !known || err != nil {
		t.Error("it waits for a trial of its own", err)
	}
}

// A race that comes every time once the clock ticks between two commands.
func TestRaceIsMadeSteady(t *testing.T) {
	t.Parallel()
	bug := failsOn(differs, "EXPIRE", "LPOS")
	racy := oneIn(3, bug)
	e := engineOf(nil, func(tr *trace.Trace) *record.Violation {
		if bytes.Contains(tr.Text(), []byte("EXPIRE k 0\nsleep ")) {
			return bug(tr)
		} else if len(tr.Steps) > 20 {
			return racy(tr)
		}
		return nil
	}, false)
	long := tracker.OfText(traceOf(slices.Concat([]string{"EXPIRE k 0"}, slices.Repeat([]string{"TTL k"}, 30), []string{"LPOS k a"})...).Text())
	long.Hits, long.Runs = 1, 3
	if small := triageOf(e).Bench().Shrink(t.Context(), long); small.Steps != 3 || small.Hits != small.Runs {
		t.Errorf("%s", small.Text)
	}
}

func TestWrongDataAfterAnyWriteIsOneBug(t *testing.T) {
	t.Parallel()
	for want, writes := range map[int][]string{1: {"SADD", "HSET", "RPUSH", "SET"}, 2: {"SADD", "HSET", "SET"}} {
		target := model(sound)
		for _, write := range writes {
			v := &record.Violation{Check: record.Replicas, Cause: "a replica differs from its master in the value of " + write}
			target = either(target, failsOn(v, write))
		}
		e := engineOf(nil, target, false)
		for _, tr := range []*trace.Trace{traceOf("SADD k a"), traceOf("HSET k a b")} {
			f := e.failureOf(sighting{resultWith(tr, true, target(tr)), target(tr)})
			if _, err := triageOf(e).Add(t.Context(), triage.Candidate{Failure: f}); err != nil {
				t.Fatal(err)
			}
		}
		if got := len(e.env.Bugs.Unfixed(tracker.Trace)); got != want {
			t.Errorf("%v: %d bugs", writes, got)
		}
	}
}

func TestScriptIsOneTriggerWhicheverCommandSendsIt(t *testing.T) {
	t.Parallel()
	dir, target := t.TempDir(), func(tr *trace.Trace) *record.Violation {
		return map[bool]*record.Violation{true: differs}[bytes.Contains(tr.Text(), []byte("error("))]
	}
	night(t, dir, 1, target, traceOf("EVAL error({}) 0"))
	wantNight(t, night(t, dir, 2, target, traceOf("SCRIPT LOAD error({})", "EVALSHA 367b 0")), "0 new, 0 fixed, 1 open", 0)
	wantNight(t, night(t, dir, 3, target, traceOf("EVAL error(1) 0")), "1 new, 0 fixed, 1 open", 1)
}

func TestCheckThatIsLeftOutFixesNothing(t *testing.T) {
	t.Parallel()
	e, b := engineOf(nil, sound, false), tracker.OfText(traceOf("LPOS k a").Text())
	b.Signature = differs.Signature()
	before := tracker.Replay(t.Context(), triageOf(e).Bench(), b, tracker.Effort{Times: 1})
	e.opts.Target.Unable = map[drive.Ability]string{drive.ToCheck(differs.Check): "refused"}
	if after := tracker.Replay(t.Context(), triageOf(e).Bench(), b, tracker.Effort{Times: 1}); before.Present != tracker.No || after.Present != tracker.Unknown {
		t.Errorf("with the check: %+v, without: %+v", before, after)
	}
}

// Python takes "coding:" in the first two lines for the encoding of the file.
func TestServerMessageIsNoDirectiveOfTheScript(t *testing.T) {
	t.Parallel()
	v := &record.Violation{Check: record.Crash, Cause: "panic Unknown encoding: 3"}
	script := engineOf(nil, sound, false).failureOf(sighting{resultWith(traceOf("PING"), true, v), v}).Describe(subject.Proof{Small: true}).Script
	if before, _, found := bytes.Cut(script, []byte("coding:")); !found || bytes.Count(before, []byte("\n")) < 2 {
		t.Errorf("%.300s", script)
	}
}

func TestVirtualTraceMustPassUnderManySeeds(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	night(t, dir, 1, underSeeds(1, 0), inVirtualTime(traceOf("STRLEN k")))
	wantNight(t, night(t, dir, 2, underSeeds(1000, 25), traceOf("PING")), "0 new, 0 fixed, 1 open", 0)
}

func TestVirtualTraceIsNotFixedInRealTime(t *testing.T) {
	t.Parallel()
	dir, e := t.TempDir(), engineOf(nil, nil, false)
	e.target = &pool{run: func(tr *trace.Trace, _ drive.Options) *drive.Result { return resultWith(tr.InRealTime(), false) }}
	night(t, dir, 1, underSeeds(1, 0), inVirtualTime(traceOf("STRLEN k")))
	wantNight(t, nightOf(t, dir, 2, e, traceOf("PING")), "0 new, 0 fixed, 1 open", 0)
	wantNight(t, night(t, dir, 3, sound, traceOf("PING")), "0 new, 1 fixed, 0 open", 0)
}

func TestPageOfALongTraceNamesTheStepsOnTheKeyThatDiffers(t *testing.T) {
	t.Parallel()
	v := *differs
	v.Key = "{b}d"
	page := night(t, t.TempDir(), 1, failsOn(&v, "SORT"), padded("SORT {b}s STORE {b}d")).Bugs.Bugs[0]
	if want := "step 201: master/c> SORT {b}s STORE {b}d"; page.Trigger != want {
		t.Errorf("got %q, want %q", page.Trigger, want)
	}
}
