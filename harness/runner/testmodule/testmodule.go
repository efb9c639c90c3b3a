// Package testmodule builds slotdiff.so, a module for real Redis that does what clients cannot: it replicates a command
// without running it. Cases load it with loadmodule=./slotdiff.so. It needs a C compiler; the bundled node has the module's command built in.
package testmodule

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/slotdiff/slotdiff/internal/fileutil"
)

// Name is the module's file name in a node's directory, and Path is the value for loadmodule.
const (
	Name = "slotdiff.so"
	Path = "./" + Name
)

//go:embed slotdiff.c.txt
var source string

// ErrNoCompiler means that the module cannot be built on this machine.
var ErrNoCompiler = errors.New("no C compiler (cc) on PATH to build the module " + Name)

// Build returns the module for this machine. It is kept in the user's cache directory.
func Build(ctx context.Context) ([]byte, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256([]byte(runtime.GOOS + runtime.GOARCH + source))
	kept := filepath.Join(cache, "slotdiff", "modules", hex.EncodeToString(sum[:8])+".so")
	if b, err := os.ReadFile(kept); err == nil {
		return b, nil
	}
	cc, err := exec.LookPath("cc")
	if err != nil {
		return nil, ErrNoCompiler
	}
	if err := fileutil.MakeCache(filepath.Dir(kept)); err != nil {
		return nil, err
	}
	tmp, err := os.CreateTemp(filepath.Dir(kept), "new-*.so")
	if err != nil {
		return nil, err
	}
	defer os.Remove(tmp.Name())
	if err := tmp.Close(); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, cc, "-shared", "-fPIC", "-O2", "-o", tmp.Name(), "-x", "c", "-")
	cmd.Stdin = strings.NewReader(source)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("build %s: %w\n%s", Name, err, out)
	}
	b, err := os.ReadFile(tmp.Name())
	if err != nil {
		return nil, err
	}
	return b, os.Rename(tmp.Name(), kept)
}
