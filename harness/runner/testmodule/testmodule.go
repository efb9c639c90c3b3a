// Package testmodule builds slotdiff.so, a module for real Redis that does what clients cannot: it replicates a command
// without running it. Cases load it with loadmodule=./slotdiff.so. It needs a C compiler; the bundled node has the module's command built in.
package testmodule

import (
	"context"
	"embed"
	"fmt"
	"os"

	"github.com/slotdiff/slotdiff/internal/cc"
)

// Name is the module's file name in a node's directory, and Path is the value for loadmodule.
const (
	Name = "slotdiff.so"
	Path = "./" + Name
)

//go:embed slotdiff.c.txt
var sources embed.FS

// Build returns the module for this machine.
func Build(ctx context.Context) ([]byte, error) {
	path, err := cc.Cached(ctx, sources, "-O2", "-x", "c", "slotdiff.c.txt")
	if err != nil {
		return nil, fmt.Errorf("build the module %s: %w", Name, err)
	}
	return os.ReadFile(path)
}
