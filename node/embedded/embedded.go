// Package embedded runs a Redis Cluster of the bundled node inside a client's test. The cluster listens on free loopback ports, is ready
// when Start returns, and stops when the test ends. It needs no Redis and no other process.
package embedded

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/node/nodesconf"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Cluster is a running cluster. Its methods may be called from several goroutines.
type Cluster struct {
	dir        string
	masters    int
	nodes      []*node
	exits      chan struct{} // signaled when a node ends
	endReports func()        // ends reportStops; nil if it does not run

	mu     sync.Mutex // serializes Stop, Restart and Close
	closed bool
}

// TB is the part of testing.TB that [Start] uses.
type TB interface {
	Helper()
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
	Cleanup(f func())
}

// Start is [New] for a test. It fails the test if the cluster cannot start, and closes the cluster when the test ends.
func Start(t TB, masters, replicas int, directives ...string) *Cluster {
	t.Helper()
	c, err := New(masters, replicas, directives...)
	if err != nil {
		t.Fatalf("%v", err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Errorf("%v", err)
		}
	})
	return c
}

// readyTime is how long a cluster may take to become ready, even on a very busy machine.
const readyTime = 60 * time.Second

// New starts a cluster with the given number of masters, which share the slots, and of replicas per master. It returns when every node
// reports the cluster as up and lists every replica in CLUSTER SLOTS. Directives are lines of redis.conf for all nodes, such as
// "cluster-node-timeout 1000".
//
// If the directives define users, one of them must be allowed INFO, CLUSTER INFO, CLUSTER SHARDS, CONFIG GET and CONFIG SET, and with
// replicas one must be allowed PSYNC and REPLCONF. Their passwords must not be given as hashes. Otherwise New fails at once.
func New(masters, replicas int, directives ...string) (*Cluster, error) {
	if masters < 1 || replicas < 0 || masters > slot.Count {
		return nil, fmt.Errorf("embedded: %d masters with %d replicas each: want at least one master", masters, replicas)
	}
	for try := 1; ; try++ {
		c := &Cluster{masters: masters, exits: make(chan struct{}, 1)}
		err := c.start(masters*(1+replicas), directives)
		if err == nil {
			return c, nil
		}
		err = errors.Join(err, c.end())
		if !errors.Is(err, errPort) || try == 5 {
			return nil, fmt.Errorf("embedded: %w", err)
		}
	}
}

// errPort reports that another program took a port before its node could listen.
var errPort = errors.New("a port is taken")

func (c *Cluster) start(count int, directives []string) (err error) {
	if c.dir, err = os.MkdirTemp("", "slotnode-"); err != nil {
		return err
	}
	if err := c.allocate(count); err != nil {
		return err
	}
	for i, n := range c.nodes {
		n.dir, n.directives = filepath.Join(c.dir, fmt.Sprint(n.port)), strings.Join(directives, "\n")
		if err := errors.Join(os.Mkdir(n.dir, 0o700), n.start(c.conf(i))); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), readyTime)
	defer cancel()
	for _, n := range c.nodes {
		if err := n.ready(ctx, "CLUSTER INFO", "cluster_state:ok", fmt.Sprintf("cluster_known_nodes:%d", len(c.nodes))); err != nil {
			return err
		}
	}
	if len(c.nodes) > c.masters {
		if err := c.awaitOnline(ctx); err != nil {
			return err
		}
	}
	for _, n := range c.nodes {
		if _, err := n.ask("CONFIG", "SET", "cluster-node-timeout", n.timeout); err != nil {
			return err
		}
	}
	if !c.nodes[0].ownTimeout {
		var reports context.Context
		reports, c.endReports = context.WithCancel(context.Background())
		go c.reportStops(reports)
	}
	return nil
}

