// Command pinned fetches the pinned releases for CI, and reports those that no source supplies.
//
//	pinned                                 reports each release whose answers are recorded and whose tests are skipped
//	pinned PRODUCT@SERIES COMMAND [ARG...] runs the command if that release can be had, and otherwise says that it is skipped
//
// A release that is missing for any other reason, such as a mirror that is down, is an error.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/slotdiff/slotdiff/oracle/provision"
)

func main() {
	if err := run(context.Background(), os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "pinned:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	if len(args) == 0 {
		for _, series := range provision.Known() {
			if _, err := have(ctx, series, "every test that runs it", out); err != nil {
				return err
			}
		}
		return nil
	}
	product, version, ok := strings.Cut(args[0], "@")
	if !ok || len(args) < 2 {
		return errors.New("invalid arguments; usage: pinned [PRODUCT@SERIES COMMAND [ARG...]]")
	}
	if ok, err := have(ctx, provision.Want{Product: product, Version: version}, strings.Join(args[1:], " "), out); !ok {
		return err
	}
	cmd := exec.CommandContext(ctx, args[1], args[2:]...)
	cmd.Stdout, cmd.Stderr = out, os.Stderr
	return cmd.Run()
}

// have fetches the pinned release of a series. If that is no longer shipped, it says that work is skipped, and returns no error.
func have(ctx context.Context, series provision.Want, work string, out io.Writer) (bool, error) {
	release, err := provision.Pin(series)
	if err != nil {
		return false, err
	}
	_, err = provision.Get(ctx, release, func(line string) { fmt.Fprintln(out, line) })
	if !errors.Is(err, provision.ErrNotShipped) {
		return err == nil, err
	}
	if os.Getenv("GITHUB_ACTIONS") != "" {
		fmt.Fprint(out, "::warning::")
	}
	fmt.Fprintf(out, "SKIPPED for want of %s: %s\n%v\n", release, work, err)
	return false, nil
}
