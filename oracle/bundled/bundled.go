// Package bundled runs slotdiff's own node through the process driver. Inside a checkout it builds cmd/slotnode,
// and fails if that does not compile. Elsewhere it re-executes the running program as a node.
//
// The package does not import the node. A program that can act as one declares that by calling Main.
package bundled

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"

	"github.com/slotdiff/slotdiff/internal/fileutil"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/rundir"
)

// asNode is the environment variable that makes this executable run as a node.
const asNode = "SLOTDIFF_AS_NODE"

var canBeNode bool

// Main lets the running executable act as a node. In a process that was started as a node, it calls node with redis-server's arguments
// (os.Args[1:]) and exits with the result; otherwise it returns. Call it first in main or TestMain.
func Main(node func(args []string) int) {
	canBeNode = true
	if os.Getenv(asNode) != "" {
		if err := os.Unsetenv(asNode); err != nil {
			panic("bundled: " + err.Error())
		}
		os.Exit(node(os.Args[1:]))
	}
}

// Product is the bundled node's name in an Identity. The version there is the Redis version that the node reports.
const Product = "slotnode"

// Driver is an oracle.Driver.
type Driver struct {
	*process.Driver
	built *rundir.Dir // the directory of the built program, or nil if none was built
}

// Open finds or builds the program and returns a driver for it.
func Open(ctx context.Context, extras process.Extras) (_ *Driver, err error) {
	d := new(Driver)
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("bundled node: %w", err), d.closeBuilt())
		}
	}()
	bin := process.Binary{Env: os.Environ(), Source: "cmd/slotnode"}
	var exe string
	if !canBeNode || insideCheckout() {
		if exe, err = d.build(ctx, extras.Counters != nil); err != nil {
			return nil, err
		}
	} else {
		if exe, err = os.Executable(); err != nil {
			return nil, err
		}
		if bin.Digest, err = cachedDigest(exe); err != nil {
			return nil, err
		}
		bin.Source = "this program"
		bin.Env = append(bin.Env, asNode+"=1")
	}
	d.Driver, err = openProgram(ctx, exe, bin, extras)
	return d, err
}

// OpenProgram returns a driver for an existing build of cmd/slotnode, such as one with injected faults. env is added to the environment of
// its processes.
func OpenProgram(ctx context.Context, exe string, env []string, progress func(string)) (*Driver, error) {
	inner, err := openProgram(ctx, exe, process.Binary{Env: append(os.Environ(), env...), Source: exe}, process.Extras{Progress: progress})
	if err != nil {
		return nil, fmt.Errorf("bundled node: %w", err)
	}
	return &Driver{Driver: inner}, nil
}

func openProgram(ctx context.Context, exe string, bin process.Binary, extras process.Extras) (_ *process.Driver, err error) {
	if bin.Digest == "" {
		if bin.Digest, err = fileutil.Digest(exe); err != nil {
			return nil, err
		}
	}
	bin.Argv = []string{exe}
	return process.Open(ctx, process.Options{
		Binary:  bin,
		Hosting: &process.Hosting{Argv: []string{exe, "--hosted"}}, // see HostedFlag in node/server
		How:     oracle.Bundled,
		Rename:  Product,
		BuildID: revision(),
		Extras:  extras,
	})
}

// Close implements oracle.Driver.
func (d *Driver) Close() error { return errors.Join(d.Driver.Close(), d.closeBuilt()) }

func (d *Driver) closeBuilt() error {
	if d.built == nil {
		return nil
	}
	return d.built.Close()
}

// build compiles cmd/slotnode in the module of the working directory and returns its path.
func (d *Driver) build(ctx context.Context, withCoverage bool) (exe string, err error) {
	if d.built, _, err = rundir.OpenOnDisk(); err != nil {
		return "", err
	}
	if withCoverage {
		return buildInto(ctx, d.built.Path(), []string{module + "/..."})
	}
	return buildInto(ctx, d.built.Path(), nil)
}

// buildInto returns the path of a hard link to the node in dir, which a later build does not affect. counted is as for [compile].
func buildInto(ctx context.Context, dir string, counted []string) (string, error) {
	kept, err := compile(ctx, "slotnode", counted...)
	if err != nil {
		return "", err
	}
	exe := filepath.Join(dir, "slotnode")
	if os.Link(kept, exe) != nil {
		exe = kept // on another file system; a later build replaces the file but not a running process
	}
	return exe, nil
}

// revision returns the commit that this program was built from, if known.
func revision() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	rev, dirty := "", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			rev = s.Value
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "+dirty"
		}
	}
	if rev == "" {
		return ""
	}
	return rev + dirty
}
