package setuptest

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// programs has a function that returns the executable of a main package, by the package's directory.
var programs sync.Map

// Build puts the program of a main package into dir, and returns its path. The tests of one process share one build. Those of other
// processes find it in the build cache, where go run, unlike go build, keeps the linked program.
func Build(t testing.TB, dir, pkg string) string {
	t.Helper()
	source, err := filepath.Abs(pkg)
	check(t, err)
	build, _ := programs.LoadOrStore(source, sync.OnceValues(func() ([]byte, error) { return compile(pkg) }))
	executable, err := build.(func() ([]byte, error))()
	check(t, err)
	// A child that another test forks meanwhile would keep the file open for writing, and it could not be executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return WriteProgram(t, filepath.Join(dir, filepath.Base(pkg)), executable)
}

func compile(pkg string) ([]byte, error) {
	var messages strings.Builder
	cmd := exec.CommandContext(context.Background(), "go", "run", "-exec", "cat", pkg)
	cmd.Stderr = &messages
	executable, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("build %s: %w\n%s", pkg, err, &messages)
	}
	return executable, nil
}
