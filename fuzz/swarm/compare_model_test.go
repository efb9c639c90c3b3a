package swarm

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/observe/dataset"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/harness/verdict/refkind"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
)

// store is a build that keeps strings in memory, and whose runs have transcripts.
type store struct {
	model
	// patches replace commands, and stream selects the build's own random numbers.
	patches map[string]patch
	stream  uint64
	runs    atomic.Int32
}

// call is a command in a run of a store.
type call struct {
	*rand.Rand
	data       map[string]string
	key, value string
	errors     int
	limit      int64
	// expiries has the keys' expiry times, and now the server's clock, whose start moves with the seed.
	expiries map[string]int64
	now      int64
	seed     uint64
	shortIO  bool
}

// patch returns a reply without its last line break. An empty one crashes the server.
type patch func(call) string

// These are what a patch returns for a server that does not simply reply. crashesIn is followed by the name of a function, and takes by the reply
// that comes a second later. unasked is followed by a reply whose request is not known, and diverges by one after which a replica differs.
const (
	crashesIn  = "crash "
	hangs      = "hang"
	losesReply = "lose"
	takes      = "takes "
	unasked    = "unasked "
	diverges   = "diverges "
)

func bulk(s string) string { return fmt.Sprintf("$%d\r\n%s", len(s), s) }

func always(reply string) patch { return func(call) string { return reply } }

func appending(suffix string) patch {
	return func(c call) string {
		c.data[c.key] += c.value + suffix
		return "+OK"
	}
}

func infoWith(more string) patch {
	return func(c call) string {
		return bulk(fmt.Sprintf("%stotal_error_replies:%d\r\nconnected_slaves:0\r\n", more, c.errors))
	}
}

var stock = map[string]patch{
	"SET": appending(""), "APPEND": appending(""), "SETNX": appending(""), "INFO": infoWith(""),
	"GET":    func(c call) string { return bulk(c.data[c.key]) },
	"STRLEN": func(c call) string { return fmt.Sprint(":", len(c.data[c.key])) },
	"SETEX": func(c call) string {
		c.expiries[c.key] = c.now + time.Hour.Milliseconds()
		return appending("")(c)
	},
	"SPOP": func(c call) string { return fmt.Sprint(":", c.IntN(2)) },
}

func (s *store) Run(_ context.Context, t *trace.Trace, _ drive.Options) (*drive.Result, error) {
	s.runs.Add(1)
	res := &drive.Result{Trace: t, Replies: len(t.Steps)}
	res.Transcript.Unpaired, res.Transcript.Times = map[string]bool{}, map[answers.Place]time.Time{}
	c := call{Rand: rand.New(rand.NewPCG(t.Seed, s.stream)), data: map[string]string{}, expiries: map[string]int64{}, now: 1.8e12 + int64(t.Seed*37%100)}
	c.seed, c.shortIO = t.Seed, t.ShortIO
	for i, step := range t.Steps {
		args := append(slices.Clip(step.Args), "", "", "")
		withLimits(step, func(limit, _ int64) int64 {
			c.limit = max(c.limit, limit)
			return limit
		})
		command := args[0]
		if s.patches[command+" "+args[1]] != nil {
			command += " " + args[1]
		}
		do := s.patches[command]
		if do == nil {
			do = stock[command]
		}
		if res.Transcript.Reached = i; do == nil {
			continue
		}
		c.key, c.value = args[1], args[2]
		reply := cmp.Or(do(c), fmt.Sprint(crashesIn, "f", s.stream))
		if reply[0] == '-' {
			c.errors++
		}
		if !deliver(res, answers.Answer{Actor: step.Actor(), Step: i + 1, Command: command, At: i + 1}, reply) {
			return res, nil
		}
	}
	data := dataset.Data{}
	for key, value := range c.data {
		expiry := dataset.Part{Aspect: "expiry time", Value: fmt.Sprint(cmp.Or(c.expiries[key], -1))}
		data[key] = &dataset.Key{Type: "string", Parts: []dataset.Part{{Aspect: "value", Value: value}, expiry}}
	}
	res.Transcript.Reached, res.Transcript.Data = len(t.Steps)+1, map[string]dataset.Data{"master": data}
	res.Stepped, res.Complete = true, true
	return res, nil
}

