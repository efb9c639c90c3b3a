package fileutil

import (
	"os"
	"sync"

	"golang.org/x/mod/modfile"
)

// InCheckout reports whether the tool was started at the root of a checkout of its own source. Only then are the cases and lists on disk used
// instead of the built-in ones, and named in messages.
var InCheckout = sync.OnceValue(func() bool {
	gomod, err := os.ReadFile("go.mod")
	return err == nil && modfile.ModulePath(gomod) == "github.com/slotdiff/slotdiff"
})
