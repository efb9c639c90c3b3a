// Package asnode turns slotdiff into the bundled node before the rest of the program is initialized. Some of that is expensive:
// testcontainers-go reads the status of every process on the machine.
//
// Go initializes the first package by import path whose imports are ready. This one therefore imports nothing but the node.
package asnode

import (
	"context"
	"os"

	"github.com/slotdiff/slotdiff/node/server"
)

// variable is set by oracle/bundled when it starts this program as a node.
const variable = "SLOTDIFF_AS_NODE"

func init() {
	if os.Getenv(variable) == "" {
		return
	}
	_ = os.Unsetenv(variable) // it cannot fail on Unix
	// This goroutine is locked to its thread until main begins, which would slow the event loop down.
	go func() { os.Exit(Run(os.Args[1:])) }()
	select {}
}

// Run runs a node with redis-server's arguments, and returns its exit code.
func Run(args []string) int { return server.Main(context.Background(), args, os.Stdout, os.Stderr) }
