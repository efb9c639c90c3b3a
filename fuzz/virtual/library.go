package virtual

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

//go:embed preload/*.c preload/*.h preload/compile_flags.txt
var sources embed.FS

// Library returns the path of the library that servers preload. It is compiled at the first use, and kept in the user's cache under the
// hash of its source and of the machine's C library.
func Library(ctx context.Context) (string, error) {
	if runtime.GOOS != "linux" {
		return "", errNotLinux
	}
	dir, err := cacheDir()
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, cacheKey(os.DirFS("/"))+".so")
	if _, err := os.Stat(path); err != nil {
		if err := compile(ctx, path); err != nil {
			return "", err
		}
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

// cacheDir returns a directory to which only this user can write, because servers run the code in it.
func cacheDir() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "slotdiff", "preload")
	if strings.ContainsAny(dir, " :") {
		return "", fmt.Errorf("the loader cannot preload from %q, which has a blank or a colon; set XDG_CACHE_HOME to another directory", dir)
	}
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

func sourceFiles(pattern string) []string {
	names, _ := fs.Glob(sources, "preload/"+pattern) // the patterns are constants
	return names
}

func source(name string) string {
	text, _ := sources.ReadFile(name) // it is embedded
	return string(text)
}

// cacheKey names the library for a machine's files. Containers may share a cache, and each release of a C library has its own loader.
func cacheKey(root fs.FS) string {
	h := sha256.New()
	for _, name := range sourceFiles("*") {
		fmt.Fprintf(h, "%s %q\n", name, source(name))
	}
	loaders, _ := fs.Glob(root, "lib*/ld-*.so.*") // the pattern is a constant
	for _, name := range loaders {
		code, _ := fs.ReadFile(root, name) // one that cannot be read loads nothing
		h.Write(code)
	}
	return fmt.Sprintf("%s-%.12x", runtime.GOARCH, h.Sum(nil))
}

func compile(ctx context.Context, path string) error {
	cc, err := exec.LookPath("cc")
	if err != nil {
		return errors.New("there is no C compiler (cc) on the PATH")
	}
	work, err := os.MkdirTemp(filepath.Dir(path), "build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := os.CopyFS(work, sources); err != nil {
		return err
	}
	const built = "preload.so"
	flags := strings.Fields(source("preload/compile_flags.txt"))
	cmd := exec.CommandContext(ctx, cc, slices.Concat(flags, sourceFiles("*.c"), []string{"-shared", "-o", built, "-ldl"})...)
	cmd.Dir = work
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("cc cannot compile the library for virtual time: %w: %.200s", err, strings.Join(strings.Fields(string(out)), " "))
	}
	return os.Rename(filepath.Join(work, built), path)
}
