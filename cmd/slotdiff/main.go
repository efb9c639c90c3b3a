// Command slotdiff proves on the wire that a Redis Cluster implementation behaves
// like legacy Redis. See the README for a tour and `slotdiff --help` for the verbs.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/internal/suggest"
	"github.com/slotdiff/slotdiff/node/server"
	"github.com/slotdiff/slotdiff/oracle/bundled"
)

// shutdownLimit is how long a command may take to end after a signal.
const shutdownLimit = 4500 * time.Millisecond

func main() {
	// The bundled node is this executable, started again.
	bundled.Main(func(args []string) int {
		return server.Main(context.Background(), args, os.Stdout, os.Stderr)
	})
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400) // a run makes much garbage and holds little: see node/server's hostedGC
	}
	// The first signal ends the run in order; a second one ends the program at once,
	// and the next run removes what that leaves. A closed terminal is no reason to leave
	// anything either. A reader of standard output that has gone is an error of that
	// write: notified of, the signal would come for every socket that a server closes.
	signal.Ignore(syscall.SIGPIPE)
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	context.AfterFunc(ctx, func() {
		stop()
		time.AfterFunc(shutdownLimit, func() { os.Exit(verdict.ExitUsage) })
		time.AfterFunc(shutdownLimit-100*time.Millisecond, func() { // on its own, because the write may block
			fmt.Fprintln(os.Stderr, "slotdiff: interrupted, and did not finish in time; the results are incomplete")
		})
	})
	err := root().ExecuteContext(ctx)
	if err != nil {
		printError(os.Stderr, err)
	}
	stop()
	os.Exit(exitCode(err))
}

// exitError carries the exit code of a verb that has already said what it had to say.
type exitError struct {
	code int
	err  error // may be nil
}

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit code %d", e.code)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

// maxError is how many bytes of an error are printed. It may quote a server.
const maxError = 32 << 10

// printError prints an error as one message, in lines as they are: they hold places and commands that people copy.
func printError(w io.Writer, err error) {
	var e *exitError
	if errors.As(err, &e) && e.err == nil {
		return // what failed has been printed, last of all
	}
	fmt.Fprintln(w, "slotdiff:", safetext.Lines(safetext.Cut(err.Error(), maxError)))
}

// exitCode is that of an exitError, and usage for any other error.
func exitCode(err error) int {
	var e *exitError
	switch {
	case err == nil:
		return verdict.ExitOK
	case errors.As(err, &e):
		return e.code
	default:
		return verdict.ExitUsage
	}
}

// flagError proposes what a mistyped flag may have meant.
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

func root() *cobra.Command {
	info, _ := debug.ReadBuildInfo()
	cmd := &cobra.Command{
		Use:     "slotdiff",
		Version: versionText(info),
		Short:   "Prove on the wire that a Redis Cluster implementation behaves like Redis",
		Long: `slotdiff starts Redis and the server under test side by side and sends both the same
commands and cluster-bus packets. It compares every reply, every packet sent back and the
observable state.

Exit codes:
  0  something was compared, and nothing differs but what is accepted; a flaky
     case counts as passed, unless --fail-flaky is set
  1  the target differs, crashes, hangs or lacks a feature
  2  inconclusive: Redis differs from its own recording, crashes or hangs
  3  usage or internal error, an incomplete run, or nothing was compared`,
		Example:       "slotdiff run 'redirect/*'",
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	cmd.SetFlagErrorFunc(flagError)
	cmd.SetVersionTemplate("{{.Name}} {{.Version}}\n")
	cmd.Flags().Bool("version", false, "print the version") // cobra would take -v for it
	cmd.AddCommand(allowNet(completeFlags(runCommand())), allowNet(completeFlags(controlCommand())), allowNet(completeFlags(replayCommand())), allowNet(completeFlags(recordCommand())), listCommand(), coverageCommand(), importCommand(), decodeCommand(), fuzzCommand(), reduceCommand(), oracleCommand(), reportCommand(), benchCommand())
	cmd.AddCommand(allowNet(completeFlags(doctorCommand())), mergeCommand(), calibrateCommand(), leverCommand(), verifyPackCommand())
	setHelp(cmd)
	return cmd
}
