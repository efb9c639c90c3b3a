// Package longtest keeps costly tests out of a plain go test. A test names its tier in its first line:
//
//	longtest.Slow(t)   // .ci/run runs it for every commit
//	longtest.Rotate(t) // .ci/run runs it for one commit in six, and if its file has changed
//	longtest.Skip(t)   // a long test: only .ci/nightly runs it
//
// The package does not decide which tier a test belongs to; docs/dev/testing.md has the rules.
package longtest

import (
	"flag"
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
		t.Skip("a long test: run it with SLOTDIFF_LONG=1 and -tags slow, or just test-long")
	}
}

// Slow skips a test that is slow by nature, unless the build tag "slow" is set, -run has selected it, or the long tests are enabled.
// A file with only slow tests has the tag as its build constraint instead, which saves compiling it.
func Slow(t testing.TB) {
	t.Helper()
	if !slowTag && !Enabled() && flag.Lookup("test.run").Value.String() == "" {
		t.Skip("a slow test: select it with -run, or run all with -tags slow")
	}
}
