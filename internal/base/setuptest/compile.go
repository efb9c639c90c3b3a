package setuptest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// CompileAlone compiles one test file of the current package into a program, which starts much faster than the whole test executable.
// It is for TestMain, and panics if it fails.
func CompileAlone(file string) (program string, remove func()) {
	dir, err := os.MkdirTemp("", "setuptest")
	if err != nil {
		panic(err)
	}
	program, remove = filepath.Join(dir, "server"), func() { _ = os.RemoveAll(dir) }
	compile := exec.CommandContext(context.Background(), "go", "test", "-c", "-vet=off", "-ldflags=-s", "-o", program, file)
	if out, err := compile.CombinedOutput(); err != nil {
		remove()
		panic(fmt.Sprintf("compile %s: %v\n%s", file, err, out))
	}
	return program, remove
}
