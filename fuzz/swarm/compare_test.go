package swarm

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

// changes are by the one cause that each must get. All but the new field have later effects.
var changes = map[string]map[string]patch{
	"data: the value of a string after APPEND": {"APPEND": appending("!")},
	"SETNX: -ERR no more, not +OK":             {"SETNX": always("-ERR no more")},
	"INFO: extra fields gained":                {"INFO": infoWith("# New\r\ngained:7\r\n\r\n")},
	"STRLEN: integer of another value":         {"STRLEN": always(":-5")},
}

func TestOneChangeIsOneEntry(t *testing.T) {
	t.Parallel()
	for want, patches := range changes {
		if v := compareAll(t, patches, nil, shuffled(1, 20)...); v.causes() != want || v.failing[0].Steps > 2 {
			t.Errorf("want %s, got %s: %+v", want, v.causes(), v.failing)
		}
	}
}

// cutTo returns a command that replies 1, and under short reads and writes something else.
func cutTo(reply string) patch {
	return func(c call) string {
		if c.shortIO {
			return reply
		}
		return ":1"
	}
}

func TestCutsExcuseOnlyWhatTheyChangeOnTheReference(t *testing.T) {
	t.Parallel()
	const wrong = "STRLEN: integer of another value"
	for name, row := range map[string]struct {
		reference, target patch
		causes            string
		excused           int
	}{
		"only the target is wrong under the cuts": {cutTo(":1"), cutTo(":-5"), wrong + " after short reads and writes", 0},
		"the cuts change both replies":            {cutTo(":2"), cutTo(":3"), "", 1},
		"the target is also wrong without them":   {cutTo(":2"), always(":-5"), wrong, 0},
	} {
		tr := traceOf("SET {b}k v", "STRLEN {b}k").InVirtualTime(1)
		tr.ShortIO = true
		reference := &store{patches: map[string]patch{"STRLEN": row.reference}}
		target := &store{patches: map[string]patch{"STRLEN": row.target}, stream: 1}
		if v := compareStores(t, reference, target, nil, tr); v.causes() != row.causes {
			t.Errorf("%s: got %q, want %q", name, v.causes(), row.causes)
		}
		e := gateOf(reference, target, nil)
		c, _ := e.runBoth(t.Context(), tr) // a store has no errors
		var stats campaign.Stats
		if _, err := e.compare(t.Context(), c.target, c.reference, &stats); err != nil || stats.Facts[outcome.NotPromised] != row.excused {
			t.Errorf("%s: got %v and the counts %v", name, err, stats.Facts)
		}
	}
}

func TestDifferentDataNamesTheKeyAndBothValues(t *testing.T) {
	t.Parallel()
	v := compareAll(t, map[string]patch{"APPEND": appending("!")}, nil, traceOf("APPEND {b}k v", "STRLEN {b}k").InVirtualTime(1))
	if want := `the value of "{b}k" on master: "v!", not "v"`; len(v.failing) != 1 || v.failing[0].Title != want {
		t.Errorf("%+v", v.failing)
	}
}

func TestAcceptedChangeStaysAcceptedAndHidesNoOther(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	others := maps.Clone(changes)
	others["data: the value of a string after SETNX"] = map[string]patch{"SETNX": appending("?")}
	others["SETNX: -ERR never, not +OK"] = map[string]patch{"SETNX": always("-ERR never")}
	others["INFO: extra fields second"] = map[string]patch{"INFO": infoWith("second:1\r\n")}
	for name, accepted := range changes {
		b := accepting(t, accepted)
		for want, other := range others {
			both := maps.Clone(accepted)
			if maps.Copy(both, other); want == name {
				want = ""
			}
			if v := compareAll(t, both, b, shuffled(2, 10)...); v.causes() != want {
				t.Errorf("with %s accepted: want %q, got %q", name, want, v.causes())
			}
		}
	}
}

