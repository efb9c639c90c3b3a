package replay

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay/seal"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/oracle"
)

// This file decides which recorded flags may be taken over: somebody else's run is data, and starts no program.

const hookFlag = "topology-hook"

// server returns the server that a flag names. Its Kind is empty for any other flag, and for a value that cannot be parsed, which starts nothing.
func (f Flag) server() oracle.Spec {
	if f.Name != "oracle" && f.Name != "target" && f.Name != "upgrade-from" {
		return oracle.Spec{}
	}
	spec, _ := oracle.ParseSpec(f.Value) // opening the server reports the error
	return spec
}

// program returns what a flag would run, unless slotdiff chooses that itself, as it does for a release of Redis.
func (f Flag) program() (p seal.Program, isProgram bool) {
	if f.Name == hookFlag {
		return seal.Program{Kind: "hook", Text: f.Value}, f.Value != ""
	}
	spec := f.server()
	return seal.Program{Kind: "server", Text: f.Value}, spec.Command != nil || spec.Path != "" || spec.Image != ""
}

// SealOf returns the seal for the programs in the flags of a command that is about to run.
func SealOf(flags *pflag.FlagSet) string {
	var programs []seal.Program
	flags.VisitAll(func(f *pflag.Flag) {
		if p, isProgram := (Flag{f.Name, f.Value.String()}).program(); isProgram {
			programs = append(programs, p)
		}
	})
	return seal.Of(programs...)
}

// CheckAdoptable returns an error unless recorded flags may be taken over. sealed is the seal that was stored with them. A program must be one that this
// user gave to that run. A running server is never taken over, because another one may have its address by now.
func CheckAdoptable(recorded []Flag, sealed string) error {
	var unknown []string
	hasHook := false
	for _, f := range recorded {
		if p, isProgram := f.program(); isProgram && !seal.Covers(sealed, p) {
			unknown, hasHook = append(unknown, f.words()), hasHook || f.Name == hookFlag
		}
	}
	if unknown != nil {
		advice := "Read them, and pass these flags yourself or name your own servers"
		if hasHook {
			advice += " (--" + hookFlag + " '' turns the hook off)"
		}
		return fmt.Errorf("the run names programs that slotdiff has not started, because it cannot verify that you made this run on this machine "+
			"and, for a relative path, in this directory.\n%s:\n  %s", advice, strings.Join(unknown, "\n  "))
	}
	for _, f := range recorded {
		if f.server().Kind == oracle.SpecAddr {
			return fmt.Errorf("the run used %s; pass that flag yourself, because slotdiff resets the server", f.words())
		}
	}
	return nil
}

// words returns the flag as a shell takes it, on one line and without control characters.
func (f Flag) words() string {
	return strings.TrimPrefix(evidence.CommandLine("--"+f.Name, f.Value), evidence.Program()+" ")
}
