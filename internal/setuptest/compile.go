package setuptest

import (
	"context"
	"fmt"
	"os"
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

// CompileAlone compiles some files of the current package into a program, which starts much faster than the whole test executable.
// It is for a program that all tests share, and panics if it fails.
func CompileAlone(files ...string) (program string, remove func()) {
	dir, err := os.MkdirTemp("", "setuptest")
	if err != nil {
		panic(err)
	}
	program, remove = filepath.Join(dir, "server"), func() { _ = os.RemoveAll(dir) }
	args := append([]string{"test", "-c", "-vet=off", "-ldflags=-s", "-o", program}, files...)
	cmd := exec.CommandContext(context.Background(), "go", args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		remove()
		panic(fmt.Sprintf("compile %s: %v\n%s", files, err, out))
	}
	return program, remove
}
