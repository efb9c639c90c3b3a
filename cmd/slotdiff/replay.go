package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/fuzz/bugs"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/app/replay"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
	"github.com/slotdiff/slotdiff/internal/base/transport"
	"github.com/slotdiff/slotdiff/internal/harness/catalog"
	"github.com/slotdiff/slotdiff/internal/harness/gate"
	"github.com/slotdiff/slotdiff/oracle"
)

func replayCommand() *cobra.Command {
	var opt suiteOptions
	var bisect bool
	cmd := &cobra.Command{
		Use:   "replay CASE|DIR|INPUT [NAME]",
		Short: "Replay a case, a finding or crashing inputs",
		Long: `Runs one case again: by its name, from a file, or from the directory of a run or a finding.

The arguments are one of:

  CASE          its name, or a .case file
  DIR           the folder of a bug or a finding, or a run with one failure
  DIR           a campaign: its findings, the worst first, until one fails
  DIR NAME      a run or campaign, and a case or finding in it
  log.jsonl:N   line N of a run's log
  [DIR] LINE    a line of log.jsonl, or - for standard input
  SCHEDULE      a schedule or a trace, or a DIR [NAME] with one
  INPUT         bus bytes from libFuzzer, AFL++, cargo-fuzz or go test -fuzz
  FOLDER        their crashing inputs, which are then grouped by cause

Directories may have been moved or downloaded. A directory or a line also supplies the
mode, seed, servers and baselines of its run, unless you give those flags. This starts the
commands that the run recorded. For evidence that you do not trust, name its repro.case,
which supplies no flags.

An INPUT is sent to the target alone, first from an unknown node and then from a member of its
cluster. The target must survive, keep answering and restart.

For a finding of a fuzzer, replay first says whether that same failure still occurs, even if other
answers differ too. With --times it reports how often the case failed. Exit codes are the same as
for run, except with --bisect:

  git bisect run sh -c 'make || exit 125
    slotdiff replay --bisect CASE --target cmd:./my-server'`,
		Example: `slotdiff replay redirect/moved_after_claim --times 5
  slotdiff replay ~/Downloads/slotdiff-run redirect/moved_after_claim
  slotdiff replay crash-5f1c --target "cmd:./my-server"`,
		Args: cobra.RangeArgs(1, 2),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			names, _ := completeCases(cmd, args, prefix)
			return names, cobra.ShellCompDirectiveDefault
		},
		RunE: func(cmd *cobra.Command, args []string) error { return replayEach(cmd, &opt, args, bisect) },
	}
	cmd.Flags().BoolVar(&bisect, "bisect", false, "exit as git bisect run expects: 0 good, 1 bad, 125 could not test")
	opt.flags(cmd.Flags())
	cmd.Flags().StringVar(&opt.target, "target", defaultTarget, "the server under test")
	cmd.Flags().String("upgrade-from", "", "the old `server`, for a schedule with a rolling upgrade")
	opt.gate.newFlag(cmd.Flags())
	opt.gate.additionsFlag(cmd.Flags())
	opt.gate.baselineFlag(cmd.Flags())
	opt.gate.featureFlags(cmd.Flags())
	cmd.Flags().IntVar(&opt.times, "times", 1, "run the case `N` times and report how often it reproduced")
	return cmd
}

// replayer turns the arguments of replay into a case, and fills in the flags that were recorded with it.
type replayer struct {
	cmd     *cobra.Command
	opt     *suiteOptions
	control bool                    // the case was recorded in a control run
	servers []string                // the recorded flags that name a server, as "--target"
	inputs  map[string]replay.Input // by the file name of the case that sends each
	live    liveSelection
	earlier *evidence.CaseEntry // the result in the run that is replayed, or nil

	confirmation *replay.Confirmation // nil unless the case is a finding
	results      []*verdict.Result
	// replayed is the same as confirmation for a trace, a schedule, or the case of a bug.
	replayed *bugs.Result
	// bisected is the exit code for a finding that takes two builds, or nil.
	bisected *int
}

