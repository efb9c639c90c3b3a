//go:build slow

package confine_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/bundled"
	"github.com/slotdiff/slotdiff/oracle/confine"
	"github.com/slotdiff/slotdiff/oracle/external"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/probe"
	"github.com/slotdiff/slotdiff/oracle/process"
)

// These commands go straight to the servers, so nothing but the kernel stops them. Without confinement, the same commands must get through.
func TestServersReachOnlyTheirOwn(t *testing.T) {
	if _, gap := confine.RulesOf(confine.FromFile(t.Context())); gap != "" {
		t.Skip(gap)
	}
	t.Setenv(confine.WritableVariable, "")
	redis := func(ctx context.Context) (oracle.Driver, error) {
		return process.Open(ctx, process.Options{Binary: oracletest.Binary(t)})
	}
	command := func(ctx context.Context) (oracle.Driver, error) {
		return external.Command(ctx, append(oracletest.Binary(t).Argv, "{conf}"), process.Extras{})
	}
	node := func(ctx context.Context) (oracle.Driver, error) { return bundled.Open(ctx, process.Extras{}) }
	for _, tt := range []struct {
		name   string
		open   func(context.Context) (oracle.Driver, error)
		shared bool
	}{{"redis", redis, false}, {"command", command, false}, {"node", node, false}, {"host", node, true}} {
		for _, confined := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/confined=%v", tt.name, confined), func(t *testing.T) {
				ctx := t.Context()
				if confined {
					ctx = confine.FromFile(ctx)
				}
				listeners := []*net.TCPListener{listen(t), listenAmongRunPorts(t)}
				d, err := tt.open(ctx)
				if err != nil {
					t.Fatal(err)
				}
				tryToReach(t, setuptest.CloseAtEnd(t, d), listeners, tt.shared, !confined)
			})
		}
	}
}

// tryToReach has a server write to a foreign folder and dial some foreign listeners.
func tryToReach(t *testing.T, d oracle.Driver, listeners []*net.TCPListener, shared, wantReached bool) {
	t.Helper()
	spec := oracle.NodeSpec{Name: "a", Shared: shared, Directives: [][2]string{{"cluster-enabled", "no"}}}
	a := oracletest.Start(t, d, spec)
	peer := oracletest.Start(t, d, spec)
	c := probe.ClientOver(nil, a.Addr())
	defer c.Close()
	ctx := t.Context()
	for _, args := range [][]any{{"SET", "k", "v"}, {"SAVE"}, {"MIGRATE", "127.0.0.1", peer.Addr().Port(), "k", 0, 5000, "COPY"}} {
		if err := c.Do(ctx, args...).Err(); err != nil {
			t.Fatalf("%v: %v", args, err)
		}
	}
	for _, l := range listeners {
		port := l.Addr().(*net.TCPAddr).Port
		if err := c.Do(ctx, "MIGRATE", "127.0.0.1", port, "k", 0, 50, "COPY").Err(); err == nil {
			t.Error("a listener that never answers has taken a key")
		}
		if reached := hasConnection(t, l); reached != wantReached {
			t.Errorf("port %d reached: %v", port, reached)
		}
	}
	outside := t.TempDir()
	if err := c.Do(ctx, "CONFIG", "SET", "dir", outside).Err(); err != nil {
		t.Fatal(err)
	}
	saveErr := c.Do(ctx, "SAVE").Err()
	if _, err := os.Stat(filepath.Join(outside, "dump.rdb")); (err == nil) != wantReached {
		t.Errorf("a file outside the folder: %v; SAVE: %v", err, saveErr)
	}
}

func listen(t *testing.T) *net.TCPListener {
	t.Helper()
	l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	return setuptest.CloseAtEnd(t, l)
}

// listenAmongRunPorts listens on a port that a run could use, but none has reserved.
func listenAmongRunPorts(t *testing.T) *net.TCPListener {
	t.Helper()
	for port := oracle.PortMax; port >= oracle.PortMin; port-- {
		l, err := net.Listen("tcp4", "127.0.0.1:"+strconv.Itoa(port))
		if err != nil {
			continue
		}
		if oracle.IsForeignPort(uint16(port)) {
			return setuptest.CloseAtEnd(t, l.(*net.TCPListener))
		}
		l.Close()
	}
	t.Fatal("every port is reserved")
	return nil
}

// hasConnection reports whether somebody has connected. Connections are accepted in order, so the first is the test's own if nobody has.
func hasConnection(t *testing.T, l *net.TCPListener) bool {
	t.Helper()
	own, err := net.Dial("tcp4", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	first, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	return first.RemoteAddr().String() != own.LocalAddr().String()
}
