package setuptest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Build compiles a main package into dir, and returns the path of the program. It uses go run, which unlike go build keeps the linked
// program in the build cache.
func Build(t testing.TB, dir, pkg string) string {
	t.Helper()
	program := filepath.Join(dir, filepath.Base(pkg))
	if out, err := exec.CommandContext(t.Context(), "go", "run", "-exec", "cp", pkg, program).CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", pkg, err, out)
	}
	return program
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
	compile := exec.CommandContext(context.Background(), "go", args...)
	if out, err := compile.CombinedOutput(); err != nil {
		remove()
		panic(fmt.Sprintf("compile %s: %v\n%s", files, err, out))
	}
	return program, remove
}
