// Package toytest builds a test server that has little more than PING, and flags that imitate the quirks of third-party servers. Its source
// is testdata/toy. It is not Redis and has no cluster support.
package toytest

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// program is the static executable, which also runs in an empty container.
var program = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "toy")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	cmd := exec.Command("go", "run", "-exec", "cp", "github.com/slotdiff/slotdiff/oracle/internal/toytest/testdata/toy", dir) // as in setuptest.Build
	cmd.Env, cmd.Stderr = append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(dir, "toy"))
})

// Build returns the path of the server, which is named toy and is alone in a temporary directory. It must be called before
// the test leaves the module's directory.
func Build(t testing.TB) string {
	t.Helper()
	data, err := program()
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.WriteProgram(t, filepath.Join(t.TempDir(), "toy"), data)
}