func (r *replayer) replay(args []string, bisect bool) (err error) {
	if len(args) == 1 && !replay.HasFlags(args[0]) {
		if args[0], err = replay.FileOf(args[0], r.opt.out); err != nil {
			return fmt.Errorf("replay: %w", err)
		}
	}
	if err := r.demandTarget(args[0]); err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	if s, err := replay.FindSaved(args, r.cmd.Flags().Changed("target"), replayFlags); err != nil {
		return err
	} else if r.cmd.Flags().Changed("upgrade-from") && (s == nil || s.Fuzzer != "cluster") {
		return errors.New("replay: --upgrade-from is only for a schedule of fuzz cluster; remove it")
	} else if s != nil {
		return r.replaySaved(s, bisect)
	}
	cases, err := r.findAll(args)
	if errors.Is(err, replay.ErrNoEvidence) && len(args) == 1 {
		if files := replay.InputFiles(args[0]); files != nil {
			cases, err = r.ofFolder(files)
		}
	}
	if err != nil {
		return err
	}
	if err := r.opt.check(); err != nil {
		return r.explain(err)
	}
	if r.opt.gate.New { // two builds need the retries to tell a change from what varies
		r.opt.gate.Retries = gate.DefaultRetries
	}
	return r.run(r.cmd.Context(), cases)
}

func (r *replayer) note(format string, args ...any) {
	fmt.Fprintln(r.cmd.ErrOrStderr(), safetext.Line(fmt.Sprintf(format, args...)))
}

// findAll is find, except that it leaves a sheet for two builds to the session, which makes it.
func (r *replayer) findAll(args []string) ([]*scenario.Case, error) {
	if len(args) == 1 && isLive(args[0]) && !scenario.IsFile(args[0]) {
		r.live = liveSelection{wanted: r.opt.gate.New, patterns: args}
		cases, _, err := r.live.storedCases(scenario.MixesListed)
		return cases, err
	}
	c, err := r.find(args)
	return []*scenario.Case{c}, err
}

func (r *replayer) find(args []string) (*scenario.Case, error) {
	first, last := args[0], args[len(args)-1]
	var record replay.Record
	var err error
	switch {
	case last == "-" || replay.IsLine(last):
		line, dir := []byte(last), "."
		if len(args) == 2 {
			dir = first
		}
		if last == "-" {
			if line, err = io.ReadAll(io.LimitReader(r.cmd.InOrStdin(), maxInput)); err != nil {
				return nil, err
			}
		}
		record, err = replay.FindLine(line, dir)
	case replay.IsEvidence(first):
		record, err = replay.Find(first, strings.Join(args[1:], ""))
		if errors.Is(err, replay.ErrNoEvidence) && len(args) == 1 {
			if c, err := oneCase("replay", first); err == nil { // a directory happens to have the name of a case
				return c, nil
			}
		}
	case len(args) == 2:
		return nil, fmt.Errorf("replay: %s is not a directory or a log.jsonl, so it cannot be followed by a name", first)
	default:
		return r.findPlain(first)
	}
	if err == nil {
		err = r.adopt(record)
	}
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	r.earlier = record.Result(r.opt.gate.Mode)
	return r.caseOf(record)
}

// oneCase returns the only case that a pattern matches. command is for the error.
func oneCase(command, pattern string) (*scenario.Case, error) {
	cases, err := selectCases([]string{pattern})
	if err != nil {
		return nil, err
	}
	if len(cases) != 1 {
		return nil, fmt.Errorf("%s: %s matches %d cases, want one", command, pattern, len(cases))
	}
	return cases[0], nil
}

// findPlain returns the case for a name, a .case file or a raw input.
func (r *replayer) findPlain(arg string) (*scenario.Case, error) {
	file, _ := scenario.SplitMix(arg)
	if _, err := os.Stat(arg); err == nil && !scenario.IsFile(file) {
		return r.ofInput(arg)
	}
	c, err := oneCase("replay", arg)
	if _, statErr := os.Stat(file); err == nil || !errors.Is(statErr, fs.ErrNotExist) {
		return c, err
	}
	moved, notFound := replay.Moved(arg, strings.Replace(r.opt.gate.Mode, "both", runner.Strict, 1), ".")
	switch {
	case notFound == nil:
		r.note("%s is not here; replaying %s", arg, moved)
		return r.caseOf(replay.Record{Name: arg, File: moved, Finding: filepath.Base(arg) == filepath.Base(moved)})
	case scenario.IsFile(file):
		return nil, fmt.Errorf("replay: %w", notFound)
	case filepath.IsAbs(arg) || strings.HasPrefix(arg, "."):
		return nil, fmt.Errorf("replay: %s does not exist", arg)
	}
	return nil, err
}