// allocate gives every node its id and two distinct ports.
func (c *Cluster) allocate(count int) error {
	for range count {
		n := &node{replicated: count > c.masters, caughtUp: make(chan struct{}), exits: c.exits}
		for _, port := range []*int{&n.port, &n.busPort} {
			l, err := net.Listen("tcp4", "127.0.0.1:0")
			if err != nil {
				return err
			}
			defer l.Close() // held until all ports are chosen, so that none repeats
			*port = l.Addr().(*net.TCPAddr).Port
		}
		var id [bus.IDLen / 2]byte
		rand.Read(id[:])
		n.id = bus.IDFrom(hex.EncodeToString(id[:]))
		c.nodes = append(c.nodes, n)
	}
	return nil
}

// conf returns a node's initial nodes.conf, in which it already knows all others.
func (c *Cluster) conf(self int) []byte {
	f := nodesconf.File{CurrentEpoch: uint64(c.masters)}
	for i, n := range c.nodes {
		line := nodesconf.Node{ID: n.id, IP: "127.0.0.1", Port: n.port, CPort: n.busPort, Connected: true}
		master := i % c.masters
		line.ShardID = c.nodes[master].id
		if i == master {
			line.Flags, line.ConfigEpoch, line.Slots = bus.FlagMaster, uint64(i+1), new(slot.Set)
			line.Slots.AddRange(uint16(i*slot.Count/c.masters), uint16((i+1)*slot.Count/c.masters-1))
		} else {
			line.Flags, line.Master = bus.FlagReplica, c.nodes[master].id
		}
		if i == self {
			line.Flags |= bus.FlagMyself
		}
		f.Nodes = append(f.Nodes, line)
	}
	return f.Append(nil)
}

// Addrs returns the client addresses of all nodes as HOST:PORT, masters first.
func (c *Cluster) Addrs() []string {
	out := make([]string, len(c.nodes))
	for i, n := range c.nodes {
		out[i] = n.addr()
	}
	return out
}

// Stop stops the node with the given address. A replica takes over only while a majority of the masters is running, so a failover needs
// at least three.
//
// A master that can be replaced counts as failed after half a second, and its replica takes over within about another second. The others
// detect any other failure after cluster-node-timeout. If a directive sets that timeout, it applies to all failures.
func (c *Cluster) Stop(addr string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	n, err := c.find(addr)
	if err != nil {
		return err
	}
	n.stop()
	return nil
}

// Restart starts a stopped node again, with the same address, id and files. A master that was replaced in the meantime becomes a replica.
// One that was not comes back without its keys, unless a directive such as "appendonly yes" has saved them.
//
// Like [New], Restart waits until the cluster is up and every replica is online, and fails if that takes a minute. While another node is
// still stopped, it waits only until this one has loaded its data.
func (c *Cluster) Restart(addr string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	n, err := c.find(addr)
	switch {
	case err != nil:
		return err
	case c.closed:
		return errors.New("embedded: the cluster is closed")
	case !n.ended():
		return fmt.Errorf("embedded: node %s is running; call Stop first", addr)
	case n.err != nil:
		return n.exitError()
	}
	ctx, cancel := context.WithTimeout(context.Background(), readyTime)
	defer cancel()
	err = n.restart(ctx)
	if err == nil && !slices.ContainsFunc(c.nodes, (*node).ended) {
		err = c.awaitOnline(ctx)
	}
	if err != nil {
		return fmt.Errorf("embedded: %w", err)
	}
	return nil
}

func (c *Cluster) find(addr string) (*node, error) {
	for _, n := range c.nodes {
		if n.addr() == addr {
			return n, nil
		}
	}
	return nil, fmt.Errorf("embedded: no node has the address %s; the addresses are %s", addr, strings.Join(c.Addrs(), " "))
}

// Close stops the cluster and removes its files. The error reports any nodes that had crashed.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	var errs []error
	for _, n := range c.nodes {
		if n.ended() && n.err != nil {
			errs = append(errs, n.exitError())
		}
	}
	return errors.Join(append(errs, c.end())...)
}

func (c *Cluster) end() error {
	if c.endReports != nil {
		c.endReports()
	}
	started := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n.cancel == nil })
	for _, n := range started {
		n.cancel() // all at once, or the remaining nodes would keep dialing the others
	}
	for _, n := range started {
		<-n.done
	}
	return os.RemoveAll(c.dir)
}
