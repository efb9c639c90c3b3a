package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/app/lever"
	"github.com/slotdiff/slotdiff/app/pack"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/selection"
	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

func leverCommand() *cobra.Command {
	var decisions, rounds int
	var seed uint64
	var span time.Duration
	out := pack.Dir
	cmd := &cobra.Command{
		Use:   "lever [PATTERN...]",
		Short: "Measure and verify the bundled node's route cache",
		Long: `Compares the bundled node with and without its route cache (LEV-007-01): routing decisions
over random histories, the answers in every matching case, and CPU time. Writes
baseline_profile.json, post_profile.json, lever_selection.md and isomorphism_report.md.

Exits with 1 if any result differs, or if the node's default is wrong: the cache is on but
does not pay off, or off although it would.`,
		Example: "slotdiff lever 'redirect/*'",
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == pack.Dir && !fileutil.InCheckout() {
				return errors.New("lever: no checkout of slotdiff here; run it in the directory that contains go.mod, or name a directory with --out")
			}
			if err := bundled.HandOver(cmd.Context()); err != nil {
				return err
			}
			cases, err := selection.Unmixed(args)
			if err != nil {
				return err
			}
			w := cmd.OutOrStdout()
			r := &lever.Results{On: server.Remember}
			root := ""
			if fileutil.InCheckout() {
				root = "."
			}
			if r.Basis, err = pack.BasisOf(root, cases); err != nil {
				return fmt.Errorf("lever: %w", err)
			}
			fmt.Fprintf(w, "comparing %d random routing decisions ...\n", decisions)
			if r.Decisions, err = lever.Compare(cmd.Context(), seed, decisions); err != nil {
				return exit.Failed(err)
			}
			fmt.Fprintf(w, "all equal, %d of them cache hits\nrunning %d cases with and without the cache ...\n", r.Decisions.Remembered, len(cases))
			if r.Cases, err = lever.CompareCases(cmd.Context(), cases, seed); err != nil {
				return err
			}
			fmt.Fprintf(w, "%d with different answers\nmeasuring CPU time ...\n", len(r.Cases.Different))
			if r.Speeds, err = lever.Measure(cmd.Context(), rounds); err != nil {
				return err
			}
			if r.Nodes, err = lever.ProfileNodes(cmd.Context(), span); err != nil {
				return err
			}
			if err := r.Write(out); err != nil {
				return fmt.Errorf("lever: %w", err)
			}
			return leverVerdict(w, r, out)
		},
	}
	f := cmd.Flags()
	f.IntVar(&decisions, "decisions", 10_000_000, "number of random routing decisions to compare")
	f.IntVar(&rounds, "rounds", 300, "timing rounds for each kind of command")
	f.DurationVar(&span, "profile-time", time.Minute, "how long to profile the two nodes")
	seedFlag(f, &seed)
	f.StringVar(&out, "out", out, "`directory` for the four files")
	return cmd
}

func leverVerdict(w io.Writer, r *lever.Results, out string) error {
	for _, s := range r.Speeds {
		fmt.Fprintf(w, "  %-12s %5.0f ns, %5.0f ns with the cache: ratio %.3f (%.3f to %.3f)\n", s.Workload, s.Off, s.On, s.Ratio, s.Low, s.High)
	}
	fmt.Fprintf(w, "written to %s\n", out)
	switch {
	case !r.Same():
		return exit.Failed(fmt.Errorf("lever: answers differ with the route cache: %v", r.Cases.Different))
	case r.On && !r.Worth():
		return exit.Failed(errors.New("lever: the route cache is on by default, but is not faster"))
	case !r.On && r.Worth():
		return exit.Failed(errors.New("lever: the route cache is off by default, but is faster"))
	}
	return nil
}
