package bundled

import (
	"context"
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"

	"golang.org/x/mod/modfile"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle/counters"
	"github.com/slotdiff/slotdiff/oracle/process"
)

// This file builds the programs of the checkout that the user is in, so that an installed slotdiff never tests its own copy of the node there.

const module = "github.com/slotdiff/slotdiff"

// insideCheckout reports whether the working directory is a checkout of slotdiff, or a folder of one.
func insideCheckout() bool {
	dir, err := os.Getwd()
	for err == nil {
		if gomod, err := os.ReadFile(filepath.Join(dir, "go.mod")); err == nil && modfile.ModulePath(gomod) == module {
			return true
		}
		if dir == filepath.Dir(dir) {
			break
		}
		dir = filepath.Dir(dir)
	}
	return false
}

// compile builds a program of cmd in the module of the working directory, and returns its path. The file stays in the user's cache, so that go finds
// it up to date in the next run. counted has the patterns of the packages that get coverage counters.
func compile(ctx context.Context, program string, counted ...string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	here, err := os.Getwd()
	if err != nil {
		return "", err
	}
	// The name is per checkout, so that another checkout's build cannot replace the file before it is used.
	kept := filepath.Join(cache, "slotdiff", "bin", fmt.Sprintf("%s-%08x", program, crc32.ChecksumIEEE([]byte(here))))
	args := []string{"build"}
	if counted != nil {
		args, kept = append(args, "-coverpkg", strings.Join(counted, ",")), kept+"-cover"
	}
	if err := fileutil.MakeCache(filepath.Dir(kept)); err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, "go", append(args, "-o", kept, module+"/cmd/"+program)...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("go build ./cmd/%s: %w\n%s", program, err, strings.TrimSpace(string(out)))
	}
	return kept, nil
}

// Packages returns the directories of the node's packages in the checkout, by import path. It returns nil outside a checkout.
func Packages(ctx context.Context) (map[string]string, error) {
	if !insideCheckout() {
		return nil, nil
	}
	out, err := exec.CommandContext(ctx, "go", "list", "-deps", "-f", "{{.ImportPath}} {{.Dir}}", module+"/cmd/slotnode").Output()
	if err != nil {
		return nil, fmt.Errorf("go list ./cmd/slotnode: %w", err)
	}
	dirs := map[string]string{}
	for line := range strings.Lines(string(out)) {
		if pkg, dir, _ := strings.Cut(strings.TrimSpace(line), " "); strings.HasPrefix(pkg, module+"/") {
			dirs[pkg] = dir
		}
	}
	return dirs, nil
}

// Counted is a build of the checkout's node in which some packages have coverage counters.
type Counted struct {
	exe, digest string
}

// BuildCounted builds the node with counters in the packages with these import paths. It keeps the program in dir.
func BuildCounted(ctx context.Context, dir string, packages []string) (*Counted, error) {
	exe, err := buildInto(ctx, dir, append(packages, module+"/cmd/slotnode")) // a program whose main package has no counters writes none
	if err != nil {
		return nil, err
	}
	digest, err := fileutil.Digest(exe)
	return &Counted{exe, digest}, err
}

// Open returns a driver whose servers leave their counters in store.
func (c *Counted) Open(ctx context.Context, store *counters.Store) (*process.Driver, error) {
	return openProgram(ctx, c.exe, process.Binary{Env: os.Environ(), Source: "cmd/slotnode", Digest: c.digest}, process.Extras{Counters: store})
}

// handedOver is the environment variable that marks the slotdiff which [HandOver] has started.
const handedOver = "SLOTDIFF_OF_CHECKOUT"

// HandOver is for commands that test the node inside slotdiff's own process, such as the simulator. In a checkout, it builds that checkout's
// slotdiff and replaces this process with it, under the same arguments. It returns nil if this program is the right one already.
func HandOver(ctx context.Context) error { return HandOverAs(ctx, os.Args) }

// HandOverAs is [HandOver] with another command line, which begins with the program's name.
func HandOverAs(ctx context.Context, args []string) error {
	if os.Getenv(handedOver) != "" || !insideCheckout() || isJustCompiled() {
		return nil
	}
	exe, err := compile(ctx, "slotdiff")
	if err != nil {
		return fmt.Errorf("bundled node: %w", err)
	}
	return syscall.Exec(exe, args, append(os.Environ(), handedOver+"=1"))
}

// isJustCompiled reports whether go run or go test has built this program from local files. They keep their programs in a folder named go-build.
func isJustCompiled() bool {
	exe, err := os.Executable()
	info, ok := debug.ReadBuildInfo()
	return err == nil && ok && info.Main.Sum == "" && strings.Contains(exe, "/go-build")
}
