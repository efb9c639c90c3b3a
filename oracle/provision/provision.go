// Package provision finds the executable of a server: on PATH, or in Debian's packages. It unpacks those into the
// user's cache directory without root, and runs them through their own dynamic loader, so that the host's libraries do not matter. If the
// packages are unavailable, it builds Redis's release archive.
//
// It never changes the host's package state: apt gets its own lists, caches and configuration. It runs a server only to ask for its
// version.
package provision

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
)

// Want names a server. An empty Version means the newest available.
type Want struct{ Product, Version string }

// Baseline is the reference server of the contract, in the release that the cases are recorded from.
var Baseline = Want{oracle.BaselineProduct, references.DefaultVersion}

func (w Want) String() string {
	if w.Version == "" {
		return w.Product
	}
	return w.Product + " " + w.Version
}

// Server is an executable that can be run.
type Server struct {
	Product string
	Version string   // "8.6.3"
	Argv    []string // the program and its leading arguments; the caller appends a configuration file
	Source  string   // "PATH /usr/bin/redis-server", "debian redis-server 5:8.6.3-1 experimental"
	Digest  string   // "sha256:..." of the executable
	Root    *Root    // the unpacked packages, nil for any other server
}

// Progress receives status lines for the user. It may be nil.
type Progress func(string)

func (p Progress) say(format string, args ...any) {
	if p != nil {
		p(fmt.Sprintf(format, args...))
	}
}

// Find returns the server from PATH, or else as Get does. The error lists everything that was tried.
func Find(ctx context.Context, w Want, p Progress) (*Server, error) {
	s, pathErr := OnPath(ctx, w)
	if pathErr == nil {
		return s, nil
	}
	s, getErr := Get(ctx, w, p)
	if getErr == nil {
		return s, nil
	}
	return nil, fmt.Errorf("%w\n%w", pathErr, getErr)
}

// OnPath returns the server found on PATH, if it has the wanted version.
func OnPath(ctx context.Context, w Want) (*Server, error) {
	path, err := exec.LookPath(w.Product + "-server")
	if err != nil {
		return nil, fmt.Errorf("%s on PATH: no %s-server", w, w.Product)
	}
	s, err := At(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("%s on PATH: %w", w, err)
	}
	if s.Product != w.Product || !oracle.MatchVersion(s.Version, w.Version) {
		return nil, fmt.Errorf("%s on PATH: %s is %s %s", w, path, s.Product, s.Version)
	}
	s.Source = "PATH " + path
	return s, nil
}

// At describes the executable at path by asking it for its version.
func At(ctx context.Context, path string) (*Server, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	product, version, err := askVersion(ctx, []string{abs})
	if err != nil {
		return nil, err
	}
	sum, err := fileutil.Digest(abs)
	if err != nil {
		return nil, err
	}
	return &Server{Product: product, Version: version, Argv: []string{abs}, Source: "file " + abs, Digest: sum}, nil
}

// versionLine matches what --version prints: "Redis server v=8.6.3 sha=...",
// "Valkey server v=9.1.2 sha=...".
var versionLine = lazyre.New(`(?m)^(\w+) server v=(\d+(?:\.\d+)+)`)

func askVersion(ctx context.Context, argv []string) (product, version string, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, argv[0], append(argv[1:len(argv):len(argv)], "--version")...)
	cmd.Env = []string{"LC_ALL=C"}
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		return "", "", fmt.Errorf("%s --version: %w", argv[0], ctx.Err())
	}
	if err != nil {
		return "", "", fmt.Errorf("%s --version: %w%s", argv[0], err, lastLines(out))
	}
	m := versionLine.FindSubmatch(out)
	if m == nil {
		return "", "", fmt.Errorf("%s --version: no server version in %.80q", argv[0], out)
	}
	return strings.ToLower(string(m[1])), string(m[2]), nil
}

// CacheDir returns where servers are cached: $XDG_CACHE_HOME/slotdiff/debian or its equivalent, or a private temporary directory for a user
// without a home.
func CacheDir() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil { // neither $XDG_CACHE_HOME nor $HOME
		if base, err = oracle.UserTempDir(); err != nil {
			return "", fmt.Errorf("cache directory: %w: set XDG_CACHE_HOME", err)
		}
	}
	return filepath.Join(base, "slotdiff", "debian"), nil
}

// lastLines formats the end of a program's output as extra lines of an error.
func lastLines(out []byte) string {
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	lines = lines[max(0, len(lines)-4):]
	if len(lines) == 1 && lines[0] == "" {
		return ""
	}
	return "\n  " + strings.Join(lines, "\n  ")
}
