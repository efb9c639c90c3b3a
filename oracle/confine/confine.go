// Package confine lets the kernel confine the servers that get an input from a file, which may be somebody else's. Such a server writes only in its
// own folder, and dials only the ports of the run. It takes Linux with Landlock, and needs neither root nor a wrapper.
//
//	ctx = confine.FromFile(ctx)       // before the drivers are opened
//	rules, _ := confine.RulesOf(ctx)  // in a driver; nil unless its servers are to be confined
//	done, err := rules.Restrict(dirs) // on a thread of its own, which then starts the server
//
// Reading files, UDP and Unix sockets are not restricted. Package loopback checks the input itself, on every system.
package confine

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/runenv"
)

// WritableVariable is the environment variable that lists further paths for [Allow], separated as in PATH.
const WritableVariable = "SLOTDIFF_ALLOW_WRITE"

// FromFile returns a context whose servers get an input from a file. The drivers that are opened in it confine their servers.
func FromFile(ctx context.Context) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Confinement.FromFile = true })
}

// Allow returns a context in which confined servers may also write at and below some paths, which must exist.
func Allow(ctx context.Context, paths ...string) (context.Context, error) {
	writable := slices.Clone(runenv.Of(ctx).Confinement.Writable)
	for _, path := range paths {
		if _, err := os.Stat(path); err != nil {
			return ctx, fmt.Errorf("%w; create it first, or name its folder", err)
		}
		path, err := filepath.Abs(path)
		if err != nil {
			return ctx, err
		}
		if !slices.Contains(writable, path) {
			writable = append(writable, path)
		}
	}
	return runenv.With(ctx, func(env *runenv.Env) { env.Confinement.Writable = writable }), nil
}

// AllowVacant returns a context in which confined servers may also dial some ports, unless another program listens on them. A case that dials such
// a port then sees a refused connection, as it does without confinement.
func AllowVacant(ctx context.Context, ports ...uint16) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Confinement.Vacant = slices.Concat(env.Confinement.Vacant, ports) })
}

// Off returns a context in which no server is confined.
func Off(ctx context.Context) context.Context {
	return runenv.With(ctx, func(env *runenv.Env) { env.Confinement.Off = true })
}

// Flags returns the flags that give another command the same confinement.
func Flags(ctx context.Context) (words []string) {
	c := runenv.Of(ctx).Confinement
	if c.Off {
		words = append(words, "--unconfined")
	}
	for _, path := range c.Writable {
		words = append(words, "--allow-write", path)
	}
	return words
}

// Gap returns why if the servers of ctx get an input from a file, and otherwise "". It is for a driver that cannot confine its servers.
func Gap(ctx context.Context, why string) string {
	if !runenv.Of(ctx).Confinement.FromFile {
		return ""
	}
	return why
}

// Rules say what the servers of one driver may do besides writing in their folders and dialing the run's ports.
type Rules struct {
	// Writable are the files and folders in which the servers may write too.
	Writable []string
	// OwnPorts is set for a server that listens on ports of its own choice, as a proxy does for its backend. It may dial every port on which no
	// other program listened when it started.
	OwnPorts bool
	// AnyPort lifts the limit on ports.
	AnyPort bool

	vacant []uint16
}

// RulesOf returns the rules for the servers of ctx, or nil if they are not confined. If they get an input from a file, and the rules are missing or
// leave something open, gap says why.
func RulesOf(ctx context.Context) (r *Rules, gap string) {
	env := runenv.Of(ctx)
	c := env.Confinement
	if !c.FromFile {
		return nil, ""
	}
	if c.Off {
		return nil, "--unconfined was given"
	}
	limitsFiles, limitsPorts := support()
	if !limitsFiles {
		return nil, "this system lacks Landlock, which Linux has since 6.2"
	}
	r = &Rules{Writable: slices.Concat(c.Writable, filepath.SplitList(os.Getenv(WritableVariable))), vacant: c.Vacant}
	switch {
	case env.Isolated: // the network namespace has no other program's ports
		r.AnyPort = true
	case !limitsPorts:
		r.AnyPort = true
		gap = "it can dial any port, because Landlock limits ports only since Linux 6.7"
	case len(env.AllowedNets) > 0: // Landlock knows ports, but no addresses
		r.AnyPort = true
		gap = "it can dial any port, because --allow-net was given"
	}
	return r, gap
}

// Outputs returns the folders in which an environment tells the runtimes of coverage and the sanitizers to write. dir is the server's working directory.
func Outputs(env []string, dir string) (folders []string) {
	add := func(path string) {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		for strings.Contains(path, "%") { // the runtime fills in a pattern such as %p, and makes the folders
			path = filepath.Dir(path)
		}
		_ = os.MkdirAll(path, 0o755) // the kernel has rules only for what exists, and the runtime reports a folder that cannot be made
		folders = append(folders, path)
	}
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		switch {
		case value == "":
		case name == "GOCOVERDIR", name == "GCOV_PREFIX":
			add(value)
		case name == "LLVM_PROFILE_FILE":
			add(filepath.Dir(value))
		case strings.HasSuffix(name, "SAN_OPTIONS"), name == "GORACE":
			for option := range strings.FieldsFuncSeq(value, func(r rune) bool { return strings.ContainsRune(":, ", r) }) {
				if path, ok := strings.CutPrefix(option, "log_path="); ok && strings.Contains(path, "/") {
					add(filepath.Dir(strings.Trim(path, `"'`)))
				}
			}
		}
	}
	return folders
}
