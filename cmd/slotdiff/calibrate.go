package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/fuzz/campaign"
	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/calibrate"
	"github.com/slotdiff/slotdiff/harness/calibrate/planted"
	"github.com/slotdiff/slotdiff/harness/liar"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/checkout"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

func calibrateCommand() *cobra.Command {
	var list, all, asJSON, mutate, lie, hardened, withBaseline bool
	var only []string
	var shard, record, target string
	var limit int
	c := new(calibration)
	cmd := &cobra.Command{
		Use:   "calibrate [PATTERN...]",
		Short: "Measure how many planted mistakes the cases catch",
		Long: `Plants one mistake at a time in the bundled node and runs the cases against their recordings until one fails. Reports
which mistakes were caught, which were missed, and whether the reason code names the right contract row. Exits with 1 if
any were missed. Run it from the root of a checkout, with Go installed; Redis is not needed.

A pattern is a mistake's name, a glob, a contract row (B03), a scenario (E016) or an origin (real-bug, model-written).
With --mutate, it is a file, a directory or a function. Without a pattern, everything is tried.`,
		Example: "slotdiff calibrate B10 'reports-*'",
		RunE: func(cmd *cobra.Command, args []string) error {
			var faults []calibrate.Fault
			var part campaign.Shard
			var err error
			if shard != "" {
				if part, err = campaign.ParseShard(shard); err != nil {
					return fmt.Errorf("calibrate: --shard: %w", err)
				}
			}
			if !mutate {
				registry := calibrate.Faults()
				if lie {
					registry = lieFaults()
				}
				if faults, err = calibrate.Select(registry, args); err != nil {
					return fmt.Errorf("calibrate: %w", err)
				}
				faults = ofShard(faults, part)
				if list {
					return listFaults(cmd.OutOrStdout(), faults)
				}
			}
			if !lie && !checkout.Here() {
				return errors.New("calibrate: no checkout of slotdiff here; run it in the directory that holds go.mod, because it builds the node from source")
			}
			if c.cases, err = selectCases(only); err != nil {
				return err
			}
			c.cases = slices.DeleteFunc(c.cases, func(s *scenario.Case) bool { return s.Mix != nil })
			c.whole, c.chosen = all, len(only) > 0
			c.out = safetext.Writer{W: cmd.OutOrStdout()}
			if asJSON {
				c.out = io.Discard
			}
			if mutate {
				m := &mutation{calibration: c, shard: part, record: record, limit: limit, noticed: map[string]map[string]bool{}}
				return m.report(cmd, args, asJSON, list)
			}
			if hardened {
				return reportDecisions(cmd, c, asJSON)
			}
			if withBaseline {
				h, err := c.runBaseline(cmd.Context(), faults)
				if h == nil {
					return err
				}
				return errors.Join(h.report(cmd.OutOrStdout(), asJSON), err)
			}
			var sum *calibrate.Summary
			if lie {
				sum, err = c.runLies(cmd.Context(), target, faults)
			} else {
				sum, err = c.run(cmd.Context(), faults)
			}
			if sum == nil {
				return err
			}
			if asJSON {
				enc := json.NewEncoder(cmd.OutOrStdout())
				enc.SetIndent("", "  ")
				err = errors.Join(err, enc.Encode(sum))
			} else {
				err = errors.Join(err, sum.WriteText(cmd.OutOrStdout()))
			}
			if err == nil && !lie && !asJSON && len(args) == 0 && !c.chosen { // all that there is to calibrate
				fmt.Fprintln(c.out)
				err = reportDecisions(cmd, c, false)
			}
			if err == nil && len(faults) == 0 {
				return errors.New("calibrate: the shard has no mistakes, so nothing was measured")
			}
			if err == nil && sum.Total.Missed() > 0 {
				return &exitError{code: verdict.ExitDivergence}
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&list, "list", false, "list the mistakes without running anything")
	cmd.Flags().BoolVar(&all, "all", false, "run every case that a mistake can affect instead of stopping at the first failure")
	cmd.Flags().StringArrayVar(&only, "cases", nil, "run only the cases that match `pattern`; can be repeated")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	cmd.Flags().BoolVar(&hardened, "hardened", false, "report how hardened mode handles safe and unsafe input")
	cmd.Flags().BoolVar(&withBaseline, "baseline", false, "measure how many mistakes a generated baseline hides; exit with 1 above 1%")
	cmd.Flags().BoolVar(&lie, "relay", false, "alter the server's replies and packets in transit instead of its source")
	cmd.Flags().StringVar(&target, "target", defaultTarget, "with --relay: the server behind the relay")
	cmd.Flags().BoolVar(&mutate, "mutate", false, "try mechanical changes to the source instead of the registry of mistakes")
	cmd.Flags().StringVar(&shard, "shard", "", "try only shard `i/n`: every nth mistake, starting at number i")
	cmd.Flags().StringVar(&record, "record", "artifacts/mutants.jsonl", "with --mutate: save results in `file` and resume from it")
	cmd.Flags().IntVar(&limit, "limit", -1, "with --mutate: run at most `n` cases per mutant; 0 only replays tapes, -1 is no limit")
	cmd.Flags().IntVar(&c.parallel, "parallel", 0, "number of cases to run at once; 0 picks a number for this machine")
	for _, other := range []string{"all", "hardened", "relay", "mutate"} {
		cmd.MarkFlagsMutuallyExclusive("baseline", other)
	}
	return cmd
}

// ofShard returns the part of a list that a shard has; the zero shard has all of it.
func ofShard[T any](list []T, s campaign.Shard) (out []T) {
	for i, x := range list {
		if uint64(i)%max(1, s.Count) == s.Index {
			out = append(out, x)
		}
	}
	return out
}

func listFaults(w io.Writer, faults []calibrate.Fault) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for i := range faults {
		f := &faults[i]
		doc := f.Doc
		if f.Origin == calibrate.RealBug {
			doc += " (" + f.Reference + ")"
		}
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\t%s\n", f.Row(), f.State, f.Layer(), f.Name, doc)
	}
	return tw.Flush()
}

// calibration plays cases on nodes with a fault.
type calibration struct {
	cases    []*scenario.Case
	unsafe   []*scenario.Case // Redis does not survive them; played first for a fault of hardened mode
	whole    bool             // play all of them, to the end
	chosen   bool             // by the user: any of them may notice
	parallel int
	out      io.Writer

	kept       string             // folder in which the program stays, so that it need not be linked again; "": it goes with the run
	exe        string             // the node with all the faults
	sound      oracle.Driver      // the node as it is
	background *liar.Lie          // how it differs even without a fault; nil: it does not
	accepted   *baseline.Baseline // what is known of it
	passes     sync.Map           // whether it passes a case, by mode and name

	reached map[string]*reached // by case; nil: not traced
	inCore  []bool              // see calibrate.Trace
	player  *player
}

// open builds the node with all faults of an overlay, and starts one without any.
func (c *calibration) open(ctx context.Context, overlay *calibrate.Overlay) (end func() error, err error) {
	if c.parallel == 0 {
		c.parallel = suite.DefaultParallel(nil)
	}
	if c.accepted, err = new(baselineOptions).load(); err != nil {
		return nil, err
	}
	dir, _, err := rundir.OpenOnDisk()
	if err != nil {
		return nil, err
	}
	if c.exe, err = overlay.Build(ctx, cmp.Or(c.kept, dir.Path())); err == nil {
		c.sound, err = bundled.OpenProgram(ctx, c.exe, nil, nil)
	}
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	c.accepted.Hold(c.sound.Identity(), runner.Strict)
	c.player = &player{exe: c.exe}
	return func() error {
		c.player.close()
		return errors.Join(c.sound.Close(), dir.Close())
	}, nil
}

func (c *calibration) run(ctx context.Context, faults []calibrate.Fault) (_ *calibrate.Summary, err error) {
	all := calibrate.Faults() // whichever are asked for: then the go command has built them before
	overlay, inCore, err := calibrate.Trace(".", all)
	if err == nil && c.whole {
		err = c.keepIn("artifacts/faults")
	}
	if err != nil {
		return nil, err
	}
	c.inCore = inCore
	if c.unsafe, err = unsafeCases(); err != nil {
		return nil, err
	}
	end, err := c.open(ctx, overlay)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, end()) }()
	if c.whole {
		if err := c.reach(ctx, len(all)+1); err != nil {
			return nil, err
		}
	}
	return c.each(ctx, faults, func(f *calibrate.Fault) (calibrate.Outcome, error) {
		number := 1 + slices.IndexFunc(all, func(g calibrate.Fault) bool { return g.Name == f.Name })
		return c.try(ctx, f, number)
	})
}

