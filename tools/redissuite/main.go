// Command redissuite runs Redis's own tests of cluster mode on real Redis and on the bundled node and prints both results.
//
//	go run ./tools/redissuite                      # all of tests/unit/cluster
//	go run ./tools/redissuite unit/cluster/links   # one unit
//	go run ./tools/redissuite 'cluster/tests/*'    # failover, resharding and replica migration on 20 nodes
//	go run ./tools/redissuite 'unit/type/*'        # those for servers without a cluster, on a node that owns every slot
//	go run ./tools/redissuite 'integration/*'      # persistence and replication, on standalone servers with one database
//	go run ./tools/redissuite -test '/failover' unit/cluster/atomic-slot-migration    # the tests whose names match
//	go run ./tools/redissuite -server mixed unit/cluster/atomic-slot-migration    # on clusters of which every second node is Redis
//
// The tests come from the source of the Redis version that slotdiff compares with. Every unit runs in a network namespace that has only
// loopback. The command needs Linux, tclsh and Debian's packages. It exits with 1 if the node fails a test that Redis passes and that
// known.txt does not list, or passes one that it does list.
package main

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slotdiff/slotdiff/oracle/provision"
)

func main() {
	jobs := flag.Int("j", 2, "units that run at once")
	var o options
	flag.StringVar(&o.logs, "logs", "", "write the output of every unit to this directory")
	only := flag.String("server", "both", "redis, slotnode, both, or mixed: clusters with nodes of both")
	flag.StringVar(&o.tests, "test", "", "run the test of this name or, with a leading /, those that match an expression")
	flag.StringVar(&o.skip, "skip", "", "skip tests, named as for -test")
	flag.DurationVar(&o.timeout, "timeout", 20*time.Minute, "give up on a unit after this long")
	flag.Parse()
	if dir := os.Getenv(inside); dir != "" {
		fail(runInside(dir, flag.Args()))
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ok, err := run(ctx, flag.Args(), *only, o, *jobs)
	fail(err)
	if !ok {
		os.Exit(1)
	}
}

func fail(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "redissuite:", err)
		os.Exit(3)
	}
}

// run runs the units on the selected servers and prints the table. It returns true if there is no unexpected result.
func run(ctx context.Context, units []string, only string, o options, jobs int) (bool, error) {
	if _, err := exec.LookPath("tclsh"); err != nil {
		return false, fmt.Errorf("the tests are written in Tcl: install tclsh (Debian's package tcl): %w", err)
	}
	progress := provision.Progress(func(s string) { fmt.Fprintln(os.Stderr, s) })
	redis, err := provision.Debian(ctx, provision.Baseline, progress)
	if err != nil {
		return false, err
	}
	source, err := provision.Source(ctx, provision.Want{Product: redis.Product, Version: redis.Version}, progress)
	if err != nil {
		return false, err
	}
	if units, err = expand(filepath.Join(source, "tests"), units); err != nil {
		return false, err
	}
	tmp, err := os.MkdirTemp("", "redissuite-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(tmp)

	var servers []*server
	for _, name := range []string{"redis", "slotnode", "mixed"} {
		if only != name && (only != "both" || name == "mixed") {
			continue
		}
		s := &server{name: name, dir: filepath.Join(tmp, name), results: make([]result, len(units))}
		if err := s.prepare(ctx, source, redis); err != nil {
			return false, fmt.Errorf("%s: %w", name, err)
		}
		servers = append(servers, s)
	}
	if len(servers) == 0 {
		return false, fmt.Errorf("unknown server %q; want redis, slotnode, both or mixed", only)
	}

	var group errgroup.Group
	group.SetLimit(max(jobs, 1))
	for i, unit := range units {
		for _, s := range servers {
			group.Go(func() error {
				s.results[i] = s.runUnit(ctx, unit, o)
				fmt.Fprintf(os.Stderr, "%s on %s: %s\n", unit, s.name, s.results[i])
				return ctx.Err()
			})
		}
	}
	if err := group.Wait(); err != nil {
		return false, err
	}
	return report(os.Stdout, units, servers)
}

// expand returns the units that match the patterns. The default is the cluster units.
func expand(tests string, patterns []string) (units []string, err error) {
	if len(patterns) == 0 {
		patterns = []string{"unit/cluster/*"}
	}
	for _, p := range patterns {
		files, err := fs.Glob(os.DirFS(tests), path.Clean(p)+".tcl")
		if err != nil || len(files) == 0 {
			return nil, fmt.Errorf("no unit matches %q: %w", p, cmp.Or(err, os.ErrNotExist))
		}
		for _, f := range files {
			units = append(units, strings.TrimSuffix(f, ".tcl"))
		}
	}
	return units, nil
}
