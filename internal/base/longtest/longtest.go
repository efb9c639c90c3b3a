// Package longtest keeps long campaigns out of a plain go test. It does not decide which tests are long.
package longtest

import (
	"os"
	"testing"
)

// Enabled reports whether SLOTDIFF_LONG asks for the long tests. It is a variable of the environment, not a flag,
// because go test ./... passes a flag to packages that do not define it.
func Enabled() bool { return os.Getenv("SLOTDIFF_LONG") != "" }

// Skip skips a long test unless the long tests are enabled.
func Skip(t testing.TB) {
	t.Helper()
	if !Enabled() {
		t.Skip("a long test: run it with SLOTDIFF_LONG=1, or just test-long")
	}
}