// faultsAtOnce is how many faults are tried at once: most of the time of a case is spent waiting.
var faultsAtOnce = 2 * runtime.NumCPU()

// each tries every fault, those of one mode together, and says what became of them.
func (c *calibration) each(ctx context.Context, faults []calibrate.Fault, try func(*calibrate.Fault) (calibrate.Outcome, error)) (*calibrate.Summary, error) {
	c.parallel = max(1, c.parallel/faultsAtOnce)
	var mu sync.Mutex // of what follows, and of what is printed
	done := make([]*calibrate.Outcome, len(faults))
	var broken []error
	for _, mode := range []string{runner.Strict, runner.Hardened} {
		c.accepted.Turn(mode)
		var tries sync.WaitGroup
		room := make(chan struct{}, faultsAtOnce)
		for i := range faults {
			if faults[i].Hardened() != (mode == runner.Hardened) {
				continue
			}
			room <- struct{}{}
			tries.Go(func() {
				defer func() { <-room }()
				if ctx.Err() != nil {
					return
				}
				o, err := try(&faults[i])
				mu.Lock()
				defer mu.Unlock()
				switch {
				case ctx.Err() != nil: // cut short
				case err != nil: // of this mistake: the others still count
					broken = append(broken, err)
				default:
					done[i] = &o
					c.say(&o)
				}
			})
		}
		tries.Wait()
	}
	var outcomes []calibrate.Outcome
	for _, o := range done {
		if o != nil {
			outcomes = append(outcomes, *o)
		}
	}
	if ctx.Err() != nil {
		broken = append(broken, fmt.Errorf("interrupted: %d of %d mistakes were tried", len(outcomes), len(faults)))
	}
	fmt.Fprintln(c.out)
	return calibrate.Summarize(outcomes), errors.Join(broken...)
}

