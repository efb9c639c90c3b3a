//go:build slow

package judgetest

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus"
	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/cases"
	"github.com/slotdiff/slotdiff/fuzz/cluster"
	"github.com/slotdiff/slotdiff/fuzz/commands"
	"github.com/slotdiff/slotdiff/fuzz/hazard/quirks"
	"github.com/slotdiff/slotdiff/fuzz/sim"
	"github.com/slotdiff/slotdiff/fuzz/sweep"
	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/tests/casetest"
	"github.com/slotdiff/slotdiff/tests/faulty"
)

// fuzzer is a real engine, with the place where a fault meets it.
type fuzzer struct {
	name   string
	open   func(ctx context.Context, t *testing.T, env campaign.Env) (campaign.Engine, error)
	execs  uint64
	faulty faulty.Server
	// forWrongStart, if not nil, changes the campaign against the server that is wrong in some starts.
	forWrongStart func(*campaign.Options)
	// quick are the faults that are tried without SLOTDIFF_LONG.
	quick []faulty.Kind
}

// slotBits is an offset in the slots of a packet's header.
const slotBits = 2000

// everyNodeAMaster lets each node send a replication stream, which is where the cluster's wrong answers are. The nodes start at the same
// time, so any of them may be the one that is wrong.
const everyNodeAMaster = `cluster seed=1 nodes=6 masters=3 timeout=5000 barrier=1 meet=true
+3000 converge within=15000
+0 switch slot=5460
+0 switch slot=10921
+0 switch slot=16383
+2000 wait
`

var fuzzers = []fuzzer{
	{
		name: "commands", execs: 5, quick: []faulty.Kind{faulty.CrashLate},
		forWrongStart: func(o *campaign.Options) { o.Duration = time.Minute }, // every command would be a cause to confirm
		faulty:        faulty.Server{Trigger: "\r\nHSET\r\n", Late: 120, From: "-MOVED ", To: "-MOVEE ", Every: 100, Start: 1},
		open: func(_ context.Context, _ *testing.T, env campaign.Env) (campaign.Engine, error) {
			return commands.New(commands.Options{Oracle: env.Oracle, Target: env.Target, Commands: 3000, ShrinkBudget: time.Millisecond}), nil
		},
	},
	{
		name: "cases", execs: 8, quick: []faulty.Kind{faulty.CrashOnce},
		faulty: faulty.Server{Trigger: "ECHO", Late: 100, From: "-ERR wrong", To: "-ERR wrung", Every: 500},
		open: func(_ context.Context, t *testing.T, env campaign.Env) (campaign.Engine, error) {
			env.Corpus = []*scenario.Case{casetest.Parse(t, "x.case", "node a\n----\n"+strings.Repeat("\na ECHO x\n----\n\na ECHO\n----\n", 8))}
			return cases.New(env, 24)
		},
	},
	{
		name: "sweep", execs: 1,
		faulty: faulty.Server{Trigger: "ECHO", Late: 14, From: "-ERR wrong", To: "-ERR wrung", Every: 100},
		open: func(ctx context.Context, t *testing.T, env campaign.Env) (campaign.Engine, error) {
			env.Corpus = []*scenario.Case{casetest.Parse(t, "x.case", "node a\n----\nok\n"+strings.Repeat("\na ECHO x\n----\n\na ECHO\n----\n", 8))}
			e, _, err := sweep.New(ctx, env)
			return e, err
		},
	},
	{
		name: "bus", execs: 1, quick: []faulty.Kind{faulty.WrongRare},
		faulty: faulty.Server{Trigger: "LINKS", Late: 40, From: "RCmb", To: "\x55", Offset: slotBits, Every: 1000},
		open: func(ctx context.Context, _ *testing.T, env campaign.Env) (campaign.Engine, error) {
			return bus.Open(ctx, env, 2)
		},
	},
	{
		name: "garbage", execs: 1, quick: []faulty.Kind{faulty.CrashOnce},
		faulty: faulty.Server{Trigger: "\r\nPING\r\n", Late: 200, From: "myself,", To: "mysilf,", Every: 5},
		open: func(ctx context.Context, _ *testing.T, env campaign.Env) (campaign.Engine, error) {
			return bus.Open(ctx, env, 2)
		},
	},
	{
		name: "cluster", execs: 1,
		faulty: faulty.Server{Trigger: "INCR", Late: 20, From: "\r\nINCR\r\n", To: "\r\nDECR\r\n", Every: 40},
		open: func(ctx context.Context, _ *testing.T, env campaign.Env) (campaign.Engine, error) {
			s := new(sim.Schedule)
			if err := s.UnmarshalText([]byte(everyNodeAMaster)); err != nil {
				return nil, err
			}
			opts := cluster.Options{Schedule: s, Workers: 1}
			if err := opts.SetFaults("failover"); err != nil {
				return nil, err
			}
			e, err := cluster.New(ctx, env, opts)
			if err == nil {
				e.Replay = func(path string) string { return path }
			}
			return e, err
		},
	},
}

