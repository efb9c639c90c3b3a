package execute

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/runner/testmodule"
	"github.com/slotdiff/slotdiff/internal/cc"
	"github.com/slotdiff/slotdiff/oracle"
)

// addModule puts slotdiff's module into the directory of a node that loads it. The bundled node has the module built in.
func addModule(ctx context.Context, driver oracle.Driver, spec *oracle.NodeSpec) error {
	if !slices.Contains(spec.Directives, [2]string{"loadmodule", testmodule.Path}) || driver.Identity().How == oracle.Bundled {
		return nil
	}
	module, err := testmodule.Build(ctx)
	if errors.Is(err, cc.ErrNoCompiler) {
		return &oracle.NeedError{Need: oracle.CapModule, Driver: driver.Identity().Short(), Detail: err.Error()}
	}
	if spec.Files == nil {
		spec.Files = map[string][]byte{}
	}
	spec.Files[testmodule.Name] = module
	return err
}

// moduleRefused returns the log message of a server that exited because it could not load the module, or "".
func moduleRefused(log string) string {
	for _, l := range splitLines(log) {
		if m := logMessage(l); strings.Contains(m, testmodule.Name) && strings.Contains(m, "failed to load") {
			return "slotdiff's module: " + m
		}
	}
	return ""
}