// say prints what became of a fault.
func (c *calibration) say(o *calibrate.Outcome) {
	if o.Detected() {
		fmt.Fprintf(c.out, "detected  %s %s: %s\n          %s\n", o.Row, o.Fault, o.Case, o.Title)
	} else {
		fmt.Fprintf(c.out, "MISSED    %s %s: %d cases\n          %s\n", o.Row, o.Fault, o.Played, o.Doc)
	}
}

// try gives the node one fault, by its number, and asks the cases.
func (c *calibration) try(ctx context.Context, f *calibrate.Fault, number int) (o calibrate.Outcome, err error) {
	o = calibrate.NewOutcome(f)
	faulty, err := bundled.OpenProgram(ctx, c.exe, planted.Choose(number), nil)
	if err != nil {
		return o, err
	}
	defer func() { err = errors.Join(err, faulty.Close()) }()
	if c.whole && !f.Hardened() { // the cases were traced in strict mode
		cases, err := c.affected(ctx, number)
		if err == nil {
			err = c.ask(ctx, &o, subject{Driver: faulty}, cases)
		}
		if err != nil || o.Detected() {
			return o, err
		}
		// Tracing misses code that runs once per process, so a miss is tried on all cases.
	}
	return o, c.askAll(ctx, &o, f, subject{Driver: faulty})
}
