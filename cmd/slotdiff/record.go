package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/aymanbagabas/go-udiff"
	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/recording"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/oracle"
)

func recordCommand() *cobra.Command {
	var opt struct {
		oracle   string
		seed     uint64
		parallel int
		dry      bool
		witness  string
		times    int
		mask     bool
	}
	cmd := &cobra.Command{
		Use:   "record PATTERN...",
		Short: "Rewrite expected blocks from real Redis",
		Long: `Runs the cases on Redis alone, rewrites their expected blocks in place with its answers,
and prints the diff for review. Steps and the conditions of waits are never changed.
Built-in cases can only be recorded in a checkout.

A case whose answers change is run several times. If Redis's answers vary, the file is
left as it is, and record names each such step with the mask or wait that would help.

With --witness the cases are left unchanged. The answers in which another server differs
are saved in a separate folder, for run --oracle recorded:DIR. Each case runs on two
instances, and only answers that they agree on are recorded. Nothing is ever recorded from
the bundled node.

` + patternHelp,
		Example:           "slotdiff record redirect/moved_after_claim\nslotdiff record '*/*' --oracle debian:valkey@9 --witness answers/valkey",
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: completeCases,
		RunE: func(cmd *cobra.Command, args []string) error {
			if opt.times < 1 {
				return fmt.Errorf("--times %d: want 1 or more", opt.times)
			}
			list, err := selectCases(args)
			if err != nil {
				return err
			}
			cmd.SetContext(isolate(cmd.Context(), list, cmd.ErrOrStderr(), opt.oracle))
			d, err := openRedis(cmd.Context(), opt.oracle, lineWriter(cmd.ErrOrStderr()))
			if err != nil {
				return err
			}
			defer d.Close()
			if err := checkWitness(opt.witness, d.Identity()); err != nil {
				return err
			}
			if opt.witness != "" {
				w := witnessRecorder{server: d, seed: opt.seed, dir: opt.witness, dry: opt.dry, out: safetext.Writer{W: cmd.OutOrStdout()}}
				return w.all(cmd.Context(), list, opt.parallel)
			}
			r := recorder{
				Options: recording.Options{Redis: d, Seed: opt.seed, Times: opt.times, Mask: opt.mask},
				out:     safetext.Writer{W: cmd.OutOrStdout()}, warn: lineWriter(cmd.ErrOrStderr()), dry: opt.dry,
			}
			return r.all(cmd.Context(), list, opt.parallel)
		},
	}
	cmd.Flags().StringVar(&opt.oracle, "oracle", "auto", "the server to record from")
	cmd.Flags().Uint64Var(&opt.seed, "seed", 1, "seed for puppet ids")
	cmd.Flags().IntVar(&opt.parallel, "parallel", 0, "cases to record in parallel; 0 picks a number for the machine and the servers")
	cmd.Flags().IntVar(&opt.times, "times", 5, "runs that must give the same answers")
	cmd.Flags().BoolVar(&opt.mask, "mask", false, "write <number> or <any> in place of what varies")
	cmd.Flags().BoolVar(&opt.dry, "dry-run", false, "print the diff without changing any file")
	cmd.Flags().StringVar(&opt.witness, "witness", "", "save another server's answers in this `folder` and leave the cases unchanged")
	return cmd
}

// recorder rewrites case files from one driver.
type recorder struct {
	recording.Options
	warn func(string)
	dry  bool

	mu                 sync.Mutex // guards what follows
	out                io.Writer
	changed, unchanged int
	errs               []error
}

func (r *recorder) all(ctx context.Context, list []*scenario.Case, parallel int) error {
	var wg sync.WaitGroup
	if parallel < 1 {
		parallel = suite.DefaultParallel(r.Redis)
	}
	slots := make(chan struct{}, parallel)
	for _, c := range scenario.Files(list) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			if err := r.one(ctx, c); err != nil {
				r.mu.Lock()
				r.errs = append(r.errs, err)
				r.mu.Unlock()
			}
		})
	}
	wg.Wait()
	fmt.Fprintf(r.out, "recorded from %s: %d changed, %d unchanged, %d not recorded\n", r.Redis.Identity(), r.changed, r.unchanged, len(r.errs))
	if err := errors.Join(r.errs...); err != nil {
		return &exitError{verdict.ExitUnknown, err}
	}
	return nil
}

// one records a case and writes the file if it changed. The new file replaces the
// old one whole.
func (r *recorder) one(ctx context.Context, c *scenario.Case) error {
	file := filepath.Join(caseRoot, filepath.FromSlash(c.Path))
	if _, err := os.Stat(file); c.Loose || err != nil {
		file = filepath.FromSlash(c.Path) // a file named on the command line
	}
	before, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("record: %w", err)
	}
	for _, e := range scenario.AmbiguousComments(file, before) {
		r.warn("warning: " + e.Error())
	}
	after, err := recording.Record(ctx, filepath.ToSlash(file), before, r.Options)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if bytes.Equal(before, after) {
		r.unchanged++
		return nil
	}
	r.changed++
	fmt.Fprint(r.out, udiff.Unified(file, file, string(before), string(after)))
	if r.dry {
		return nil
	}
	tmp := file + ".new"
	if err := os.WriteFile(tmp, after, 0o644); err != nil {
		return fmt.Errorf("record: %w", err)
	}
	if err := os.Rename(tmp, file); err != nil {
		return fmt.Errorf("record: %w", err)
	}
	return nil
}

// lineWriter prints progress lines.
func lineWriter(w io.Writer) func(string) {
	var mu sync.Mutex
	return func(line string) {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(w, safetext.Lines(line))
	}
}

// openRedis opens a live server for recording.
func openRedis(ctx context.Context, spec string, progress func(string)) (oracle.Driver, error) {
	c, err := sides.OpenSpec(ctx, "--oracle", spec, progress)
	if err != nil {
		return nil, err
	}
	if c.Recorded() {
		return nil, errors.New("record: needs real Redis. " + strings.Join(c.Why, "\n"))
	}
	return c.Driver, nil
}
