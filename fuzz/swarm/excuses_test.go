package swarm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/excusetest"
)

type patches = map[string]patch

// scene is a trace with its two builds. The zero value is a gate whose fault is in STRLEN.
type scene struct {
	// site is the command that has the fault. It follows a SETEX and the steps before, and precedes those after.
	site          string
	before, after []string
	// number returns the right number in its reply, and reply puts that in a text.
	number func(call) int64
	reply  func(int64) string
	// word, if not nil, returns a word that precedes the number in a string. That takes the place of reply.
	word func(call) string
	// reference and target have further commands of each build. At the site, the fault takes the place of the target's.
	reference, target patches
	// onceIn limits the fault to the first of that many runs. vain is how many episodes come before it, each with a difference that never returns.
	onceIn, vain int32
	// needs, if not nil, limits it to the calls for which that is true.
	needs func(call) bool
	// accepted is a target whose findings an earlier campaign has written to the baseline, or filed if there are bugs.
	accepted patches
	bugs     bool
	adjust   func(*Engine)
	// unreduced generates the episodes, and leaves no time to reduce them.
	unreduced bool
	// late ends the campaign's time as soon as the episode has run, before its trials.
	late bool
	// lacksScripts gives the target that lack, which a baseline accepts. The episodes are then generated.
	lacksScripts bool
	// kind is set from the row.
	kind refkind.Kind
}

const (
	limit = "CONFIG SET maxmemory-clients 1000000000"
	echo  = "ECHO x"
	// episodesWithScripts is enough for a campaign to send EVAL, unless the target lacks scripts.
	episodesWithScripts = 20
)

var (
	oldCrash     = patches{"ECHO": always(crashesIn + "old")}
	oldCrashHere = patches{"STRLEN": always(crashesIn + "old")}
	healthyEcho  = patches{"ECHO": always("+x")}
	changedEcho  = patches{"ECHO": func(c call) string {
		c.expiries[echo] = 1 // no key has that name, so it does not show
		return "+y"
	}}
	lostEcho = patches{"ECHO": always(losesReply)}
)

// allowing gives the target a new command, with --allow-additions.
func allowing(command string) func(*Engine) {
	return func(e *Engine) { e.gains.Commands, e.gains.allowed = []string{command}, true }
}

func afterChangedEcho(c call) bool { return c.expiries[echo] != 0 }

// ofChangingType answers an even number as a string.
func ofChangingType(n int64) string {
	if n%2 == 0 {
		return bulk(fmt.Sprint(n))
	}
	return fmt.Sprint(":", n)
}

func random(c call) int64 { return c.Int64N(1 << 30) }

// ofSeed is the same on both builds under one seed, and varies between seeds by more than a wrong value is off.
func ofSeed(c call) int64 { return rand.New(rand.NewPCG(c.seed, 0)).Int64N(1 << 30) }

// counted is a counter that depends on the seed once the key exists.
func counted(c call) int64 {
	if c.data["{b}k"] == "" {
		return 0
	}
	return ofSeed(c)
}

// leaning has four commands whose answers depend on the seed in any trace, and are larger by some amount.
func leaning(more int64) patches {
	all := patches{}
	for _, command := range leaningCommands {
		all[command] = func(c call) string { return fmt.Sprint(":", ofSeed(c)+more) }
	}
	return all
}

var leaningCommands = []string{"LLEN", "HLEN", "SCARD", "ZCARD"}

// wordOfSeed is the same on both builds under one seed, and differs between seeds in more than digits.
func wordOfSeed(c call) string { return string(rune('a' + c.seed%26)) }

func clientLine(out int64) string {
	return bulk(fmt.Sprintf("id=3 addr=a:1 laddr=a:2 flags=N cmd=get tot-net-out=%d\n", out))
}

// rewording answers an invalid call of STRLEN with some words.
func rewording(words string) patches {
	return patches{"STRLEN": func(c call) string { return map[bool]string{true: words, false: ":5"}[c.value == "bad"] }}
}