// This is what the excuse of later effects misses: the accepted reply of SETNX stands for all that SETNX does.
func TestChangeBehindAnAcceptedReplyIsCounted(t *testing.T) {
	t.Parallel()
	b := accepting(t, map[string]patch{"SETNX": func(c call) string { return appending("")(c) + "AY" }})
	v := compareAll(t, map[string]patch{"SETNX": func(c call) string { return appending("!")(c) + "AY" }}, b, shuffled(2, 5)...)
	if v.causes() != "" || v.facts[outcome.AfterExcuse] == 0 {
		t.Errorf("%q, %v", v.causes(), v.facts)
	}
}

// The second is what the law misses: a wrong answer where the reference's varies.
func TestWhatVariesOnTheReferenceIsNotCompared(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, patches := range []map[string]patch{nil, {"SPOP": func(c call) string { return fmt.Sprint(":", 2+c.IntN(2)) }}} {
		if v := compareAll(t, patches, nil, shuffled(3, 400)...); v.causes() != "" || v.facts[outcome.Unstable] < 400 {
			t.Errorf("%q, %v", v.causes(), v.facts)
		}
	}
}

func TestWhatVariesOnlyOnTheTargetIsARace(t *testing.T) {
	t.Parallel()
	wrongOnceIn := func(n int) map[string]patch {
		return map[string]patch{"GET": func(c call) string {
			if c.IntN(n) == 0 {
				return "$-1"
			}
			return stock["GET"](c)
		}}
	}
	if v := compareAll(t, wrongOnceIn(3), nil, shuffled(4, 10)...); v.causes() != "GET: nil, not bulk" || v.failing[0].Rates == "" {
		t.Errorf("a frequent race gets %q, %v", v.causes(), v.facts)
	}
	if v := compareAll(t, wrongOnceIn(200), nil, shuffled(4, 200)...); v.causes() != "" || v.facts[outcome.Transient] == 0 {
		t.Errorf("one that is too rare to confirm gets %q, %v", v.causes(), v.facts)
	}
}

func TestBuildsThatAreFarApart(t *testing.T) {
	t.Parallel()
	patches := map[string]patch{"GET": func(c call) string { return "-ERR " + c.value }}
	var traces []*trace.Trace
	for i := range 40 {
		traces = append(traces, traceOf("GET {b}k "+strings.Repeat("z", 1+i)).InVirtualTime(1))
	}
	if v := compareAll(t, patches, nil, traces...); len(v.failing) != 6 || v.unexamined != 34 {
		t.Errorf("%d changes, and %d episodes left", len(v.failing), v.unexamined)
	}
	update := loadBaseline(t, filepath.Join(t.TempDir(), "baseline.txt"), true)
	if v := compareAll(t, patches, update, traces...); v.facts[outcome.Unconfirmed] != 10 {
		t.Errorf("an update that has not seen all must not pass: %v", v.facts)
	}
}

// runSeries returns the summary of some drawn episodes, and the first that is left.
func runSeries(ctx context.Context, t *testing.T, e *Engine, first, n uint64, atOnce int) (*campaign.Summary, uint64) {
	t.Helper()
	sum, left := runEpisodes(ctx, t, e.Series(ctx, 7, func(position uint64) uint64 { return first + position }), n, atOnce)
	return sum, first + left
}

// runEpisodes returns the summary of the first n positions of a series, and the first position without a verdict.
func runEpisodes(ctx context.Context, t *testing.T, s *Series, n uint64, atOnce int) (sum *campaign.Summary, left uint64) {
	t.Helper()
	opts := campaign.Options{Execs: n, Dir: t.TempDir(), Concurrency: atOnce, Workers: atOnce, Target: oracle.Identity{How: oracle.Bundled}}
	opts.Triage.ReferenceKind, opts.Triage.Bugs, opts.Triage.Baseline = refkind.OtherBuild, s.env.Bugs, s.env.Baseline
	sum, err := campaign.Run(ctx, s, opts)
	if sum == nil {
		t.Fatal(err)
	}
	for s.HasVerdict(left) {
		left++
	}
	return sum, left
}

