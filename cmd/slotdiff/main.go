// Command slotdiff tests on the wire whether a Redis Cluster server behaves like Redis. This package parses flags and prints results;
// the work of each command is in a package of app. See the README for a tour, and `slotdiff --help` for the commands.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/app/replay"
	"github.com/slotdiff/slotdiff/app/setup/exit"
	"github.com/slotdiff/slotdiff/cmd/slotdiff/internal/asnode"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/heapgoal"
	"github.com/slotdiff/slotdiff/internal/ownbug"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/suggest"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// shutdownLimit is how much of its own time a command may take to end after a signal. A busy machine must not cost it its results.
const shutdownLimit = 4500 * time.Millisecond

var errTooLate = errors.New("interrupted, and did not finish in time; the results are incomplete")

func main() {
	bundled.Main(asnode.Run) // the bundled node may be this executable, started again
	heapgoal.Set()
	// The first signal stops the run cleanly. A second one kills the program, and the next run removes what it leaves behind.
	// SIGPIPE is ignored, not handled, because it also arrives for every socket that a server closes; a closed standard output
	// then shows as a write error.
	signal.Ignore(syscall.SIGPIPE)
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	if worker := ownbug.Supervise(signals...); worker != nil && worker.Crashed {
		end(afterCrash(worker))
	} else if worker != nil {
		afterExit(worker)
		os.Exit(worker.Code)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	ctx = ownbug.Watch(ctx)
	context.AfterFunc(ctx, func() {
		time.AfterFunc(time.Second/2, stop) // timeout(1) sends one signal twice: to the process, and to its group
		clock.Self().In(shutdownLimit).AfterFunc(func() {
			// Printing the error may block, so a second timer forces the exit. It starts only here, because the outer timer fires late on a busy
			// machine.
			time.AfterFunc(time.Second/2, func() { os.Exit(exit.Code(errTooLate)) })
			if bug := ownBug(); bug != nil {
				end(bug)
			}
			printError(os.Stderr, errTooLate)
			os.Exit(exit.Code(errTooLate))
		})
	})
	err := reportFaults(os.Stderr, execute(ctx))
	end(cmp.Or(ownBug(), err))
}

// end prints err unless it is nil, and exits with the code that err carries.
func end(err error) {
	if err = replay.AbortBisect(os.Args, err); err != nil {
		printError(os.Stderr, err)
	}
	os.Exit(exit.Code(err))
}

// execute runs the command. If slotdiff itself has run out of a resource, such as open files, that error replaces the command's result, which cannot
// be trusted.
func execute(ctx context.Context) error {
	defer ownbug.Recover()
	ctx, stop := resources.Watch(ctx)
	defer stop()
	defer clock.WatchStandstills()()
	err := resources.Note(root().ExecuteContext(ctx))
	if short := resources.Short(ctx); short != nil {
		return short
	}
	return err
}

// beforeRun arranges for apply to be called after the flags of cmd are parsed, and before the command runs.
func beforeRun(cmd *cobra.Command, apply func()) {
	earlier := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) (err error) {
		if earlier != nil {
			err = earlier(cmd, args)
		}
		apply()
		return err
	}
}

// maxError is how many bytes of an error are printed. An error may quote a server's output, which can be long.
const maxError = 32 << 10

// printError prints the error of a command. It does not wrap lines, because they hold paths and commands that people copy.
func printError(w io.Writer, err error) {
	if exit.WithoutCode(err) == nil {
		return // the command has reported what failed
	}
	if isClosedPipe(err) {
		return // the reader has all that it wants, as in `slotdiff list | head`
	}
	fmt.Fprintln(w, "slotdiff:", safetext.Lines(safetext.Cut(err.Error(), maxError)))
}

// isClosedPipe reports whether an error says only that nobody reads the standard output any longer.
func isClosedPipe(err error) bool {
	switch err := err.(type) { // this walks the tree, because any other error in it must still be printed
	case *fs.PathError:
		return err.Path == os.Stdout.Name() && errors.Is(err, syscall.EPIPE)
	case interface{ Unwrap() error }:
		return isClosedPipe(err.Unwrap())
	case interface{ Unwrap() []error }:
		return !slices.ContainsFunc(err.Unwrap(), func(part error) bool { return !isClosedPipe(part) })
	}
	return false
}

// flagError suggests a correction for a mistyped flag.
func flagError(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, "--"+f.Name) })
	if near := suggest.DidYouMean("--"+unknown.GetSpecifiedName(), names); near != "" {
		return fmt.Errorf("%w, %s", err, near)
	}
	return fmt.Errorf("%w; see %s --help", err, cmd.CommandPath())
}

const (
	mainGroup    = "Commands"
	setUpGroup   = "Set up"
	developGroup = "Develop slotdiff"
)

const rootHelp = `slotdiff sends the same commands and cluster-bus packets to your server (--target) and to a
reference server (--oracle, Redis by default), and compares the answers.

Gate a pull request or a release, and fail only for what it changes:
  slotdiff run --new --oracle cmd:./last-release --target cmd:./my-server

Fuzz a server with generated commands, packets and failovers:
  slotdiff fuzz --new --target cmd:./my-server --max-time 10m --seed random

Reproduce a difference from the files of a failed run:
  slotdiff replay artifacts/runs/latest redirect/moved_after_claim`

func root() *cobra.Command {
	info, _ := debug.ReadBuildInfo()
	cmd := &cobra.Command{
		Use:           "slotdiff",
		Version:       versionText(info),
		Short:         "Prove on the wire that a Redis Cluster implementation behaves like Redis",
		Long:          rootHelp + "\n\n" + wordsHelp() + "\n\n" + exitCodesHelp(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	cmd.PersistentPreRunE = announceSeed
	cmd.SetFlagErrorFunc(flagError)
	cmd.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	cmd.Flags().Bool("version", false, "print the version") // cobra would take -v for it
	starts := func(c *cobra.Command) *cobra.Command { return reachFlags(completeFlags(c)) }
	overTLS := func(c *cobra.Command) *cobra.Command { return tlsFlag(starts(c)) }
	addGroup(cmd, mainGroup,
		overTLS(runCommand()), fuzzCommand(), overTLS(replayCommand()), reduceCommand(), overTLS(doctorCommand()), mergeCommand())
	addGroup(cmd, "Read the evidence", reportCommand(), decodeCommand())
	addGroup(cmd, "Find and write cases", listCommand(), coverageCommand(), importCommand(), starts(recordCommand()), overTLS(controlCommand()))
	addGroup(cmd, setUpGroup, oracleCommand())
	addGroup(cmd, developGroup, calibrateCommand(), benchCommand(), leverCommand(), verifyPackCommand())
	cmd.SetHelpCommandGroupID(setUpGroup)
	cmd.SetCompletionCommandGroupID(setUpGroup)
	setHelp(cmd)
	return cmd
}
