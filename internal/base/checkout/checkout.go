// Package checkout detects whether the tool runs in a checkout of its own source.
package checkout

import (
	"os"
	"sync"

	"golang.org/x/mod/modfile"
)

// Here reports whether the tool was started at the root of a checkout of its own source. Only then are the cases and lists on disk used
// instead of the built-in ones, and named in messages.
var Here = sync.OnceValue(func() bool {
	gomod, err := os.ReadFile("go.mod")
	return err == nil && modfile.ModulePath(gomod) == "github.com/slotdiff/slotdiff"
})
