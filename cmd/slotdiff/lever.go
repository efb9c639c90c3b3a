package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/slotdiff/slotdiff/harness/baseline"
	"github.com/slotdiff/slotdiff/harness/pack"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/suite"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/checkout"
	"github.com/slotdiff/slotdiff/internal/lever"
	"github.com/slotdiff/slotdiff/internal/lever/basis"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// packDir is the committed evidence of the contract.
const packDir = pack.Dir

func leverCommand() *cobra.Command {
	var decisions, rounds int
	var seed uint64
	var span time.Duration
	out := packDir
	cmd := &cobra.Command{
		Use:   "lever [PATTERN...]",
		Short: "Measure and verify the contract's optimisation",
		Long: `Compares the bundled node with and without its route cache (LEV-007-01): routing decisions
over random histories, the answers in every matching case, and CPU time. Writes
baseline_profile.json, post_profile.json, lever_selection.md and isomorphism_report.md.

Exits with 1 if any result differs, or if the node's default is wrong: the cache is on but
does not pay off, or off although it would.`,
		Example: "slotdiff lever 'redirect/*'",
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == packDir && !checkout.Here() {
				return errors.New("lever: no checkout of slotdiff here; start it where go.mod is, or choose another folder with --out")
			}
			cases, err := selectCases(args)
			if err != nil {
				return err
			}
			cases = slices.DeleteFunc(cases, func(c *scenario.Case) bool { return c.Mix != nil })
			w := cmd.OutOrStdout()
			r := &lever.Results{On: server.Remember}
			root := ""
			if checkout.Here() {
				root = "."
			}
			if r.Basis, err = basis.Of(root, cases); err != nil {
				return fmt.Errorf("lever: %w", err)
			}
			fmt.Fprintf(w, "%d random decisions ...\n", decisions)
			if r.Decisions, err = lever.Compare(cmd.Context(), seed, decisions); err != nil {
				return &exitError{verdict.ExitDivergence, err}
			}
			fmt.Fprintf(w, "the same, %d of them from memory\n%d cases, twice ...\n", r.Decisions.Remembered, len(cases))
			if r.Cases, err = leverCases(cmd.Context(), cases, seed); err != nil {
				return err
			}
			fmt.Fprintf(w, "%d with different answers\nprocessor time ...\n", len(r.Cases.Different))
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
	f.DurationVar(&span, "profile", time.Minute, "how long to profile the two nodes")
	f.Uint64Var(&seed, "seed", 1, "random seed")
	f.StringVar(&out, "out", out, "`folder` for the four files")
	return cmd
}

func leverVerdict(w io.Writer, r *lever.Results, out string) error {
	for _, s := range r.Speeds {
		fmt.Fprintf(w, "  %-12s %5.0f ns, %5.0f ns with the lever: %.3f of it (%.3f to %.3f)\n", s.Workload, s.Off, s.On, s.Ratio, s.Low, s.High)
	}
	fmt.Fprintf(w, "written to %s\n", out)
	switch {
	case !r.Same():
		return &exitError{verdict.ExitDivergence, fmt.Errorf("lever: answers differ: %v", r.Cases.Different)}
	case r.Worth() != r.On:
		return &exitError{verdict.ExitDivergence, fmt.Errorf("lever: it is worth it: %v, and node/server/remember.go says %v", r.Worth(), r.On)}
	}
	return nil
}

// leverPlays is how often a case is played at most whose answers differ: some depend on time.
const leverPlays = 3

// leverCases plays cases on both variants of the bundled node against the recording.
func leverCases(ctx context.Context, cases []*scenario.Case, seed uint64) (out lever.Cases, err error) {
	accepted, err := new(baselineOptions).load()
	if err != nil {
		return out, err
	}
	seen := map[lever.Variant]map[string][]string{lever.Without: {}, lever.With: {}} // digests by case
	for range leverPlays {
		for v, digests := range seen {
			if err := leverPlay(ctx, cases, v, accepted, seed, digests); err != nil {
				return out, err
			}
		}
		cases = slices.DeleteFunc(slices.Clone(cases), func(c *scenario.Case) bool {
			off := seen[lever.Without][c.Name()]
			return len(off) == 0 || slices.ContainsFunc(seen[lever.With][c.Name()], func(d string) bool { return slices.Contains(off, d) })
		})
		if len(cases) == 0 {
			break
		}
	}
	for _, c := range cases {
		out.Different = append(out.Different, c.Name())
	}
	sum := sha256.New()
	for _, name := range slices.Sorted(maps.Keys(seen[lever.Without])) {
		out.Played++
		fmt.Fprintln(sum, name, seen[lever.Without][name][0])
	}
	out.Digest = hex.EncodeToString(sum.Sum(nil))
	return out, nil
}

func leverPlay(ctx context.Context, cases []*scenario.Case, v lever.Variant, accepted *baseline.Baseline, seed uint64, digests map[string][]string) (err error) {
	if err := os.Setenv(server.RememberEnv, string(v)); err != nil {
		return err
	}
	node, err := bundled.Open(ctx, nil)
	if err = errors.Join(err, os.Unsetenv(server.RememberEnv)); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, node.Close()) }()
	accepted.Hold(node.Identity(), "strict")
	cfg := runner.Config{Target: node, Seed: seed, Mode: "strict", Pace: defaultPace, Causes: accepted.Causes, Omit: accepted.Omit()}
	for _, r := range runner.RunAll(ctx, cases, cfg, suite.DefaultParallel(nil), runner.Events{}) {
		if r == nil {
			return errors.Join(ctx.Err(), errors.New("lever: not every case was played"))
		}
		if r.Verdict != verdict.Skip {
			digests[r.Case] = append(digests[r.Case], r.OutputDigest)
		}
	}
	return nil
}
