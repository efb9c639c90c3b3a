package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/fuzz/schedule"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/sim"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/run/replay"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// scheduleFuzz holds the flags of fuzz schedule, and the state of its run.
type scheduleFuzz struct {
	seed         uint64
	duration     time.Duration
	execs        uint64
	nodes        int
	untilFinding bool
	out          string
	replay       string
	trace        string
	fault        string
	gate         gateFlags // only its baselines apply
	// faultFromFile injects the fault that the replayed file names, in place of --plant.
	faultFromFile bool

	stdout io.Writer
	known  *baseline.Baseline
	// findings and accepted count the seeds that violated an invariant.
	findings, accepted int
}

func fuzzScheduleCommand() *cobra.Command {
	f := scheduleFuzz{}
	cmd := &cobra.Command{
		Use:   "schedule",
		Short: "Inject faults into simulated clusters of the bundled node",
		Long: `Simulates whole clusters of the bundled node's core on a virtual clock and an
in-memory network. Injects partitions, crashes, clock skew and operator
commands, and checks the protocol's invariants after every step. Each seed gives
one cluster and one fault schedule; seeds count up from --seed.

A schedule that violates an invariant is reduced and saved to a file, which
slotdiff replay runs again. The exit code is then 1, unless --baseline accepts
the violation. No baseline accepts a panic.`,
		Example: "slotdiff fuzz schedule --seed 1 --duration 60s --nodes 7",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return f.run(cmd) },
	}
	fl := cmd.Flags()
	fl.Uint64Var(&f.seed, "seed", 1, "the first seed")
	fl.DurationVar(&f.duration, "duration", 0, "stop after this time (10s if --execs is not given either)")
	fl.Uint64Var(&f.execs, "execs", 0, "stop after this many seeds")
	fl.IntVar(&f.nodes, "nodes", schedule.DefaultNodes, "nodes per cluster")
	fl.BoolVar(&f.untilFinding, "until-finding", false, "stop at the first invariant violation")
	fl.StringVar(&f.out, "out", campaign.DefaultDir, "write findings to this `folder`")
	fl.StringVar(&f.replay, "replay", "", "run only the schedule in this `file`")
	fl.StringVar(&f.fault, "plant", "", "inject the fault with this `name` into the simulated node; see docs/simulation.md")
	fl.StringVar(&f.trace, "trace", "", "with --replay: write every step to this `file`")
	f.gate.baselineFlag(fl)
	f.gate.updateFlag(fl)
	return cmd
}

func (f *scheduleFuzz) run(cmd *cobra.Command) (err error) {
	f.stdout = cmd.OutOrStdout()
	if f.known, err = baseline.Load(f.gate.Baselines, f.gate.Update); err != nil {
		return prefixed("fuzz schedule", err)
	}
	f.known.BindForFuzzing(oracle.Identity{Product: bundled.Product})
	if f.replay != "" {
		err = f.replayFile()
	} else {
		err = f.search(cmd.Context())
	}
	note, writeErr := f.known.WriteFindings()
	if note != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), note)
	}
	if err = errors.Join(err, writeErr); err == nil && f.findings > 0 {
		return exitWith(verdict.ExitDivergence, nil)
	}
	return prefixed("fuzz schedule", err)
}

// options returns the options of a simulation with the fault that --plant names.
func (f *scheduleFuzz) options() (sim.Options, error) {
	opts := sim.Options{Plant: sim.Fault(f.fault)}
	if f.fault != "" && !slices.ContainsFunc(sim.Faults(), func(p sim.FaultInfo) bool { return p.Name == opts.Plant }) {
		return opts, fmt.Errorf("--plant %s: no such fault; docs/simulation.md lists them", f.fault)
	}
	return opts, nil
}

const (
	// progressPeriod is the time between two progress lines.
	progressPeriod = 5 * time.Second
	// reduceOvertime is how long a reduction may continue after --duration.
	reduceOvertime = 5 * time.Second
)

func (f *scheduleFuzz) search(ctx context.Context) error {
	opts, err := f.options()
	switch {
	case err != nil:
		return err
	case f.nodes < 2 || f.nodes > 1000:
		return fmt.Errorf("--nodes %d: want 2 to 1000", f.nodes)
	case f.duration == 0 && f.execs == 0:
		f.duration = campaign.DefaultDuration
	}
	if f.duration > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, f.duration+reduceOvertime)
		defer cancel()
	}
	start, lastLine := time.Now(), time.Now()
	var total sim.Stats
	var seeds uint64
	seen := map[string]bool{} // causes
	for ; ctx.Err() == nil && !(f.untilFinding && f.findings > 0); seeds++ {
		if f.execs > 0 && seeds >= f.execs || f.duration > 0 && time.Since(start) >= f.duration {
			break
		}
		if time.Since(lastLine) >= progressPeriod {
			lastLine = time.Now()
			f.printStats(seeds, total, time.Since(start))
		}
		s := schedule.Generate(f.seed+seeds, f.nodes)
		st, err := sim.Run(s, opts)
		total.Steps, total.Millis = total.Steps+st.Steps, total.Millis+st.Millis
		total.Elections, total.Unsound = total.Elections+st.Elections, total.Unsound+st.Unsound
		violation, violated := errors.AsType[*sim.Broken](err)
		if !violated && err != nil {
			return fmt.Errorf("seed %d: %w", s.Seed, err)
		}
		if !violated {
			continue
		}
		first := !seen[violation.Cause()]
		seen[violation.Cause()] = true
		if listed := f.judge(fmt.Sprintf("seed %d", s.Seed), violation, first); first && !listed {
			if err := f.save(ctx, s, violation); err != nil {
				return err
			}
		}
	}
	f.printStats(seeds, total, time.Since(start))
	if seeds == 0 {
		return errors.New("nothing was tested: no schedule was run")
	}
	return nil
}

