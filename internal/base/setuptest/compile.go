package setuptest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// CompileAlone compiles some files of the current package into a program, which starts much faster than the whole test executable.
// It is for TestMain, and panics if it fails.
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
