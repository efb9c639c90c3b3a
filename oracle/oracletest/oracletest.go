// Package oracletest provides real servers for tests. Concurrent tests share a driver, which is closed when the last of
// them ends.
//
// If no server is available, a test is skipped with the reason. With SLOTDIFF_REQUIRE_ORACLE=1 it fails instead, unless the
// reason is that Debian no longer ships the release: no commit could repair that. tools/pinned reports such releases.
package oracletest

import (
	"cmp"
	"context"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/process"
	"github.com/slotdiff/slotdiff/oracle/provision"
)

// RequireEnv is the environment variable that turns skips into failures.
const RequireEnv = "SLOTDIFF_REQUIRE_ORACLE"

// Unavailable skips the test, or fails it if an oracle is required and is still shipped.
func Unavailable(t testing.TB, err error) {
	t.Helper()
	// The error may be the output of another process, so its text counts.
	if os.Getenv(RequireEnv) == "1" && !strings.Contains(err.Error(), provision.ErrNotShipped.Error()) {
		t.Fatalf("%s=1, but no server is available: %v", RequireEnv, err)
	}
	t.Skipf("no server is available: %v", err)
}

// Redis returns a process driver for the release of Redis that the cases were recorded from. It is closed after the test.
func Redis(t testing.TB) oracle.Driver {
	t.Helper()
	return Server(t, oracle.BaselineProduct, oracle.BaselineVersion)
}

// Server returns a process driver for another product or version, such as "redis" "7.0" or "valkey" "9". A series stands for its
// pinned release, as in --oracle valkey@9.
func Server(t testing.TB, product, version string) oracle.Driver {
	t.Helper()
	w := pin(t, product, version)
	return share(t, w.String(), func(ctx context.Context) (oracle.Driver, error) {
		srv, err := provision.Find(ctx, w, func(line string) { t.Log(line) })
		if err != nil {
			return nil, err
		}
		return process.Open(ctx, process.Options{
			Binary:  process.Binary{Argv: srv.Argv, Source: srv.Source, Digest: srv.Digest},
			Product: srv.Product,
			Version: srv.Version,
		})
	})
}

// Release makes sure that the pinned release of a series is in the cache, for tests that name it as PRODUCT@VERSION. Such a name ignores
// the PATH.
func Release(t testing.TB, product, version string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	if _, err := provision.Get(ctx, pin(t, product, version), func(line string) { t.Log(line) }); err != nil {
		Unavailable(t, err)
	}
}

func pin(t testing.TB, product, version string) provision.Want {
	t.Helper()
	w, err := provision.Pin(provision.Want{Product: product, Version: version})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// Binary returns the baseline's executable, for tests that start it themselves.
func Binary(t testing.TB) process.Binary {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	srv, err := provision.Find(ctx, provision.Baseline, func(line string) { t.Log(line) })
	if err != nil {
		Unavailable(t, err)
	}
	return process.Binary{Argv: srv.Argv, Source: srv.Source, Digest: srv.Digest}
}

// Bundled returns a driver for slotdiff's own node.
func Bundled(t testing.TB) oracle.Driver {
	t.Helper()
	return share(t, "bundled", func(ctx context.Context) (oracle.Driver, error) {
		return bundled.Open(ctx, process.Extras{Progress: func(line string) { t.Log(line) }})
	})
}

// Start starts a node and stops it after the test.
func Start(t testing.TB, d oracle.Driver, spec oracle.NodeSpec) oracle.Node {
	t.Helper()
	spec.Name = cmp.Or(spec.Name, "a")
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	n, err := d.Start(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Error(err)
		}
	})
	return n
}

// startTimeout leaves time to download a server, or to build one.
const startTimeout = 8 * time.Minute

// shared is a driver in use by some tests.
type shared struct {
	users  int
	driver oracle.Driver
}

var (
	mu     sync.Mutex
	inUse  = map[string]*shared{}
	failed = map[string]error{} // a driver that failed to open is not retried
)

func share(t testing.TB, key string, open func(context.Context) (oracle.Driver, error)) oracle.Driver {
	t.Helper()
	mu.Lock()
	defer mu.Unlock()
	if err := failed[key]; err != nil {
		Unavailable(t, err)
	}
	s := inUse[key]
	if s == nil {
		ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
		defer cancel()
		d, err := open(ctx)
		if err != nil {
			failed[key] = err
			Unavailable(t, err)
		}
		s = &shared{driver: d}
		inUse[key] = s
	}
	s.users++
	t.Cleanup(func() {
		mu.Lock()
		defer mu.Unlock()
		if s.users--; s.users > 0 {
			return
		}
		delete(inUse, key)
		if err := s.driver.Close(); err != nil {
			t.Error(err)
		}
	})
	return s.driver
}