// caseOf loads the case of a record. The saved copy counts, because this version may have another case of that name, or none.
func (r *replayer) caseOf(record replay.Record) (*scenario.Case, error) {
	_, missing := os.Stat(record.File)
	if record.Finding {
		if missing != nil {
			return nil, fmt.Errorf("replay: the case of the finding %s is missing: want %s", record.Name, record.File)
		}
		return oneCase("replay", record.File)
	}
	named, err := oneCase("replay", record.Name)
	switch {
	case missing != nil && err != nil && record.File == "":
		return nil, fmt.Errorf("replay: the run saved no copy of %s, because it did not fail, and that case is not here", record.Name)
	case missing != nil && err != nil:
		return nil, fmt.Errorf("replay: %s is not here, and the run's copy of it is missing: want %s", record.Name, record.File)
	case missing != nil:
		return named, nil //nolint:nilerr // without a saved copy, the case of that name is used
	}
	saved := catalog.LoadFile(record.File)
	if err == nil && saved.Err == nil && slices.Equal(scenario.Format(saved), scenario.Format(named)) {
		return named, nil
	}
	pattern := record.File
	if _, mix := scenario.SplitMix(record.Name); mix != "" && len(saved.Header.Mixes) > 0 {
		pattern += "@" + mix
	}
	if saved, err = oneCase("replay", pattern); err != nil {
		return nil, err
	}
	if len(r.opt.gate.Baselines) > 0 || strings.HasPrefix(r.opt.oracle, string(oracle.SpecRecorded)+":") {
		// Baselines and recorded answers know the case by its old name.
		name, _ := scenario.SplitMix(record.Name)
		if saved.Path, saved.Loose = name, scenario.IsFile(name); !saved.Loose {
			saved.Path += scenario.Ext
		}
	}
	return saved, nil
}

// replayFlags returns the definitions by which a recorded command is read.
func replayFlags() *pflag.FlagSet {
	cmd, _, _ := root().Find([]string{"replay"}) // it exists
	return cmd.Flags()
}

// adopt sets the flags of a record that the user has not given.
func (r *replayer) adopt(record replay.Record) error {
	recorded, control, err := record.Flags(replayFlags())
	if err != nil {
		return err
	}
	flags := r.cmd.Flags()
	r.control = control && !flags.Changed("target")
	words := []string{"replay", cmp.Or(record.File, record.Name)}
	for _, f := range slices.DeleteFunc(recorded, func(f replay.Flag) bool { return flags.Changed(f.Name) }) {
		switch f.Name {
		case "mode", "seed", "without", "topology-hook":
		case "tls":
			r.cmd.SetContext(transport.With(r.cmd.Context(), transport.Trusted()))
			words = append(words, "--tls")
			continue
		case "new":
			r.opt.gate.New, words = true, append(words, "--new")
			continue
		case "allow-additions":
			r.opt.gate.AllowAdditions, words = true, append(words, "--"+f.Name)
			continue
		case "oracle", "target":
			if spec, err := oracle.ParseSpec(f.Value); err == nil && spec.Kind == oracle.SpecAddr {
				return fmt.Errorf("the run used --%s %s; pass that flag yourself, because slotdiff deletes the server's data", f.Name, f.Value)
			}
			r.servers = append(r.servers, "--"+f.Name)
		case "baseline":
			if !r.canAdoptBaseline(f.Value) {
				continue
			}
		default: // --allow-net too is only for the user to give
			r.note("left out: the run's --%s %s", f.Name, f.Value)
			continue
		}
		if err := flags.Set(f.Name, f.Value); err != nil {
			return fmt.Errorf("replay_cmd: %w", err)
		}
		words = append(words, "--"+f.Name, f.Value)
	}
	if record.Command == "" {
		r.note("no log.jsonl or finding.json is with %s, so the run's seed and servers are unknown", record.File)
	} else {
		r.note("as recorded: %s", strings.TrimPrefix(evidence.CommandLine(words...), evidence.Program()+" replay "))
	}
	return nil
}

// canAdoptBaseline reports whether a recorded baseline can be read here, and notifies the user if it cannot.
func (r *replayer) canAdoptBaseline(name string) bool {
	err := checkBaseline(name)
	if err != nil {
		r.note("the run's baseline is left out, so a difference that it accepts may come first: %v", err)
	}
	return err == nil
}

// explain adds to an error that came before any verdict that the servers were not the user's choice.
func (r *replayer) explain(err error) error {
	if _, judged := errors.AsType[*exitError](err); err == nil || judged || r.servers == nil {
		return err
	}
	return fmt.Errorf("%w\nthe servers are those of the recorded run; pass %s to name your own", err, strings.Join(r.servers, " or "))
}
