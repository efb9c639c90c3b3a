// Command genpack regenerates the parts of the contract's provenance pack that follow from the source: the licenses of all modules, the
// environment, the lock, the contract card and the manifest. slotdiff lever writes the rest.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/slotdiff/slotdiff/app/pack"
)

//go:generate go run -C ../.. ./tools/genpack

func main() {
	err := writeLegal(filepath.Join(filepath.FromSlash(pack.Dir), "LEGAL.md"))
	if err == nil {
		err = pack.Write(".")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "genpack:", err)
		os.Exit(1)
	}
}