func TestGateFollowsFromItsSeed(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	run := func(first, n uint64, atOnce int) (*campaign.Summary, string) {
		sum, next := runSeries(t.Context(), t, gateOf(new(store), &store{patches: map[string]patch{"SET": appending("!")}}, nil), first, n, atOnce)
		if len(sum.Findings) != 1 || sum.ExitCode != outcome.ExitDifferent || next != first+n {
			t.Fatalf("exit code %d up to episode %d: %+v", sum.ExitCode, next, sum.Findings)
		}
		return sum, fmt.Sprint(sum.Stream, sum.Totals.Facts, string(setuptest.Read(t, sum.Findings[0].Path)))
	}
	all, want := run(0, 16, 1)
	if _, got := run(0, 16, 8); got != want {
		t.Errorf("eight at once:\n%s\none at a time:\n%s", got, want)
	}
	head, _ := run(0, 8, 2)
	if rest, _ := run(8, 8, 2); head.Totals.Commands+rest.Totals.Commands != all.Totals.Commands {
		t.Error("two shards run other episodes than one")
	}
}

// Episodes run ahead of triage, so the stop waits for the verdicts that it must keep.
func TestStoppedGateKeepsItsVerdicts(t *testing.T) {
	t.Parallel()
	const finished = 5
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var series *Series
	series = gateOf(new(store), &store{patches: changes["INFO: extra fields gained"]}, nil).Series(ctx, 7, func(position uint64) uint64 {
		if position == finished {
			<-series.progressOf(finished - 1).examined
			stop()
		}
		return position
	})
	sum, next := runEpisodes(ctx, t, series, 50, 1)
	if next != finished || len(sum.Findings) != 1 || sum.Findings[0].Outcome() != outcome.Different {
		t.Errorf("up to episode %d: %+v", next, sum.Findings)
	}
}

// The stop comes in each of the first twenty reruns in turn.
func TestEpisodeThatIsStoppedInTriageHasNoVerdict(t *testing.T) {
	t.Parallel()
	for reruns := int32(1); reruns <= 20; reruns++ {
		ctx, stop := context.WithCancel(t.Context())
		target := new(store)
		target.patches = map[string]patch{"INFO": func(c call) string {
			if target.runs.Load() > reruns {
				stop()
			}
			return infoWith("gained:1\r\n")(c)
		}}
		sum, next := runSeries(ctx, t, gateOf(new(store), target, nil), 0, 1, 1)
		if next != 0 || sum.ExitCode == outcome.ExitOK {
			t.Errorf("stopped in rerun %d: exit code %d up to episode %d", reruns, sum.ExitCode, next)
		}
		stop()
	}
}

// The stacks differ, as they do after a function was renamed. That also hides a new crash behind an old one at the very same step.
func TestCrashOfBothAtOneStepNeedsNoFurtherRun(t *testing.T) {
	t.Parallel()
	crashes := map[string]patch{"INFO": always("")}
	reference, target := &store{patches: crashes}, &store{patches: crashes, stream: 1}
	sum, _ := runSeries(t.Context(), t, gateOf(reference, target, nil), 0, 10, 1)
	if len(sum.Findings) != 1 || sum.Findings[0].Outcome() != outcome.Inherited || reference.runs.Load()+target.runs.Load() != 20 {
		t.Errorf("%d and %d runs: %+v", reference.runs.Load(), target.runs.Load(), sum.Findings)
	}
}

func TestAnswersAreComparedUnderAnOldBaseline(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"ok | wording | ours\n", "format 6\n"} {
		file := filepath.Join(t.TempDir(), "baseline.txt")
		setuptest.Write(t, file, text)
		e := gateOf(new(store), &store{patches: changes["INFO: extra fields gained"]}, loadBaseline(t, file, false))
		if sum, _ := runSeries(t.Context(), t, e, 0, 2, 1); sum.ExitCode != outcome.ExitDifferent {
			t.Errorf("%s: exit code %d", text, sum.ExitCode)
		}
	}
}

func TestWhatOnlyTheTargetListsIsLeftOut(t *testing.T) {
	t.Parallel()
	e := gateOf(&store{patches: map[string]patch{"SET": always("-ERR unknown command")}}, new(store), nil)
	without := slices.DeleteFunc(slices.Clone(commands.Table()), func(c commands.Info) bool { return c.Name == "set" })
	e.gains = gainsOf(e.opts.Target, &drive.Server{Catalog: cmdgen.NewCatalog(without, commands.Docs())})
	if sum, _ := runSeries(t.Context(), t, e, 0, 8, 1); sum.ExitCode != outcome.ExitOK || sum.Totals.Facts[outcome.ReferenceLacks] == 0 {
		t.Errorf("%v: %+v", sum.Totals.Facts, sum.Findings)
	}
}

