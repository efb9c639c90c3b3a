package swarm

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/swarm/internal/drive"
	"github.com/slotdiff/slotdiff/internal/fuzz/trace"
	"github.com/slotdiff/slotdiff/internal/fuzz/tracker"
	"github.com/slotdiff/slotdiff/internal/harness/outcome"
)

// night runs a campaign with the collection in a directory. Unless only is nil, that trace is its one episode.
func night(t *testing.T, dir string, seed uint64, target model, only *trace.Trace) *campaign.Summary {
	t.Helper()
	e := engineOf(nil, target, false)
	var err error
	if e.bugs, err = tracker.Load(dir); err != nil {
		t.Fatal(err)
	}
	e.opts.Trace = only
	sum := runCampaign(t, e, false, func(o *campaign.Options) {
		if o.Seed, o.Execs = seed, 40; only != nil {
			o.Execs = 1
		}
	})
	if err := e.bugs.Reported(); err != nil {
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
	for _, symptom := range []*drive.Violation{crashIn("f"), differs} {
		t.Run(string(symptom.Check), func(t *testing.T) {
			t.Parallel()
			dir, stays := t.TempDir(), failsOn(symptom, "HSET")
			both := either(failsOn(symptom, "ZADD"), stays)
			wantNight(t, night(t, dir, 1, both, nil), "2 new, 0 fixed, 0 open", 1)
			second := night(t, dir, 2, both, nil)
			if wantNight(t, second, "0 new, 0 fixed, 2 open", 0); second.Totals.Held[heldAs] == 0 {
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

func TestSamenessIsTested(t *testing.T) {
	known, crash := traceOf("LPUSH k a", "LPOS k a"), crashIn("f")
	old := failsOn(crash, "LPOS")
	for name, row := range map[string]struct {
		target model
		found  *trace.Trace
		same   bool
	}{
		"other data":                     {old, traceOf("RPUSH k b", "LPOS k b"), true},
		"another stack":                  {either(failsOn(crashIn("g"), "RPUSH", "LPOS"), old), traceOf("RPUSH k b", "LPOS k b"), true},
		"it stays without the trigger":   {either(failsOn(crash, "LREM"), old), traceOf("LPOS k a", "LREM k 0 a"), false},
		"it lacks the trigger":           {either(failsOn(crash, "LREM"), old), traceOf("LREM k 0 a"), false},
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
	e := engineOf(nil, func(tr *trace.Trace) *drive.Violation {
		if len(tr.Steps) < 300 && !slices.ContainsFunc(tr.Steps, func(s trace.Step) bool { return s.Verb == trace.Load }) {
			return nil
		}
		return failsOn(crashIn("f"), "LPOS")(tr)
	}, false)
	small := e.Shrink(t.Context(), tracker.OfText(padded("LPOS k a").Text()))
	if !bytes.HasSuffix(small.Text, []byte("\n\nmaster load 1000\nmaster/c1 do LPOS k a\n")) {
		t.Errorf("%s", small.Text)
	}
}

// The first candidate has only the step that the crash report points to, or the commands on the key that differs.
func TestReductionStartsFromTheEvidence(t *testing.T) {
	t.Parallel()
	crash, wrong := *crashIn("f"), *differs
	crash.Detail, wrong.Detail = "master ends", `key "{b}list": master "list", replica "none"`
	for _, v := range []*drive.Violation{&crash, &wrong} {
		res := &drive.Result{
			Trace: padded("LPOS {b}list a"), Logs: map[trace.Role]string{trace.Master: "------ CURRENT CLIENT INFO ------\nid=7 addr="},
			Clients: []drive.Client{{Node: trace.Master, ID: "6", Waiting: 3}, {Node: trace.Master, ID: "7", Waiting: 201}},
		}
		in := &inquiry{Engine: engineOf(nil, failsOn(v, "LPOS"), false), alone: true}
		r := &reducer{inquiry: in, ctx: t.Context(), best: sighting{res, v}, chances: 1}
		if r.followEvidence(); len(r.trace().Steps) != 1 {
			t.Errorf("%s: %d steps after %d runs", v.Check, len(r.trace().Steps), r.tries)
		}
	}
}

// Both builds have a bug of the table. It is named, and no drawn trace gets a trial for it.
func TestBugOfTheTableIsNotInvestigated(t *testing.T) {
	t.Parallel()
	consumers := &drive.Violation{Check: drive.Replicas, Cause: "a replica differs from its master in the consumers of a stream"}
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

// A trial with the same symptom may take the rest of a campaign. If a known bug waited for it, this test would not end.
func TestKnownBugWaitsForNoTrial(t *testing.T) {
	t.Parallel()
	consumers := &drive.Violation{Check: drive.Replicas, Cause: "a replica differs from its master in the consumers of a stream"}
	bug := failsOn(consumers, "XAUTOCLAIM")
	e := engineOf(bug, bug, true)
	turn := e.register.Turn(consumers.Signature())
	turn.Lock()
	defer turn.Unlock()
	seen := traceOf("XAUTOCLAIM {b}k g c 0 0")
	seen.Nodes = trace.Shapes[1]
	in := &inquiry{Engine: e, ctx: t.Context(), episode: t.Context()}
	if f := in.investigate(sighting{resultWith(seen, true, consumers), consumers}, 1); f != nil {
		t.Errorf("it has had a trial of its own: %+v", f.Tally)
	}
}

// Two of three conditions are enough for the same stack. So a second bug that shares those is missed until the first is fixed.
func TestMostOfATriggerIsTheSameBug(t *testing.T) {
	t.Parallel()
	on := func(commands ...string) (model, *trace.Trace) {
		return failsOn(crashIn("f"), commands...), traceOf(commands...)
	}
	old, known := on("MULTI", "READONLY", "BGSAVE")
	for want, commands := range map[string][]string{"0 new": {"MULTI", "READONLY", "SAVE"}, "1 new": {"MULTI", "ASKING", "SAVE"}} {
		dir := t.TempDir()
		night(t, dir, 1, old, known)
		other, found := on(commands...)
		if got := night(t, dir, 2, either(old, other), found).Bugs.Headline(); !strings.HasPrefix(got, want) {
			t.Errorf("%v: %s", commands, got)
		}
	}
}

// A race that comes every time once the clock ticks between two commands.
func TestRaceIsMadeSteady(t *testing.T) {
	t.Parallel()
	bug := failsOn(differs, "EXPIRE", "LPOS")
	racy := oneIn(3, bug)
	e := engineOf(nil, func(tr *trace.Trace) *drive.Violation {
		if bytes.Contains(tr.Text(), []byte("EXPIRE k 0\nsleep ")) {
			return bug(tr)
		} else if len(tr.Steps) > 20 {
			return racy(tr)
		}
		return nil
	}, false)
	long := tracker.OfText(traceOf(slices.Concat([]string{"EXPIRE k 0"}, slices.Repeat([]string{"TTL k"}, 30), []string{"LPOS k a"})...).Text())
	long.Hits, long.Runs = 1, 3
	if small := e.Shrink(t.Context(), long); small.Steps != 3 || small.Hits != small.Runs {
		t.Errorf("%s", small.Text)
	}
}

// This also hides a second bug under that directive.
func TestWrongDataUnderADirectiveIsOneBug(t *testing.T) {
	t.Parallel()
	target := either(failsOn(differs, "CONFIG", "LPUSH"), failsOn(differs, "CONFIG", "SADD"))
	for directive, want := range map[string]string{"maxmemory 1": "0 new", "appendonly yes": "1 new"} {
		dir := t.TempDir()
		night(t, dir, 1, target, traceOf("CONFIG SET "+directive, "LPUSH k a"))
		if got := night(t, dir, 2, target, traceOf("CONFIG SET "+directive, "SADD k a")).Bugs.Headline(); !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s", directive, got)
		}
	}
}

func TestScriptIsOneTriggerWhicheverCommandSendsIt(t *testing.T) {
	t.Parallel()
	dir, target := t.TempDir(), func(tr *trace.Trace) *drive.Violation {
		return map[bool]*drive.Violation{true: crashIn("f")}[bytes.Contains(tr.Text(), []byte("error("))]
	}
	night(t, dir, 1, target, traceOf("EVAL error({}) 0"))
	wantNight(t, night(t, dir, 2, target, traceOf("SCRIPT LOAD error({})", "EVALSHA 367b 0")), "0 new, 0 fixed, 1 open", 0)
	wantNight(t, night(t, dir, 3, target, traceOf("EVAL error(1) 0")), "1 new, 0 fixed, 1 open", 1)
}

func TestCheckThatIsLeftOutFixesNothing(t *testing.T) {
	t.Parallel()
	e, b := engineOf(nil, sound, false), tracker.OfText(traceOf("LPOS k a").Text())
	b.Signature = differs.Signature()
	before := tracker.Replay(t.Context(), e, b, 1)
	e.opts.Target.Unable = map[drive.Ability]string{differs.Check.Ability(): "refused"}
	if after := tracker.Replay(t.Context(), e, b, 1); !before.Gone || after.Gone {
		t.Errorf("with the check: %+v, without: %+v", before, after)
	}
}
