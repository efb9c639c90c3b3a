// Package external runs any other server: a user's command line, or servers that are already running and are reached by
// address. A [Pool] resets and reuses the servers of another driver in the same way.
//
// slotdiff empties and resets the servers it tests. So this package rejects an address that is not on loopback, and a server that holds keys or is
// part of a topology that slotdiff has not made. For a server reached by address it claims only the capabilities that work, so cases that need more are
// skipped.
//
// Limits:
//   - As the reference, a server at an address gets no input that has crashed the target. fuzz commands varies none of its directives, and sends it
//     no large values. It gets no live matrix.
//   - The output of a detached container is not read.
package external

import (
	"context"
	"os"
	"strings"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
)

// Command opens a driver that runs a user's command line, with the user's environment. process.Binary describes its
// placeholders.
func Command(ctx context.Context, words []string, extras process.Extras) (*process.Driver, error) {
	line := strings.TrimPrefix(oracle.Spec{Kind: oracle.SpecCmd, Command: words}.String(), "cmd:")
	return process.Open(ctx, process.Options{
		Binary: process.Binary{Argv: words, Env: os.Environ(), Source: "command " + line},
		How:    oracle.Command,
		Extras: extras,
	})
}