// A reseeded run has room for a slightly larger client, and not for one that holds megabytes.
func TestLimitOnClientsMovesWithTheSeed(t *testing.T) {
	t.Parallel()
	for size, blamed := range map[int]bool{300200: false, 5 << 20: true} {
		evicting := map[string]patch{"GET": func(c call) string {
			if c.limit > 0 && int64(size) > c.limit {
				return "-ERR evicted"
			}
			return stock["GET"](c)
		}}
		v := compareAll(t, evicting, nil, traceOf("CONFIG SET maxmemory-clients 300000", "GET {b}k").InVirtualTime(1))
		if (v.causes() != "") != blamed || (v.facts[outcome.Transient] == 0) != blamed {
			t.Errorf("%d bytes: %q, %v", size, v.causes(), v.facts)
		}
	}
}

// One build closes a client whose output exceeds the limit. The other has less output, or ignores the limit. Either may be the target.
func TestLimitOnOutputMovesWithTheSeed(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		size           int64
		isRace, blamed bool
	}{
		"a few bytes more":  {size: 20010},
		"a further block":   {size: 20000 + 16<<10},
		"a much larger one": {size: 100000, blamed: true},
		// This is what the rule misses: a race runs without the limit.
		"a much larger one under some seeds": {size: 100000, isRace: true},
	} {
		closing := map[string]patch{"GET": func(c call) string {
			isLarger := !row.isRace || c.seed%2 == 1
			if isLarger && 0 < c.limit && c.limit < row.size {
				return "-ERR closed"
			}
			return stock["GET"](c)
		}}
		input := traceOf("CONFIG SET client-output-buffer-limit", "GET {b}k").InVirtualTime(1)
		input.Steps[0].Args = append(input.Steps[0].Args, "normal 20000 0 0 pubsub 0 0 60")
		v := compareAll(t, closing, nil, input)
		if (v.causes() != "") != row.blamed || (v.facts[outcome.Transient] == 0) != row.blamed {
			t.Errorf("%s: %q, %v", name, v.causes(), v.facts)
		}
		if v := compareStores(t, &store{patches: closing}, &store{stream: 1}, nil, input); (v.causes() != "") != row.blamed {
			t.Errorf("%s, and the target ignores the limit: %q, %v", name, v.causes(), v.facts)
		}
	}
}

func TestTheFirstChangeIsShownBeforeItsReduction(t *testing.T) {
	t.Parallel()
	for _, stopped := range []bool{false, true} {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var shown, reduced []int // steps
		tri := triage.New(triage.Options{ReferenceKind: refkind.OtherBuild, OnPreview: func(p triage.Preview) func(*triage.Finding) {
			shown = append(shown, p.Finding.Steps)
			if stopped {
				stop()
			}
			return func(g *triage.Finding) { reduced = append(reduced, g.Steps) }
		}})
		e := gateOf(new(store), &store{patches: map[string]patch{"STRLEN": always(":-5")}, stream: 1}, nil)
		c, _ := e.runBoth(ctx, traceOf("INFO", "GET {b}k", "STRLEN {b}k").InVirtualTime(1)) // a store has no errors
		m, _ := e.compare(ctx, c.target, c.reference, new(campaign.Stats))
		m.Done = func() {}
		g, err := tri.Add(ctx, triage.Candidate{Mismatch: m})
		if err != nil || g.Outcome() != outcome.Different {
			t.Fatalf("stopped %t: %+v, %v", stopped, g, err)
		}
		if want := map[bool]int{false: 1, true: 3}[stopped]; !slices.Equal(shown, []int{3}) || !slices.Equal(reduced, []int{want}) {
			t.Errorf("stopped %t: shown with %d steps and filed with %d, want 3 and %d", stopped, shown, reduced, want)
		}
	}
}
