//go:build slow

package external_test

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/external"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// running starts a Redis as a user would, for a test with a state directory of its own.
func running(t *testing.T, redis oracle.Driver, directives ...[2]string) netip.AddrPort {
	t.Helper()
	return oracletest.Start(t, redis, oracle.NodeSpec{Name: "a", Directives: directives}).Addr()
}

func ownState(t *testing.T) oracle.Driver {
	t.Helper()
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	return oracletest.Redis(t)
}

func text(t *testing.T, a netip.AddrPort, args ...any) string {
	t.Helper()
	return fmt.Sprint(do(t, a, args...))
}

// follow makes a server the replica of another.
func follow(t *testing.T, replica, master netip.AddrPort) {
	t.Helper()
	do(t, replica, "CLUSTER", "MEET", "127.0.0.1", master.Port())
	c, id := probe.Client(replica), text(t, master, "CLUSTER", "MYID")
	defer c.Close()
	for deadline := time.Now().Add(time.Minute); c.ClusterReplicate(t.Context(), id).Err() != nil; {
		if time.Now().After(deadline) {
			t.Fatal("the servers do not meet")
		}
	}
}

func open(t *testing.T, addrs ...netip.AddrPort) *external.Addresses {
	t.Helper()
	d, err := external.Open(t.Context(), addrs)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// take starts a node that is never stopped, as in a run that is killed.
func take(t *testing.T, a netip.AddrPort) {
	t.Helper()
	if _, err := open(t, a).Start(t.Context(), oracle.NodeSpec{Name: "n", Relapses: true}); err != nil {
		t.Fatal(err)
	}
}

func wantRefused(t *testing.T, want string, addrs ...netip.AddrPort) {
	t.Helper()
	if _, err := external.Open(t.Context(), addrs); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("want %q: %v", want, err)
	}
}

func TestServerInUseIsRefused(t *testing.T) {
	redis := ownState(t)
	master, replica := running(t, redis), running(t, redis)
	do(t, master, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	id := text(t, master, "CLUSTER", "MYID")
	wantRefused(t, "it owns slots", master)
	follow(t, replica, master)
	wantRefused(t, "it knows other nodes", replica)
	wantRefused(t, "it knows other nodes", replica, master)
	if nodes := text(t, master, "CLUSTER", "NODES"); !strings.Contains(nodes, id) || !strings.Contains(nodes, "0-16383") {
		t.Errorf("the master has changed: %s", nodes)
	}

	plain := running(t, redis, [2]string{"cluster-enabled", "no"})
	do(t, plain, "FUNCTION", "LOAD", "#!lua name=mine\nredis.register_function('f', function() end)")
	wantRefused(t, "it has functions", plain)
	do(t, plain, "FUNCTION", "FLUSH")
	do(t, plain, "REPLICAOF", "127.0.0.1", master.Port())
	wantRefused(t, "it knows other nodes", plain)
}

func TestReplicaIsReset(t *testing.T) {
	redis := ownState(t)
	master := running(t, redis)
	for mode, becomeReplica := range map[string]func(netip.AddrPort){
		"yes": func(a netip.AddrPort) { follow(t, a, master) },
		"no":  func(a netip.AddrPort) { do(t, a, "REPLICAOF", "127.0.0.1", master.Port()) },
	} {
		a := running(t, redis, [2]string{"cluster-enabled", mode})
		d := open(t, a)
		oracletest.Start(t, d, oracle.NodeSpec{Name: "n"})
		becomeReplica(a)
		if err := d.Close(); err != nil {
			t.Errorf("cluster-enabled %s: %v", mode, err)
		}
		if role := text(t, a, "ROLE"); !strings.HasPrefix(role, "[master") {
			t.Errorf("cluster-enabled %s: the role is %s", mode, role)
		}
	}
}

func TestOnlyWhatAKilledRunHasLeftIsReset(t *testing.T) {
	redis := ownState(t)
	master, replica := running(t, redis), running(t, redis)
	take(t, master)
	take(t, replica)
	do(t, master, "CLUSTER", "ADDSLOTS", 1)
	follow(t, replica, master)
	d := open(t, replica)
	oracletest.Start(t, d, oracle.NodeSpec{Name: "n"})
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}

	// After a complete run, the server is the user's again.
	do(t, replica, "CLUSTER", "ADDSLOTS", 2)
	wantRefused(t, "it owns slots", replica)

	// So is one that has joined the user's cluster since a run was killed.
	joined := running(t, redis)
	take(t, joined)
	follow(t, joined, running(t, redis))
	wantRefused(t, "it knows other nodes", joined)
}

func TestFixedTopologyIsKept(t *testing.T) {
	a := running(t, ownState(t))
	do(t, a, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	do(t, a, "ACL", "SETUSER", "default", "-cluster|delslots", "-cluster|forget")
	wantRefused(t, "it owns slots", a) // a case could still reset it
	do(t, a, "ACL", "SETUSER", "default", "-cluster", "+cluster|nodes")
	d := open(t, a)
	oracletest.Start(t, d, oracle.NodeSpec{Name: "n"})
	if err := d.Close(); err != nil {
		t.Error(err)
	}
	if nodes := text(t, a, "CLUSTER", "NODES"); !strings.Contains(nodes, "0-16383") {
		t.Errorf("the slots are gone: %s", nodes)
	}
}

func TestFailedResetDoesNotBlameTheServer(t *testing.T) {
	a := running(t, ownState(t))
	d := open(t, a)
	do(t, a, "ACL", "SETUSER", "default", "-flushall", "-flushdb", "-keys")
	_, err := d.Start(t.Context(), oracle.NodeSpec{Name: "n"})
	if failed, ok := errors.AsType[*oracle.StartError](err); !ok || failed.OfServer() {
		t.Errorf("want an error that does not blame the server: %v", err)
	}
}
