//go:build slow

package swarmtest

import (
	"errors"
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/app/setup/vocabulary"
	"github.com/slotdiff/slotdiff/fuzz/input/trace"
	"github.com/slotdiff/slotdiff/fuzz/swarm/draw"
	"github.com/slotdiff/slotdiff/fuzz/swarm/drive"
	"github.com/slotdiff/slotdiff/fuzz/virtual/answers"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/parallel"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/tests/fuzztest"
)

var (
	traceCount = flag.Int("traces", int(fuzztest.Scale(4, 16)), "how many traces TestDrawnTracesRepeat runs twice on each server")
	firstSeed  = flag.Uint64("first-seed", 1, "the seed of the first of them")
)

var references = map[string]string{"redis": "8.6", "valkey": "9"}

// rotateUnlessRedis lets the test of one of the references rotate if it is a variant of the same test on Redis.
func rotateUnlessRedis(t *testing.T, product string) {
	t.Helper()
	if product != "redis" {
		longtest.RotateWith(t, "repeat_test.go", "events_test.go")
	}
}

// virtualPool returns a pool whose servers take turns.
func virtualPool(t testing.TB, d oracle.Driver) *drive.Pool {
	t.Helper()
	p := poolOf(t, vocabulary.ForSwarm(t.Context(), d)[0], nil)
	library, err := p.Server.Startable(t.Context()).Probe(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	p.Server.TakeTurns(library)
	return p
}

func virtualMenu(s *drive.Server) *draw.Menu {
	return draw.NewMenu(draw.Offer{Target: s, Shapes: trace.Shapes, Starts: draw.Starts(s), Clocks: draw.OnlyVirtual})
}

func TestDrawnTracesRepeat(t *testing.T) {
	for name, series := range references {
		t.Run(name, func(t *testing.T) {
			rotateUnlessRedis(t, name)
			p := virtualPool(t, oracletest.Server(t, name, series))
			menu := virtualMenu(p.Server)
			repeated := parallel.Repeat(t.Context(), *traceCount, 2, func(i int) bool {
				tr, _ := menu.Trace(*firstSeed + uint64(i))
				var runs [2]*answers.Transcript
				for n := range runs {
					res, err := p.Run(t.Context(), tr, drive.Options{Transcribe: true})
					if runs[n] = &res.Transcript; err != nil || runs[n].Len() == 0 {
						t.Errorf("seed %d has not run in virtual time: %v, %v", tr.Seed, res.Violations, err)
						return false
					}
				}
				diff := runs[0].Diff(runs[1])
				if diff != "" {
					t.Errorf("seed %d: %s", tr.Seed, diff)
				}
				return diff == ""
			})
			t.Logf("%d of %d traces repeat", len(slices.DeleteFunc(repeated, func(same bool) bool { return !same })), *traceCount)
		})
	}
}

// Neither a server that sleeps for an hour is known to hang, nor a script that keeps its turn because it seldom reads the clock that it waits for.
// Triage asks real time about both.
func TestWaitingForTheClockIsOnlyAStall(t *testing.T) {
	longtest.Rotate(t)
	t.Parallel()
	p := virtualPool(t, oracletest.Redis(t))
	steps := []string{"DEBUG SLEEP 3600", `EVAL "local t = os.clock() repeat for i = 1, 3e6 do end until os.clock() > t + 0.1" 0`}
	parallel.Repeat(t.Context(), len(steps), len(steps), func(i int) bool {
		res, err := p.Run(t.Context(), parse(t, lone+"clock virtual seed 1\nmaster/c do "+steps[i]), drive.Options{})
		if err != nil || !res.Trace.Virtual || res.Complete || len(res.Violations) != 1 || res.Find(failure.Stall) == nil {
			t.Errorf("%s: %v, %v", steps[i], res.Violations, err)
		}
		return true
	})
}

// BenchmarkTurn reports the cost of one PING, which is one turn in virtual time, and its ratio to the same step in real time.
func BenchmarkTurn(b *testing.B) {
	p := virtualPool(b, oracletest.Redis(b))
	const pings = 20000
	step := trace.Step{Node: trace.Master, Conn: "c", Verb: trace.Do, Args: ping}
	tr := &trace.Trace{Nodes: trace.Shapes[0], Steps: slices.Repeat([]trace.Step{step}, pings)}
	var inReal, inVirtual time.Duration
	for b.Loop() {
		began := time.Now()
		_, virtualErr := p.Run(b.Context(), tr.InVirtualTime(1), drive.Options{})
		inVirtual += time.Since(began)
		res, err := p.Run(b.Context(), tr, drive.Options{})
		if err = errors.Join(err, virtualErr); err != nil {
			b.Fatal(err)
		}
		inReal += res.Took
	}
	b.ReportMetric(float64(inVirtual.Microseconds())/float64(b.N*pings), "µs/turn")
	b.ReportMetric(float64(inVirtual)/float64(inReal), "virtual/real")
}
