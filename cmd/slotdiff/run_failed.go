package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/running"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/app/setup/reporting"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/gate"
)

// repeatedFlags are the flags that --failed takes over from the earlier run: those that say what is tested and how it is judged. The other flags
// select cases or write files. --allow-net is left out because only the user may grant it.
var repeatedFlags = []string{
	"target", "oracle", "new", "base", "allow-additions", "baseline", "mode", "seed", "tls", "topology-hook", "without", "slowdown",
	"mixes", "pace", "lag", "parallel", "retries", "fail-flaky",
}

// adoptFailed finds the earlier run for --failed, and sets those of its flags that the user has not given.
func adoptFailed(cmd *cobra.Command, args []string, opt *running.Options) (_ *running.Failed, err error) {
	flags, f := cmd.Flags(), new(running.Failed)
	if f.Named = len(args) > 0 && isRunDir(args[0]); f.Named {
		f.Dir = args[0]
	} else if f.Dir, err = lastRun(opt, flags.Changed("target")); err != nil {
		return nil, err
	}
	recorded, sealed, err := flagsOfRun(f.Dir)
	if err != nil {
		return nil, err
	}
	recorded = slices.DeleteFunc(notGiven(flags, recorded), func(r replay.Flag) bool { return !slices.Contains(repeatedFlags, r.Name) })
	if err := replay.CheckAdoptable(recorded, sealed); err != nil {
		return nil, fmt.Errorf("%s: %w", f.Dir, err)
	}
	writesNamedBaseline := f.Named && (opt.Rules.Update || opt.Rules.Prune) // a download must not choose which of the user's files is written
	for _, r := range recorded {
		if r.Name == "baseline" && writesNamedBaseline {
			return nil, fmt.Errorf("the run used --baseline %q; to change that file, pass the flag yourself", r.Value)
		}
		if err := flags.Set(r.Name, r.Value); err != nil {
			return nil, fmt.Errorf("%s: %w", f.Dir, err)
		}
		f.Adopted = append(f.Adopted, "--"+r.Name+"="+r.Value)
	}
	if f.Named && !flags.Changed("out") {
		opt.Output.Dir = filepath.Join(f.Dir, "..")
	}
	if !flags.Changed("retries") && !opt.Rules.New && !opt.Rules.FailFlaky {
		opt.Rules.Retries = 0 // this run is the retry
	}
	reporting.Lines(cmd.ErrOrStderr())("as in " + f.Dir + ": " + cmp.Or(shellquote.Join(f.Adopted...), "no further flags"))
	return f, nil
}

func isRunDir(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "env.json"))
	return err == nil
}

// lastRun returns the newest run directory that slotdiff run has written. With sameTarget, that run must have tested opt.Servers.Target.
func lastRun(opt *running.Options, sameTarget bool) (string, error) {
	entries, err := os.ReadDir(opt.Output.Dir) // their names begin with the time
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	for _, e := range slices.Backward(entries) {
		dir := filepath.Join(opt.Output.Dir, e.Name())
		flags, _, err := flagsOfRun(dir)
		target := gate.DefaultTarget
		for _, f := range flags {
			if f.Name == "target" {
				target = f.Value
			}
		}
		if err == nil && (!sameTarget || target == opt.Servers.Target) {
			return dir, nil
		}
	}
	return "", fmt.Errorf("%s has no earlier run of this target; name the directory of a run, or give its --out", opt.Output.Dir)
}

// flagsOfRun returns the flags with which the run in a directory was started, and the seal of its programs.
func flagsOfRun(dir string) (flags []replay.Flag, sealed string, err error) {
	file := filepath.Join(dir, "env.json")
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, "", err
	}
	var env evidence.Env
	if err := json.Unmarshal(text, &env); err != nil {
		return nil, "", fmt.Errorf("%s: %w", file, err)
	}
	cmd, args, err := root().Find(evidence.CurrentArgs(env.Args))
	if err != nil || cmd.Name() != "run" {
		return nil, "", fmt.Errorf("%s was not written by slotdiff run", dir)
	}
	err = cmd.Flags().ParseAll(args, func(f *pflag.Flag, value string) error {
		flags = append(flags, replay.Flag{Name: f.Name, Value: value})
		return nil
	})
	return flags, env.Seal, exit.Prefixed(file, err)
}