var scenes = map[string]scene{
	"plain":       {},
	"mask":        {site: "MEMORY USAGE"},
	"timed":       {site: "CLIENT INFO", reply: clientLine},
	"timed-later": {site: "CLIENT INFO", reply: func(n int64) string { return takes + clientLine(n) }, reference: patches{"CLIENT INFO": always(clientLine(5))}},
	"unpaired":    {reply: func(n int64) string { return fmt.Sprint(unasked, ":", n) }},

	"after-wording": {
		before: []string{"STRLEN {b}k bad"}, reference: rewording("-ERR old words"),
		target: rewording(excusetest.ErrorReply), accepted: rewording(excusetest.ErrorReply),
	},
	"accepted-value":  {target: patches{"STRLEN": always(":6")}, accepted: patches{"STRLEN": always(":6")}},
	"before-accepted": {after: []string{echo}, reference: healthyEcho, target: patches{"ECHO": always(diverges + "+x")}, accepted: patches{"ECHO": always(diverges + "+x")}},
	"behind-accepted": {before: []string{echo}, reference: healthyEcho, target: changedEcho, accepted: changedEcho, needs: afterChangedEcho},
	"before-open-bug": {after: []string{echo}, reference: healthyEcho, target: oldCrash, accepted: oldCrash, bugs: true},
	"at-open-bug":     {target: oldCrashHere, accepted: oldCrashHere, bugs: true},
	"added": {
		site: "INFO", reference: patches{"INFO": always(bulk("hits:5\r\n"))}, reply: func(n int64) string { return bulk(fmt.Sprintf("hits:%d\r\ngained:1\r\n", n)) },
		adjust: func(e *Engine) { e.gains.Fields = []string{"gained"} },
	},
	"names-added": {reference: patches{"STRLEN": always("-ERR unknown")}, adjust: allowing("K")},
	"after-added": {before: []string{"ECHO gained"}, reference: patches{"ECHO": always("-ERR unknown")}, target: healthyEcho, adjust: allowing("GAINED")},

	"once":              {onceIn: 1000},
	"race":              {onceIn: 2},
	"behind-limit":      {before: []string{limit}},
	"race-behind-limit": {before: []string{limit}, onceIn: 2},
	"needs-limit":       {before: []string{limit}, needs: func(c call) bool { return c.limit > 0 }, reply: ofChangingType},
	"after-vain-trials": {vain: 4},
	"race-after-vain":   {vain: 4, onceIn: 2},

	"random":         {number: random},
	"random-type":    {number: random, reply: ofChangingType},
	"clock":          {number: func(c call) int64 { return c.now }},
	"same-seed":      {word: wordOfSeed},
	"race-at-random": {number: random, onceIn: 2},

	"counter":          {number: counted},
	"always-of-seed":   {number: ofSeed},
	"after-vain-noise": {number: counted, before: leaningCommands, reference: leaning(0), target: leaning(1)},

	"before-old-crash":  {after: []string{echo}, reference: oldCrash, target: oldCrash},
	"at-old-crash":      {reference: oldCrashHere, target: oldCrashHere},
	"at-old-crash-bugs": {reference: oldCrashHere, target: oldCrashHere, bugs: true},
	"after-old-crash":   {before: []string{echo}, reference: oldCrash, target: oldCrash},
	"before-fixed":      {after: []string{echo}, reference: oldCrash, target: healthyEcho},
	"after-fixed":       {before: []string{echo}, reference: oldCrash, target: healthyEcho},
	"after-lost-reply":  {before: []string{echo}, reference: lostEcho, target: lostEcho},
	"after-old-check": {
		before: []string{echo}, reference: patches{"ECHO": always(diverges + "+x")}, target: patches{"ECHO": always(diverges + "+x")},
	},
	"sighted":       {onceIn: 1000, adjust: func(e *Engine) { e.opts.Trace = e.opts.Trace.InRealTime() }},
	"long":          {site: "SET", bugs: true, unreduced: true},
	"new-command":   {adjust: func(e *Engine) { e.gains.features = []string{"STRLEN"} }},
	"accepted-lack": {site: "EVAL", lacksScripts: true},
	"untried":       {late: true},
}