// start returns the driver of a server with a fault, and a function that reports whether the fault has occurred.
func start(t *testing.T, settings faulty.Server, k faulty.Kind) (oracle.Driver, func() bool) {
	dir := t.TempDir()
	settings.Kind, settings.Dir = k, dir
	server, err := gate.OpenSpec(t.Context(), "--target", settings.Spec(setuptest.Build(t, dir, "../mock")), process.Extras{Progress: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	setuptest.Write(t, filepath.Join(dir, faulty.Starts), "")
	return setuptest.CloseAtEnd(t, server.Driver), func() bool {
		_, err := os.Stat(filepath.Join(dir, faulty.Occurred))
		return err == nil
	}
}

var kinds = []faulty.Kind{faulty.Healthy, faulty.CrashOnce, faulty.CrashLate, faulty.Hang, faulty.Slow, faulty.WrongStart, faulty.WrongRare}

// exitCodes returns the exit codes that are right for a server.
func exitCodes(k faulty.Kind) []int {
	switch k {
	case faulty.Healthy:
		return []int{outcome.ExitOK}
	case faulty.CrashOnce, faulty.CrashLate, faulty.Hang:
		return []int{outcome.ExitDifferent}
	}
	return []int{outcome.ExitDifferent, outcome.ExitInconclusive}
}

// No campaign passes if a fault has occurred, and a crash or a hang is a finding even once. The healthy server shows that it is the fault
// which fails them.
func TestCalibration(t *testing.T) {
	for _, fz := range fuzzers {
		for _, k := range kinds {
			t.Run(fz.name+"/"+string(k), func(t *testing.T) {
				if k != faulty.Healthy && !slices.Contains(fz.quick, k) {
					longtest.Skip(t)
				}
				longtest.Rotate(t)
				t.Parallel()
				target, hasOccurred := start(t, fz.faulty, k)
				sum, text := run(t, fz, k, triage.Watch(target))
				want := exitCodes(k)
				if hasOccurred() == (k == faulty.Healthy) || !slices.Contains(want, sum.ExitCode) {
					t.Errorf("the fault has occurred: %t; exit code %d, want %v\n%s", hasOccurred(), sum.ExitCode, want, text)
				}
				t.Logf("exit code %d", sum.ExitCode)
			})
		}
	}
}

func run(t *testing.T, fz fuzzer, k faulty.Kind, target oracle.Driver) (*campaign.Summary, string) {
	list, err := quirks.Load()
	if err == nil {
		list, err = list.With([]string{"bug=all"}) // their cases would take most of the time
	}
	if err != nil {
		t.Fatal(err)
	}
	env := campaign.Env{Target: target, Quirks: list}
	if fz.name != "garbage" {
		env.Oracle, _ = start(t, fz.faulty, faulty.Healthy)
	}
	engine, err := fz.open(t.Context(), t, env)
	if err != nil {
		t.Fatal(err)
	}
	if c, ok := engine.(io.Closer); ok {
		defer c.Close()
	}
	var out bytes.Buffer
	opts := campaign.Options{
		Seed: 1, Execs: fz.execs, UntilFinding: true, Dir: t.TempDir(), Out: &out, Every: time.Hour,
		Triage: triage.Options{Oracle: env.Oracle, Target: target, ReduceBudget: time.Nanosecond},
	}
	if k == faulty.WrongStart && fz.forWrongStart != nil {
		fz.forWrongStart(&opts)
	}
	sum, err := campaign.Run(t.Context(), engine, opts)
	if sum == nil {
		t.Fatal(err)
	}
	return sum, out.String()
}
