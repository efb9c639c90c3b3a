package virtual

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/cc"
)

//go:embed preload/*.c preload/*.h
var sources embed.FS

//go:embed preload/compile_flags.txt
var compileFlags string

// Library returns the path of the library that servers preload.
func Library(ctx context.Context) (string, error) {
	if runtime.GOOS != "linux" {
		return "", errNotLinux
	}
	files, _ := fs.Glob(sources, "preload/*.c") // the pattern is a constant
	path, err := cc.Cached(ctx, sources, slices.Concat(strings.Fields(compileFlags), files, []string{"-ldl"})...)
	if err != nil {
		return "", err
	}
	if strings.ContainsAny(path, " :") {
		return "", fmt.Errorf("the loader cannot preload from %q, which has a blank or a colon; set XDG_CACHE_HOME to another directory", path)
	}
	return path, checkLoadable(path)
}

// checkLoadable maps the library as the loader does. The loader itself only warns, and runs the server without it.
func checkLoadable(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	code, err := unix.Mmap(int(f.Fd()), 0, 1, unix.PROT_READ|unix.PROT_EXEC, unix.MAP_PRIVATE)
	if err != nil {
		return fmt.Errorf("no code can be loaded from %s, which may be mounted noexec (%w); set XDG_CACHE_HOME to another directory", filepath.Dir(path), err)
	}
	return unix.Munmap(code)
}

var errNotLinux = errors.New("virtual time needs Linux")