// deliver enters what a patch has returned in a result, as package drive would. It returns false if that ends the run.
func deliver(res *drive.Result, a answers.Answer, reply string) bool {
	word, rest, _ := strings.Cut(reply, " ")
	switch word {
	case strings.TrimSpace(crashesIn):
		res.Violations = append(res.Violations, crashIn(rest))
		return false
	case hangs:
		res.Violations = append(res.Violations, &record.Violation{Check: record.Hang, Cause: "a node is silent", Waited: true})
		return false
	case losesReply:
		if !res.Transcript.Unpaired[a.Actor] {
			res.Violations = append(res.Violations, &record.Violation{Check: record.Replies, Cause: "a request has no reply"})
		}
		res.Transcript.Unpaired[a.Actor] = true
		return true
	case strings.TrimSpace(takes):
		res.Transcript.Times[a.Place], reply = time.Unix(1, 0), rest
	case strings.TrimSpace(unasked):
		a.Kind, a.Command, reply = answers.Message, "", rest
	case strings.TrimSpace(diverges):
		res.Violations, reply = append(res.Violations, differs), rest
	}
	if a.Text = reply + "\r\n"; res.Trace.Virtual {
		res.Transcript.Add(a)
	}
	return true
}

// gateOf returns the engine of a gate on two stores. b may be nil.
func gateOf(reference, target *store, b *baseline.Baseline) *Engine {
	e := engineOf(sound, sound, true)
	e.reference, e.target, e.opts.Seeded, e.env.Baseline = reference, target, true, b
	e.menu = draw.NewMenu(draw.Offer{Target: e.opts.Target, Shapes: trace.Shapes, Clocks: draw.OnlyVirtual, Seeded: true, Compared: true})
	return e
}

// shuffled returns short episodes in which the commands of a store meet on a few keys.
func shuffled(seed uint64, n int) (traces []*trace.Trace) {
	r, names := rand.New(rand.NewPCG(seed, 0)), strings.Fields("SET APPEND SETNX INFO GET STRLEN SPOP")
	for range n {
		var commands []string
		for range 30 {
			commands = append(commands, fmt.Sprintf("%s {b}k%d v%d", names[r.IntN(len(names))], r.IntN(3), r.IntN(9)))
		}
		traces = append(traces, traceOf(commands...).InVirtualTime(r.Uint64()))
	}
	return traces
}

// verdicts is what triage has made of some episodes.
type verdicts struct {
	failing    []*triage.Finding
	facts      outcome.Tally
	unexamined int
}

func (v verdicts) causes() string {
	var causes []string
	for _, g := range v.failing {
		causes = append(causes, strings.TrimPrefix(g.Cause, "divergence "))
	}
	slices.Sort(causes)
	return strings.Join(causes, "; ")
}

// compareAll runs traces on a stock store and on a patched one, whose random numbers always differ.
func compareAll(t *testing.T, patches map[string]patch, b *baseline.Baseline, traces ...*trace.Trace) verdicts {
	t.Helper()
	return compareStores(t, new(store), &store{patches: patches, stream: 1}, b, traces...)
}

func compareStores(t *testing.T, reference, target *store, b *baseline.Baseline, traces ...*trace.Trace) (v verdicts) {
	t.Helper()
	e, tri := gateOf(reference, target, b), triage.New(triage.Options{ReferenceKind: refkind.OtherBuild, Baseline: b})
	for _, tr := range traces {
		c, _ := e.runBoth(t.Context(), tr) // a store has no errors
		m, _ := e.compare(t.Context(), c.target, c.reference, new(campaign.Stats))
		if m == nil {
			continue
		}
		m.Done = func() {}
		if _, err := tri.Add(t.Context(), triage.Candidate{Mismatch: m}); err != nil {
			t.Fatal(err)
		}
		v.facts.Merge(m.Facts)
	}
	v.failing = slices.DeleteFunc(tri.Findings(), func(g *triage.Finding) bool { return g.Outcome() == outcome.Accepted })
	v.unexamined = tri.Unexamined()
	return v
}

func loadBaseline(t *testing.T, file string, update bool) *baseline.Baseline {
	t.Helper()
	b, err := baseline.Load([]string{file}, update)
	if err != nil {
		t.Fatal(err)
	}
	b.ReferenceKind = refkind.OtherBuild
	b.Bind(oracle.Identity{}, "strict")
	return b
}

// accepting returns the baseline that one update writes for some patches.
func accepting(t *testing.T, patches map[string]patch) *baseline.Baseline {
	t.Helper()
	file := filepath.Join(t.TempDir(), "baseline.txt")
	b := loadBaseline(t, file, true)
	v := compareAll(t, patches, b, shuffled(1, 10)...)
	if _, err := b.WriteFindings(); err != nil || v.causes() != "" {
		t.Fatalf("the update fails with %q, %v\n%s", v.causes(), err, setuptest.Read(t, file))
	}
	return loadBaseline(t, file, false)
}
