package swarm

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/fuzz/campaign/bugs"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/triage/tracker"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

// sharedCommands are so few that one bug's trigger is often another's set-up.
var sharedCommands = []string{"LPOS", "LREM", "ZADD", "HSET"}

// fault is an injected bug, which needs some commands in their order.
type fault struct {
	*record.Violation
	commands []string
	present  bool
}

// history is a server whose faults come and go, with what its nights have said so far.
type history struct {
	*testing.T
	random *rand.Rand
	dir    string
	faults []*fault
	// met has the stacks that a search has met, and alarms counts how often each was called new.
	met    map[failure.Signature]bool
	alarms map[failure.Signature]int
	// reproducers has the text of each file that has ever been one.
	reproducers map[string]string
}

func TestSomeHistories(t *testing.T) { checkHistories(t, 0, 30) }

func TestMoreHistories(t *testing.T) {
	longtest.Slow(t)
	checkHistories(t, 30, fuzztest.Scale(130, 1000))
}

func checkHistories(t *testing.T, from, to uint64) {
	t.Parallel()
	const nights = 5
	e, statuses := engineOf(nil, sound, false), map[tracker.Status]int{}
	e.menu.Shapes = trace.Shapes[:1]
	for seed := from; seed < to; seed++ {
		h := newHistory(t, seed)
		e.target = new(model(h.run))
		for night := range nights {
			for _, status := range h.night(e, fmt.Sprint("night ", night)) {
				statuses[status]++
			}
			if t.Failed() {
				t.Fatalf("in night %d of seed %d", night, seed)
			}
		}
	}
	if len(statuses) != 4 {
		t.Errorf("the histories have only %v", statuses)
	}
	t.Log(statuses)
}

func newHistory(t *testing.T, seed uint64) *history {
	h := &history{
		T: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(),
		met: map[failure.Signature]bool{}, alarms: map[failure.Signature]int{}, reproducers: map[string]string{},
	}
	for _, v := range []*record.Violation{crashIn("f"), crashIn("g"), crashIn("f"), lost} {
		h.faults = append(h.faults, &fault{Violation: v, commands: h.draw(1 + h.random.IntN(2))})
	}
	return h
}

func (h *history) draw(n int) (commands []string) {
	for range n {
		commands = append(commands, sharedCommands[h.random.IntN(len(sharedCommands))])
	}
	return commands
}

func (f *fault) isIn(t *trace.Trace) bool {
	return f.present && failsOn(f.Violation, f.commands...)(t) != nil
}

// run shows only the first fault of a trace, which thus hides the others.
func (h *history) run(t *trace.Trace) *record.Violation {
	if at := slices.IndexFunc(h.faults, func(f *fault) bool { return f.isIn(t) }); at >= 0 {
		return h.faults[at].Violation
	}
	return nil
}

// night changes the server, reviews its bugs, searches and checks the result. It returns the status of each bug that it lists.
func (h *history) night(e *Engine, build string) map[string]tracker.Status {
	for _, f := range h.faults {
		f.present = f.present != (h.random.IntN(3) == 0)
	}
	collection, err := tracker.Load(h.dir)
	h.must(err)
	collection.Tests(build)
	e.env.Bugs, e.register = collection, register.New()
	tri := triageOf(e)
	collection.Review(h.Context(), tri.Bench())
	for range 2 {
		tr := traceOf(strings.Split(strings.Join(h.draw(4), " k a b,")+" k a b", ",")...)
		if res, _ := e.target.Run(h.Context(), tr, drive.Options{}); res.Violations != nil {
			v := res.Violations[0]
			h.met[v.Signature()] = v.Located
			_, err := tri.Add(h.Context(), triage.Candidate{Failure: e.failureOf(sighting{res, v})})
			h.must(err)
		}
	}
	statuses := map[string]tracker.Status{}
	for _, p := range collection.News().Bugs {
		statuses[p.ID] = tracker.Status(p.Status)
	}
	h.must(collection.Reported())
	target := bugs.TargetOf(h.Context(), e, triage.Options{})
	for _, folder := range tracker.Folders(h.dir) {
		h.checkBug(target, folder, statuses[filepath.Base(folder)])
	}
	h.checkCollection()
	return statuses
}

func (h *history) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

// checkBug holds the night's status, which is empty for a bug that was fixed earlier, against the faults and against the other commands.
func (h *history) checkBug(target *bugs.Target, folder string, status tracker.Status) {
	answers := map[tracker.Answer]bool{}
	for i, file := range tracker.Reproducers(folder) {
		b, err := tracker.ReadFile(file)
		h.must(err)
		tr, err := trace.Parse(file, string(b.Text))
		h.must(err)
		if h.reproducers[file] == "" {
			h.reproducers[file] = string(b.Text)
		}
		if i == 0 && status == tracker.New {
			h.alarms[b.Signature]++
		}
		want := tracker.No
		if v := h.run(tr); v != nil && v.Signature() == b.Signature {
			want = tracker.Yes
		} else if v != nil && v.Fatal() {
			want = tracker.Unknown
		}
		answers[want] = true
		h.checkCommands(target, file, want)
	}
	isFixed, allPass := status == "" || status == tracker.Fixed, !answers[tracker.Yes] && !answers[tracker.Unknown]
	if isFixed && answers[tracker.Yes] || status != "" && isFixed != allPass {
		h.Errorf("%s is %q, but its reproducers say %v", folder, status, answers)
	}
}

// checkCommands asks as replay, replay --bisect and run do.
func (h *history) checkCommands(target *bugs.Target, file string, want tracker.Answer) {
	b, err := bugs.ReadFile(file)
	h.must(err)
	r := target.Replay(h.Context(), b, 0)
	test, _ := r.AsTest(b.ID, nil, time.Time{})
	got := fmt.Sprint(test.Verdict == verdict.Pass, exit.BisectCode(r), " ", r.Sentence())
	prefix := map[tracker.Answer]string{
		tracker.Yes: "false 1 the finding reproduces", tracker.No: "true 0 the finding does not", tracker.Unknown: "false 125 the finding could not",
	}
	if !strings.HasPrefix(got, prefix[want]) {
		h.Errorf("%s: got %q, want %q", b.ID, got, prefix[want])
	}
}

func (h *history) checkCollection() {
	for signature, hasStack := range h.met {
		if hasStack && h.alarms[signature] != 1 {
			h.Errorf("%s was new %d times", signature, h.alarms[signature])
		}
	}
	for file, text := range h.reproducers {
		if string(setuptest.Read(h.T, file)) != text {
			h.Errorf("%s was overwritten", file)
		}
	}
}
