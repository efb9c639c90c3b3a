// Package cc compiles the shared libraries that servers load, with the machine's C compiler.
package cc

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// ErrNoCompiler means that no library can be compiled on this machine.
var ErrNoCompiler = errors.New("there is no C compiler (cc) on the PATH")

// Compile writes a library to path, at once or not at all. args are the compiler's flags and the names of files in sources.
func Compile(ctx context.Context, path string, sources fs.FS, args ...string) error {
	cc, err := exec.LookPath("cc")
	if err != nil {
		return ErrNoCompiler
	}
	work, err := os.MkdirTemp(filepath.Dir(path), "build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := os.CopyFS(work, sources); err != nil {
		return err
	}
	const built = "library.so"
	cmd := exec.CommandContext(ctx, cc, append([]string{"-shared", "-fPIC", "-o", built}, args...)...)
	cmd.Dir = work
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cc cannot compile a library of slotdiff: %w: %.200s", err, strings.Join(strings.Fields(string(out)), " "))
	}
	return os.Rename(filepath.Join(work, built), path)
}

// Cached returns the path of a library in the user's cache, and compiles it at the first use.
func Cached(ctx context.Context, sources fs.FS, args ...string) (string, error) {
	dir, err := cacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, cacheKey(os.DirFS("/"), sources, args)+".so")
	if _, err := os.Stat(path); err != nil {
		return path, Compile(ctx, path, sources, args...)
	}
	return path, nil
}

// cacheDir returns a directory to which only this user can write, because servers run the code in it.
func cacheDir() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "slotdiff", "preload")
	if err := fileutil.MakeCache(filepath.Dir(dir)); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return "", err
	}
	if owner := info.Sys().(*syscall.Stat_t).Uid; int(owner) != os.Geteuid() || info.Mode().Perm()&0o022 != 0 {
		return "", fmt.Errorf("other users can write to %s; remove it", dir)
	}
	return dir, nil
}

// cacheKey names a library for a machine's files. Containers may share a cache, and each release of a C library has its own loader.
func cacheKey(machine, sources fs.FS, args []string) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s %q\n", runtime.GOOS, args)
	for _, name := range append(glob(sources, "*"), glob(sources, "*/*")...) {
		text, _ := fs.ReadFile(sources, name) // a directory has none
		fmt.Fprintf(h, "%s %q\n", name, text)
	}
	for _, name := range glob(machine, "lib*/ld-*.so.*") {
		code, _ := fs.ReadFile(machine, name) // one that cannot be read loads nothing
		h.Write(code)
	}
	return fmt.Sprintf("%s-%.12x", runtime.GOARCH, h.Sum(nil))
}

func glob(files fs.FS, pattern string) []string {
	names, _ := fs.Glob(files, pattern) // the patterns are constants
	return names
}
