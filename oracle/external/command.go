// Package external runs any other server: a command line of the user's,
// or servers that already run and are reached by address. A [Pool]
// resets and reuses the servers of another driver in the same way.
//
// It refuses addresses that are not on loopback, and servers that hold keys when a
// run begins: slotdiff empties what it tests. Of a server reached by address it
// claims nothing that it cannot do, so that a case that needs more is skipped.
//
// This package is an implementation detail of slotdiff and is not meant for import.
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
func Command(ctx context.Context, words []string, progress func(string)) (*process.Driver, error) {
	line := strings.TrimPrefix(oracle.Spec{Kind: oracle.SpecCmd, Command: words}.String(), "cmd:")
	return process.Open(ctx, process.Options{
		Binary:   process.Binary{Argv: words, Env: os.Environ(), Source: "command " + line},
		How:      oracle.Command,
		Progress: progress,
	})
}