// judge counts and prints a violation. An accepted one is printed only if it is the first of its cause. listed is set if a baseline had
// an entry for it before this run.
func (f *scheduleFuzz) judge(where string, violation *sim.Broken, first bool) (listed bool) {
	reason := ""
	if c, ok := schedule.Cause(violation); ok {
		listed, reason = f.known.Listed(c) != "", f.known.AddFinding(c)
	}
	if reason == "" {
		f.findings++
		fmt.Fprintf(f.stdout, "%s breaks %v\n", where, violation)
	} else if f.accepted++; first {
		fmt.Fprintf(f.stdout, "%s breaks %v; accepted: %s\n", where, violation, reason)
	}
	return listed
}

func (f *scheduleFuzz) printStats(seeds uint64, st sim.Stats, took time.Duration) {
	virtual := time.Duration(st.Millis) * time.Millisecond
	fmt.Fprintf(f.stdout, "%d seeds, %d steps, %d elections won (%d of them only under Redis's lax vote counting), ",
		seeds, st.Steps, st.Elections, st.Unsound)
	fmt.Fprintf(f.stdout, "%s of virtual time in %s (%.0f times faster), %d findings",
		virtual.Round(time.Second), took.Round(10*time.Millisecond), virtual.Seconds()/max(took.Seconds(), 1e-9), f.findings)
	if f.accepted > 0 {
		fmt.Fprintf(f.stdout, ", %d accepted", f.accepted)
	}
	fmt.Fprintln(f.stdout)
}

// save reduces a finding, writes it to its file and prints the command that replays it.
func (f *scheduleFuzz) save(ctx context.Context, s *sim.Schedule, violation *sim.Broken) error {
	text, err := schedule.Save(ctx, s, sim.Fault(f.fault), violation)
	if err != nil {
		return err
	}
	file := filepath.Join(f.out, fmt.Sprintf("%s-%d%s", violation.Invariant, s.Seed, schedule.Ext))
	if err := errors.Join(os.MkdirAll(f.out, 0o755), os.WriteFile(file, text, 0o644)); err != nil {
		return fmt.Errorf("--out: %w", err)
	}
	fmt.Fprintf(f.stdout, "%sreplay: %s\n", text, evidence.CommandLine("replay", evidence.Absolute(file)))
	return nil
}

func (f *scheduleFuzz) replayFile() error {
	text, err := textfile.ReadFile(f.replay)
	if err != nil {
		return err
	}
	var s sim.Schedule
	if err := s.UnmarshalText(text); err != nil {
		return fmt.Errorf("%s: %w", f.replay, err)
	}
	if f.faultFromFile {
		f.fault = string(schedule.FaultOf(text))
	}
	opts, err := f.options()
	if err != nil {
		return err
	}
	if f.trace != "" {
		file, err := os.Create(f.trace)
		if err != nil {
			return err
		}
		defer file.Close()
		opts.Trace, opts.Log = file, true
	}
	start := time.Now()
	st, err := sim.Run(&s, opts)
	if violation, ok := errors.AsType[*sim.Broken](err); ok {
		f.judge(fmt.Sprintf("seed %d, event %d", s.Seed, violation.Event), violation, true)
	} else if err != nil {
		return err
	}
	f.printStats(1, st, time.Since(start))
	return nil
}

// findSchedule returns the finding of fuzz schedule that the arguments of replay select, or "" if they are about something else.
// Campaigns share their directory with such findings, and come first.
func findSchedule(args []string) (string, error) {
	dir, name := args[0], strings.Join(args[1:], "")
	if len(args) == 1 && schedule.IsFinding(dir) {
		return dir, nil
	}
	var files []string
	entries, _ := os.ReadDir(dir) // the argument need not be a directory
	for _, e := range entries {
		file := filepath.Join(dir, e.Name())
		if !strings.HasPrefix(e.Name(), name) || !schedule.IsFinding(file) {
			continue
		}
		if e.Name() == name+schedule.Ext {
			return file, nil
		}
		files = append(files, file)
	}
	if files == nil {
		return "", nil
	}
	if _, err := replay.Find(dir, name); name == "" && !errors.Is(err, replay.ErrNoEvidence) {
		return "", nil
	}
	if len(files) > 1 {
		return "", fmt.Errorf("replay: %s has %d schedules; name one:\n  %s", dir, len(files), strings.Join(files, "\n  "))
	}
	return files[0], nil
}