func TestExcuses(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	excusetest.Cross(t, excusetest.Swarm, scenes, func(t *testing.T, s scene, kind refkind.Kind, fault excusetest.Fault) (r excusetest.Result) {
		t.Helper()
		if !s.late {
			return runScene(t, s, kind, fault)
		}
		synctest.Test(t, func(t *testing.T) { r = runScene(t, s, kind, fault) })
		return r
	})
}

// lateBuild returns the result of each run only when the campaign has no time left. It needs a bubble of package synctest.
type lateBuild struct{ runner }

func (b lateBuild) Run(ctx context.Context, t *trace.Trace, o drive.Options) (*drive.Result, error) {
	res, err := b.runner.Run(ctx, t, o)
	if overtime := campaign.Overtime(ctx); overtime.Err() == nil {
		<-overtime.Done()
		synctest.Wait() // the time for trials ends at the same instant
	}
	return res, err
}

// build returns a store with further commands, and a fault at the site once due says so.
func (s scene) build(further patches, fault excusetest.Fault, due func(call) bool) *store {
	all := patches{}
	maps.Copy(all, further)
	all[s.site] = func(c call) string {
		var strikes excusetest.Fault
		if c.value != "bad" && due(c) {
			strikes = fault
		}
		switch strikes {
		case excusetest.Error:
			return excusetest.ErrorReply
		case excusetest.LostReply:
			return losesReply
		case excusetest.Crash:
			return crashesIn + "new"
		case excusetest.Hang:
			return hangs
		case excusetest.LostExpiry:
			delete(c.expiries, "{b}k")
		case "":
			if own := further[s.site]; own != nil {
				return own(c)
			}
		default:
		}
		n := strikes.Number(s.number(c), c.Int64())
		if s.word != nil {
			return bulk(fmt.Sprint(s.word(c), " ", n))
		}
		return s.reply(n)
	}
	return &store{patches: all}
}

func runScene(t *testing.T, s scene, kind refkind.Kind, fault excusetest.Fault) excusetest.Result {
	t.Helper()
	s.kind = kind
	s.site = cmp.Or(s.site, "STRLEN")
	if s.number == nil {
		s.number = func(call) int64 { return 5 }
	}
	if s.reply == nil {
		s.reply = func(n int64) string { return fmt.Sprint(":", n) }
	}
	dir := t.TempDir()
	setuptest.Write(t, filepath.Join(dir, "baseline.txt"), "")
	if s.accepted != nil {
		s.campaign(t, dir, s.accepted, "", !s.bugs)
	}
	sum := s.campaign(t, dir, s.target, fault, false)
	var report strings.Builder
	sum.WriteText(&report)
	return excusetest.Result{Counts: sum.Outcomes, ExitCode: sum.ExitCode, Report: report.String()}
}

// campaign runs the trace with the baseline and the bugs in a directory.
func (s scene) campaign(t *testing.T, dir string, further patches, fault excusetest.Fault, update bool) *campaign.Summary {
	t.Helper()
	b := loadBaseline(t, filepath.Join(dir, "baseline.txt"), update)
	e := gateOf(s.build(s.reference, "", func(call) bool { return false }), nil, b)
	var runs, episodes atomic.Int32
	target := s.build(further, fault, func(c call) bool {
		return (s.vain == 0 || episodes.Load() > s.vain) && (runs.Add(1)-1)%max(1, s.onceIn) == 0 && (s.needs == nil || s.needs(c))
	})
	target.patches["GET"] = func(c call) string {
		if s.vain > 0 && c.seed == e.opts.Trace.Seed && episodes.Add(1) <= s.vain {
			return "$-1"
		}
		return stock["GET"](c)
	}
	e.target, target.stream = target, 1
	steps := append(append([]string{"SETEX {b}k v", "GET {b}k"}, s.before...), s.site+" {b}k")
	e.opts.Trace = traceOf(append(steps, s.after...)...).InVirtualTime(1)
	if s.bugs {
		var err error
		if e.env.Bugs, err = tracker.Load(filepath.Join(dir, "bugs")); err != nil {
			t.Fatal(err)
		}
	}
	e.env.ReferenceKind = s.kind
	if s.kind == refkind.None {
		e.reference, e.opts.Reference = nil, nil
	}
	if s.adjust != nil {
		s.adjust(e)
	}
	if s.late && s.kind == refkind.OtherBuild { // the reference runs last
		e.reference = lateBuild{e.reference}
	} else if s.late {
		e.target = lateBuild{e.target}
	}
	sum := runCampaign(t, e, false, func(o *campaign.Options) {
		if s.late {
			o.Duration = time.Minute
		}
		if o.Execs = uint64(s.vain) + 1; s.unreduced {
			e.opts.Trace, o.Execs, o.Triage.ReduceBudget = nil, 3, time.Nanosecond
		}
		if s.lacksScripts {
			o.Lacks = excusetest.Lacking(t, &e.env, s.kind, feature.Scripts, outcome.AcceptedLack)
			e.opts.Target.Lacks, e.opts.Trace, o.Execs = e.env.Server.Lacks, nil, episodesWithScripts
			e.menu = draw.NewMenu(draw.Offer{Target: e.opts.Target, Shapes: trace.Shapes, Clocks: draw.OnlyVirtual, Seeded: true, Compared: true})
		}
	})
	if err := e.env.Bugs.Reported(); err != nil {
		t.Fatal(err)
	}
	if update {
		if _, err := b.WriteFindings(); err != nil {
			t.Fatal(err)
		}
	}
	return sum
}

