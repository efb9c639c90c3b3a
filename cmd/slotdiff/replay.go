package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/transport"
)

func replayCommand() *cobra.Command {
	var opt running.Options
	var bisect bool
	cmd := &cobra.Command{
		Use:   "replay CASE|DIR|INPUT [NAME]",
		Short: "Replay a case, a finding or crashing inputs",
		Long: `Runs a case again: by its name, from a file, or from the directory of a run or a finding.

The arguments are one of:

  CASE          its name, or a .case file
  DIR           the folder of a bug or a finding
  DIR           a run: all its failures
  DIR           a campaign: its findings, the worst first, until one fails
  DIR NAME      a run or campaign, and a case or finding in it
  log.jsonl:N   line N of a run's log
  [DIR] LINE    a line of log.jsonl, or - for standard input
  SCHEDULE      a schedule or a trace, or a DIR [NAME] with one
  INPUT         bus bytes from libFuzzer, AFL++, cargo-fuzz or go test -fuzz
  FOLDER        their crashing inputs, which are then grouped by cause

Directories may have been moved or downloaded. A directory or a line also supplies the
mode, seed, servers and baselines of its run, unless you give those flags. A recorded command,
image or hook is started only if you made that run on this machine. Otherwise replay prints
the flags to pass, and exits with 3.

An INPUT is sent to the target alone, first from an unknown node and then from a member of its
cluster. The target must survive, keep answering and restart.

For a finding of a fuzzer, replay first says whether that same failure still occurs, even if other
answers differ too. With --times it reports how often the case failed. A replay that does not reach
its last step cannot tell, and does not pass. Exit codes are the same as for run, except with --bisect:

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
	runFlags(cmd.Flags(), &opt)
	cmd.Flags().StringVar(&opt.Servers.Target, "target", gate.DefaultTarget, "the server under test")
	cmd.Flags().String("upgrade-from", "", "the old `server`, for a schedule with a rolling upgrade")
	newFlag(cmd.Flags(), &opt.Rules)
	additionsFlag(cmd.Flags(), &opt.Rules)
	baselineFlag(cmd.Flags(), &opt.Rules)
	featureFlags(cmd.Flags(), &opt.Rules)
	clockFlag(cmd.Flags(), &opt.Rules)
	cmd.Flags().IntVar(&opt.Times, "times", 1, "run the case `N` times and report how often it reproduced")
	return cmd
}

// replayer replays one input, and fills in the flags that were recorded with it.
type replayer struct {
	cmd            *cobra.Command
	opt            *running.Options
	control        bool     // the case was recorded in a control run
	adoptedServers []string // the recorded flags that name a server, as "--target"
	seen           replay.Seen
}

func (r *replayer) replay(p replay.Part, bisect bool) (err error) {
	flags, args := r.cmd.Flags(), p.Args
	if flags.Changed("times") {
		r.seen.Times = r.opt.Times
	}
	if p.HasCases() {
		return r.replayCases(p)
	}
	if len(args) == 1 && !replay.HasFlags(args[0]) {
		if args[0], err = replay.FileOf(args[0], r.opt.Output.Dir); err != nil {
			return fmt.Errorf("replay: %w", err)
		}
	}
	if err := replay.DemandTarget(args[0], flags.Changed("target")); err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	switch s, err := findSaved(r.cmd, args...); {
	case err != nil:
		return err
	case flags.Changed("upgrade-from") && (s == nil || s.Fuzzer != "cluster"):
		return errors.New("replay: --upgrade-from is only for a schedule of fuzz cluster; remove it")
	case s != nil:
		return r.replaySaved(s, bisect)
	}
	return r.replayCases(replay.Part{Args: args})
}

func (r *replayer) replayCases(p replay.Part) error {
	flags := r.cmd.Flags()
	source := replay.Source{
		Stdin: io.LimitReader(r.cmd.InOrStdin(), maxInput), Out: r.opt.Output.Dir,
		Adopt: r.adopt, Rules: &r.opt.Rules, Servers: &r.opt.Servers, Note: r.note,
	}
	loaded, err := source.Load(p)
	if err != nil {
		return err
	}
	o := invokedAs(r.cmd, *r.opt)
	if err := o.Check(); err != nil {
		return r.explain(err)
	}
	if err := loaded.PrepareSharedCode(r.cmd.Context(), o.Servers.Target, r.note); err != nil {
		return err
	}
	o.Servers.Control = r.control
	request := running.Replay{
		Loaded: loaded, OracleGiven: flags.Changed("oracle"), SeedGiven: flags.Changed("seed"),
		OracleAdopted: slices.Contains(r.adoptedServers, "--oracle"),
	}
	err = r.explain(request.Run(r.cmd.Context(), o, &r.seen))
	if loaded.Missing == nil || exit.IsOfRerun(err) {
		return err
	}
	return exit.After(exit.Code(err), errors.Join(exit.WithoutCode(err), loaded.Missing))
}

func (r *replayer) note(format string, args ...any) { notifier(r.cmd)(format, args...) }

// notifier returns a function that prints a line on the standard error of cmd.
func notifier(cmd *cobra.Command) func(format string, args ...any) {
	return func(format string, args ...any) {
		fmt.Fprintln(cmd.ErrOrStderr(), safetext.Line(fmt.Sprintf(format, args...)))
	}
}

// replayFlags returns the flags of the command replay, with which a recorded replay command is parsed.
func replayFlags() *pflag.FlagSet {
	cmd, _, _ := root().Find([]string{"replay"}) // the command replay always exists
	return cmd.Flags()
}

// adopt takes over the flags of a recorded replay command, except for those that the user has given.
func (r *replayer) adopt(record replay.Record) error {
	recorded, control, err := record.Flags(replayFlags())
	if err != nil {
		return err
	}
	flags := r.cmd.Flags()
	recorded = notGiven(flags, recorded)
	if err := replay.CheckAdoptable(recorded, record.Seal); err != nil {
		return err
	}
	r.control = control && !flags.Changed("target")
	words := []string{"replay", cmp.Or(record.File, record.Name)}
	for _, f := range recorded {
		switch f.Name {
		case "mode", "seed", "without", "topology-hook":
		case "tls":
			r.cmd.SetContext(transport.With(r.cmd.Context(), transport.Trusted()))
			words = append(words, "--tls")
			continue
		case "new":
			r.opt.Rules.New, words = true, append(words, "--new")
			continue
		case "allow-additions":
			r.opt.Rules.AllowAdditions, words = true, append(words, "--"+f.Name)
			continue
		case "oracle", "target":
			r.adoptedServers = append(r.adoptedServers, "--"+f.Name)
		case "baseline":
			if !r.canAdoptBaseline(f.Value) {
				continue
			}
		default: // a recorded command must not set any other flag, least of all --allow-net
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
	err := gate.CheckBaseline(name)
	if err != nil {
		r.note("the run's baseline is left out, so a difference that it accepts may come first: %v", err)
	}
	return err == nil
}

// explain adds a hint to an error that came before any verdict: the servers were taken from the recorded run, and the user can name others.
func (r *replayer) explain(err error) error {
	if err == nil || exit.HasCode(err) || r.adoptedServers == nil {
		return err
	}
	return fmt.Errorf("%w\nthe servers are those of the recorded run; pass %s to name your own", err, strings.Join(r.adoptedServers, " or "))
}
