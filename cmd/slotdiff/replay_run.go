package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/sides"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/fuzzing"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/clock"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

// run replays the cases. It confirms a finding first, and groups the inputs of a folder by cause.
func (r *replayer) run(ctx context.Context, cases []*scenario.Case) error {
	s := newSession(r.cmd, *r.opt)
	if r.control {
		s.command, s.control, s.target = "control", true, ""
	}
	s.live, s.replayed, s.adoptedOracle = r.live, r.earlier, slices.Contains(r.servers, "--oracle")
	var file string
	if len(cases) > 0 {
		file = filepath.FromSlash(cases[0].Path)
	}
	if replay.IsOfBug(file) {
		if err := r.askFirst(s, cases[0], file); err != nil {
			return err
		}
	} else if finding := replay.FindingOf(file); finding != nil {
		s.before = func(ctx context.Context, suite *gate.Suite) string {
			r.confirmation = new(finding.Confirm(ctx, suite, cases[0], s.seed, s.times))
			return r.confirmation.String()
		}
	}
	s.after = func(results []*verdict.Result) []string {
		r.results = results
		if len(r.inputs) > 1 {
			return replay.ByCause(r.inputs, results)
		}
		return nil
	}
	err := r.explain(s.run(ctx, cases))
	passed := !slices.ContainsFunc(r.results, func(r *verdict.Result) bool { return r.Verdict != verdict.Pass })
	if c := r.confirmation; err == nil && passed && c != nil && c.Shown && !s.control {
		return &exitError{verdict.ExitDivergence, errors.New("the finding is unclear: it reproduced, but the next run passed; repeat it with --times 20")}
	}
	if err == nil && passed {
		return r.despitePass(file)
	}
	return err
}

// askFirst makes a session begin by saying whether the target has the bug of a case. It gets a reference only if the user has named one.
func (r *replayer) askFirst(s *session, c *scenario.Case, file string) error {
	b, err := bugs.ReadFile(file)
	if err != nil {
		return err
	}
	flags := r.cmd.Flags()
	if flags.Changed("seed") {
		b.Seed = s.seed
	}
	s.seed = b.Seed
	if len(c.Header.Mixes) == 0 && !s.gate.New {
		c.Header.TargetOnly = c.Header.TargetOnly || b.Signature != ""
		if !flags.Changed("oracle") {
			s.oracle = gate.Recorded
		}
	}
	s.before = func(ctx context.Context, suite *gate.Suite) string { return r.ask(ctx, fuzzing.CaseTarget(suite), b) }
	return nil
}

// forBisect translates the result of a replay for git bisect run, to which the usual codes 2 and 3 would mean "bad".
func (r *replayer) forBisect(ctx context.Context, err error) error {
	code, c := replay.BisectSkip, r.confirmation
	switch {
	case ctx.Err() != nil:
		code = replay.BisectAbort
	case r.bisected != nil:
		code = *r.bisected
	case r.replayed != nil:
		code = replay.BisectCode(r.replayed)
	case r.results == nil && !r.targetUnusable(err): // it would be the same for every commit
		code = replay.BisectAbort
	case c != nil && (c.Shown || slices.ContainsFunc(r.results, c.ShownBy)):
		code = replay.BisectBad
	case c != nil && c.Reached, c == nil && err == nil:
		code = verdict.ExitOK
	case c == nil && slices.ContainsFunc(r.results, func(r *verdict.Result) bool { return r.Verdict == verdict.Fail }):
		code = replay.BisectBad
	}
	if e, ok := errors.AsType[*exitError](err); ok {
		err = e.err
	}
	return &exitError{code, err}
}

// targetUnusable reports whether an error says that a target, which was named correctly, does not start or fails a probe.
func (r *replayer) targetUnusable(err error) bool {
	if e, ok := errors.AsType[*sides.FlagError](err); ok {
		spec, err := oracle.ParseSpec(r.opt.target)
		return e.Flag == "--target" && err == nil && spec.Kind != oracle.SpecRecorded
	}
	_, failsProbe := errors.AsType[gate.ProbeError](err)
	return failsProbe || errors.Is(err, clock.ErrOnlyTargetIsReal)
}

// abortBisect makes git bisect stop at an error that came before a replay with --bisect could start, such as a wrong argument.
func abortBisect(args []string, err error) error {
	bisects := slices.ContainsFunc(args, func(arg string) bool { return arg == "--bisect" || arg == "--bisect=true" })
	if _, judged := errors.AsType[*exitError](err); bisects && err != nil && !judged {
		return &exitError{replay.BisectAbort, err}
	}
	return err
}

// ofFolder writes the cases of the crashing inputs in a folder, and returns them. Of inputs with the same bytes, the first counts.
func (r *replayer) ofFolder(files []string) (cases []*scenario.Case, err error) {
	seen := map[string]bool{}
	for _, file := range files {
		input, err := replay.ReadInput(file)
		if err != nil {
			r.note("left out: %v", err)
			continue
		}
		if seen[string(input)] {
			continue
		}
		seen[string(input)] = true
		c, err := r.saveInput(file, input)
		if err != nil {
			return nil, err
		}
		cases = append(cases, c)
	}
	if cases == nil {
		return nil, errors.New("replay: no input of the folder can be sent")
	}
	r.note("%d files, %d different inputs; saved as cases in %s", len(files), len(cases), filepath.Dir(cases[0].Path))
	return cases, nil
}

// ofInput writes the case that sends a raw input, and returns it.
func (r *replayer) ofInput(file string) (*scenario.Case, error) {
	input, err := replay.ReadInput(file)
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	c, err := r.saveInput(file, input)
	if err == nil {
		r.note("%s: %s; saved as %s", file, replay.Describe(input), c.Path)
	}
	return c, err
}

func (r *replayer) saveInput(file string, input []byte) (*scenario.Case, error) {
	name := filepath.Base(file)
	base := replay.SafeName(name[:min(100, len(name))])
	if _, taken := r.inputs[base+scenario.Ext]; taken { // each instance of AFL++ counts from zero
		base += "-" + strconv.Itoa(len(r.inputs))
	}
	r.inputs[base+scenario.Ext] = replay.Input{File: file, Size: len(input)}
	saved := filepath.Join(r.opt.out, "inputs", base+scenario.Ext)
	if err := errors.Join(os.MkdirAll(filepath.Dir(saved), 0o755), os.WriteFile(saved, replay.InputCase(name, input), 0o644)); err != nil {
		return nil, fmt.Errorf("--out: %w", err)
	}
	return oneCase("replay", saved)
}