func TestNewCommandIsOneEntry(t *testing.T) {
	t.Parallel()
	old, next := patches{"COMMAND INFO": always("$-1"), "ACL SETUSER": always("-ERR unknown")}, patches{"COMMAND INFO": always("*0"), "ACL SETUSER": always("+OK")}
	s := scene{site: "STRLEN", number: func(call) int64 { return 5 }, reply: ofChangingType, reference: old, kind: refkind.OtherBuild}
	s.before = []string{"COMMAND INFO gained", "ACL SETUSER u +gained", "ACL SETUSER u -gained"}
	s.adjust = func(e *Engine) { e.gains.Commands = []string{"GAINED"} }
	dir := t.TempDir()
	setuptest.Write(t, filepath.Join(dir, "baseline.txt"), "")
	if found := s.campaign(t, dir, next, "", false).Findings; len(found) != 1 || !strings.HasPrefix(found[0].Title, "GAINED is a new command") {
		t.Fatalf("%+v", found)
	}
	s.campaign(t, dir, next, "", true)
	if sum := s.campaign(t, dir, next, "", false); sum.ExitCode != 0 {
		t.Errorf("its entry does not accept it: %+v", sum.Findings)
	}
}

// The first trace of a field is as short as its reduction has made it. Later ones are not reduced, and do not replace it.
func TestDroppedFieldIsNamedWithItsTrace(t *testing.T) {
	t.Parallel()
	reference, target := &store{patches: leaning(0)}, &store{patches: leaning(1)}
	e := gateOf(reference, target, nil)
	e.opts.Trace = traceOf("SET {b}k v", "GET {b}k", "LLEN {b}k", "GET {b}k").InVirtualTime(1)
	sum := runCampaign(t, e, false, func(o *campaign.Options) { o.Execs = 2 })
	if sum.ExitCode != outcome.ExitOK || sum.Totals.Facts[outcome.Unstable] != 2 || len(sum.Untested) != 1 ||
		!strings.HasSuffix(sum.Untested[0], "noise/: LLEN: integer of another value") {
		t.Fatalf("exit code %d, %v, %q", sum.ExitCode, sum.Totals.Facts, sum.Untested)
	}
	merged, _, err := campaign.Merge(evidence.Found{Finished: []string{sum.Dir}}, t.TempDir(), time.Now(), outcome.Policy{})
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(merged.Dir, "noise", "*.trace")) // the pattern is valid
	if len(files) != 1 {
		t.Fatalf("the traces are %q", files)
	}
	if saved, err := trace.Read(files[0]); err != nil || len(saved.Steps) != 1 || !saved.Steps[0].Is("LLEN") {
		t.Errorf("%v in\n%s", err, setuptest.Read(t, files[0]))
	}
}
