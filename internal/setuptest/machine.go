package setuptest

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/ci"
)

// ofTests are the prefixes of the variables that control the tests themselves.
var ofTests = []string{"SLOTDIFF_TEST_", "SLOTDIFF_REQUIRE_", "SLOTDIFF_LONG", "SLOTDIFF_ALLOW_WRITE"}

// ofCI are the variables of CI systems that slotdiff reads.
var ofCI = append(ci.Variables(), "GITHUB_WORKSPACE")

// slotdiff behaves differently in CI, and the tests must not. So they start without its variables, and set those that they are about. A test program
// that is started as slotdiff or as a server has no flags of go test, and keeps what its test has set.
func init() {
	if slices.ContainsFunc(os.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.") }) {
		for _, name := range ofCI {
			_ = os.Unsetenv(name) // it cannot fail on Unix
		}
		// The faulty servers of the tests count their starts and crashes in temporary folders, so they need what such a wrapper of a user needs.
		_ = os.Setenv("SLOTDIFF_ALLOW_WRITE", os.TempDir())
	}
}

// ClearSettings removes from the environment every variable by which a user or a CI system configures slotdiff, until the test ends.
func ClearSettings(t testing.TB) {
	t.Helper()
	for _, pair := range os.Environ() {
		name, _, _ := strings.Cut(pair, "=")
		starts := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
		if starts("SLOTDIFF_") && !slices.ContainsFunc(ofTests, starts) || slices.Contains(ofCI, name) {
			t.Setenv(name, "")
			check(t, os.Unsetenv(name))
		}
	}
}

// BareMachine imitates a machine without settings, cache or container engine, whose PATH has only the given programs. It returns that
// directory, and skips the test if a program is not installed. With SLOTDIFF_REQUIRE_ORACLE=1, as in CI, it fails instead.
func BareMachine(t testing.TB, programs ...string) (bin string) {
	t.Helper()
	bin = t.TempDir()
	for _, name := range programs {
		path, err := exec.LookPath(name)
		if err != nil && os.Getenv("SLOTDIFF_REQUIRE_ORACLE") != "1" {
			t.Skip(err)
		}
		check(t, err)
		check(t, os.Symlink(path, filepath.Join(bin, name)))
	}
	ClearSettings(t)
	t.Setenv("PATH", bin)
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "dead.sock"))
	return bin
}
