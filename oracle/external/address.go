package external

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/confine"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Addresses is a driver for servers that are already running. Starting a node empties and resets one of them, and stopping the node makes
// it available again.
type Addresses struct {
	id   oracle.Identity
	caps oracle.Capabilities

	// fixed has the servers whose topology is the user's and cannot be changed. They are only emptied.
	fixed map[netip.AddrPort]bool

	mu      sync.Mutex
	free    []netip.AddrPort
	used    map[*node]struct{}
	claimed map[netip.AddrPort]bool
}

var (
	_ oracle.Driver  = (*Addresses)(nil)
	_ oracle.Limited = (*Addresses)(nil)
)

// Open checks that each address answers PING, holds no keys and is not in use. All must be the same product and version.
func Open(ctx context.Context, addrs []netip.AddrPort) (*Addresses, error) {
	d := &Addresses{
		used: map[*node]struct{}{}, fixed: map[netip.AddrPort]bool{}, claimed: map[netip.AddrPort]bool{}, caps: oracle.CapDebug | oracle.CapConf,
	}
	if len(addrs) == 0 {
		return nil, errors.New("no server address given")
	}
	for i, a := range addrs {
		if !a.Addr().IsLoopback() {
			return nil, fmt.Errorf("address %s: not on loopback", a)
		}
		if !a.Addr().Is4() {
			return nil, fmt.Errorf("address %s: cases run over IPv4; use 127.0.0.1", a)
		}
		if slices.Contains(addrs[:i], a) {
			return nil, fmt.Errorf("address %s: given twice", a)
		}
		id, caps, err := survey(ctx, a)
		if err == nil {
			d.fixed[a], err = checkUnused(ctx, a, addrs)
		}
		if err != nil {
			return nil, fmt.Errorf("address %s: %w", a, err)
		}
		if i > 0 && id.Short() != d.id.Short() {
			return nil, fmt.Errorf("address %s: is %s, but %s is %s; all addresses must run the same product and version",
				a, id.Short(), addrs[0], d.id.Short())
		}
		d.caps &= caps
		d.id = id
		d.free = append(d.free, a)
	}
	if len(addrs) > 1 {
		d.caps |= oracle.CapMany // up to Limit
	}
	d.id.How = oracle.Address
	d.id.Unconfined = confine.Gap(ctx, "slotdiff has not started it")
	d.id.Source = strings.TrimPrefix(oracle.Spec{Kind: oracle.SpecAddr, Addrs: addrs}.String(), "addr:")
	return d, nil
}

func survey(ctx context.Context, a netip.AddrPort) (id oracle.Identity, caps oracle.Capabilities, err error) {
	ctx, cancel := clock.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := launch.Ping(ctx, a, false); errors.Is(err, launch.ErrNotListening) {
		return id, 0, errors.New("connection refused: no server listens there")
	} else if err != nil {
		return id, 0, err
	}
	if err := checkEmpty(ctx, a); err != nil {
		return id, 0, err
	}
	caps = oracle.CapDebug | oracle.CapConf
	if v, err := launch.Ask(ctx, a, "DEBUG", "SLEEP", "0"); err != nil || v.IsError() {
		caps &^= oracle.CapDebug // Redis has it off by default, and only a restart turns it on
	}
	if v, err := launch.Ask(ctx, a, "CONFIG", "GET", "cluster-node-timeout"); err != nil || v.IsError() {
		caps &^= oracle.CapConf
	}
	return launch.Describe(ctx, a, "server").Identity(), caps, nil
}

// checkEmpty refuses a server that holds keys, or that cannot show that it holds none.
func checkEmpty(ctx context.Context, a netip.AddrPort) error {
	keys, err := countKeys(ctx, a)
	if err != nil {
		return fmt.Errorf("%w, so it may hold data, and slotdiff empties the servers it tests: start it with cmd: instead", err)
	}
	if keys > 0 {
		return fmt.Errorf("it holds %d keys, and slotdiff empties the servers it tests: use an empty server", keys)
	}
	return nil
}

// countKeys counts the keys of all databases that INFO lists, and at least those of the first.
func countKeys(ctx context.Context, a netip.AddrPort) (keys int64, err error) {
	if v, err := launch.Ask(ctx, a, "INFO", "keyspace"); err == nil {
		for _, m := range keyspaceLine.FindAllSubmatch(v.Str, -1) {
			n, _ := strconv.ParseInt(string(m[1]), 10, 64) // the pattern admits only numbers
			keys += n
		}
	}
	if v, err := launch.Ask(ctx, a, "DBSIZE"); err == nil && v.Kind == resp.Integer {
		return max(keys, v.Int), nil
	}
	if v, err := launch.Ask(ctx, a, "KEYS", "*"); err == nil && v.Kind == resp.Array {
		return max(keys, int64(len(v.Elems))), nil
	}
	return 0, errors.New("it answers neither DBSIZE nor KEYS")
}

var keyspaceLine = lazyre.New(`(?m)^db\d+:keys=(\d{1,15})`)

// Identity implements oracle.Driver.
func (d *Addresses) Identity() oracle.Identity { return d.id }

// Capabilities implements oracle.Driver.
func (d *Addresses) Capabilities() oracle.Capabilities { return d.caps }

// Limit implements oracle.Limited.
func (d *Addresses) Limit() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.free) + len(d.used)
}

func (d *Addresses) need(c oracle.Capabilities, detail string) error {
	return &oracle.NeedError{Need: c, Driver: d.id.Short() + " (" + string(d.id.How) + ")", Detail: detail}
}

// Start implements oracle.Driver. It takes the next free server, empties and resets it, and applies the directives with CONFIG SET.
func (d *Addresses) Start(ctx context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	if oracle.SetsPlace(spec.Directives) {
		return nil, d.need(oracle.CapFresh, "the case chooses where the node listens, which cannot be undone")
	}
	if err := oracle.CheckDirectives(spec.Directives); err != nil {
		return nil, &oracle.StartError{Node: spec.Name, Stage: "configure", Cause: err}
	}
	if len(spec.Files) > 0 {
		return nil, d.need(oracle.CapFiles, "the case provides files for the node")
	}
	d.mu.Lock()
	if len(d.free) == 0 {
		n := len(d.used)
		d.mu.Unlock()
		return nil, d.need(oracle.CapMany, fmt.Sprintf("%d addresses were given, all are in use", n))
	}
	n := &node{d: d, name: spec.Name, addr: d.free[0], done: make(chan struct{}), stop: make(chan struct{})}
	d.free = d.free[1:]
	d.used[n], d.claimed[n.addr] = struct{}{}, !d.fixed[n.addr]
	d.mu.Unlock()
	if err := n.prepare(ctx, spec); err != nil {
		return nil, errors.Join(err, n.Stop())
	}
	n.watching.Go(n.watch)
	if !spec.Relapses {
		n.watching.Go(func() { n.ctl.rejoin(n.stop) })
	}
	return n, nil
}

// Close implements oracle.Driver.
func (d *Addresses) Close() error {
	d.mu.Lock()
	left := slices.Collect(maps.Keys(d.used))
	claimed := maps.Clone(d.claimed)
	clear(d.claimed)
	d.mu.Unlock()
	err := launch.EndAll(left, (*node).Stop)
	ctx, cancel := clock.WithTimeout(context.Background(), resetTime)
	defer cancel()
	for a, isClaimed := range claimed {
		if isClaimed {
			release(ctx, a)
		}
	}
	return err
}

// resetTime bounds the commands that give a server back.
const resetTime = 5 * time.Second

type node struct {
	d    *Addresses
	name string
	addr netip.AddrPort
	bus  netip.AddrPort

	ctl      controller // nil until prepared
	done     chan struct{}
	stop     chan struct{}
	stopOnce sync.Once
	stopErr  error
	watching sync.WaitGroup

	mu  sync.Mutex
	err error
}

func (n *node) prepare(ctx context.Context, spec oracle.NodeSpec) error {
	fail := func(cause error) error {
		// The error has no Addr, which would blame the server: the case has sent it nothing yet.
		return &oracle.StartError{Node: n.name, Stage: "reset", Cause: fmt.Errorf("%w; restart the server at %s with no data", cause, n.addr)}
	}
	ctl, err := takeOver(ctx, n.addr, n.d.fixed[n.addr])
	if err != nil {
		return fail(err)
	}
	n.ctl = ctl
	if err := ctl.wipe(ctx); err != nil {
		return fail(err)
	}
	n.claim(ctx)
	ctl.resetStats(ctx)
	for _, d := range spec.Directives {
		if !ctl.hasDirective(d[0]) {
			return n.d.need(oracle.CapConf, fmt.Sprintf("the server has no directive %s", d[0]))
		}
		if err := ctl.setDirective(ctx, d[0], d[1]); err != nil {
			return n.d.need(oracle.CapConf, fmt.Sprintf("CONFIG SET %s %s: %v", d[0], d[1], err))
		}
	}
	n.bus = netip.AddrPortFrom(n.addr.Addr(), busPort(ctl.clusterNodes(ctx), n.addr.Port()))
	return nil
}

// claim records that whatever topology the server gets is slotdiff's. A reset or a topology hook gives it a new id, so it is claimed anew after each.
func (n *node) claim(ctx context.Context) {
	if !n.d.fixed[n.addr] {
		claim(ctx, n.addr)
	}
}

// ownBusPort captures the port after the "@" in the myself line of CLUSTER NODES.
var ownBusPort = lazyre.New(`(?m)^\S+ +[^\s@]*@(\d+)\S* +\S*\bmyself\b`)

// busPort returns the bus port that a server reports. If there is none, it returns the usual one, although the server may not listen there.
func busPort(nodes string, client uint16) uint16 {
	if m := ownBusPort.FindStringSubmatch(nodes); m != nil {
		if port, err := strconv.ParseUint(m[1], 10, 16); err == nil && uint16(port) != client {
			return uint16(port)
		}
	}
	return uint16(min(int(client)+oracle.BusOffset, math.MaxUint16))
}

// watch holds a connection open, and considers the server dead if it breaks and cannot be reopened.
func (n *node) watch() {
	for {
		c, err := resources.Noted(net.DialTimeout("tcp", n.addr.String(), 2*time.Second))
		if err != nil {
			n.mu.Lock()
			n.err = oracle.NewExitError(n.name, err.Error(), "")
			n.mu.Unlock()
			close(n.done)
			return
		}
		broken := make(chan struct{})
		go func() {
			defer close(broken)
			// Nothing is ever sent on it, so a read returns only when it closes.
			var b [1]byte
			_, _ = c.Read(b[:])
		}()
		select {
		case <-n.stop:
			c.Close()
			<-broken
			close(n.done)
			return
		case <-broken:
			c.Close()
		}
	}
}

func (n *node) Name() string            { return n.name }
func (n *node) Addr() netip.AddrPort    { return n.addr }
func (n *node) BusAddr() netip.AddrPort { return n.bus }
func (n *node) Conf() string            { return "" }
func (n *node) Log() string             { return "" }
func (n *node) Done() <-chan struct{}   { return n.done }

func (n *node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.err
}

func (n *node) ReadFile(name string) ([]byte, error) {
	return nil, n.d.need(oracle.CapFiles, name)
}

func (n *node) WriteFile(name string, _ []byte) error { return n.d.need(oracle.CapFiles, name) }
func (n *node) Kill() error                           { return n.d.need(oracle.CapKill, "") }
func (n *node) Restart(context.Context) error         { return n.d.need(oracle.CapRestart, "") }
func (n *node) Pause() error                          { return n.d.need(oracle.CapPause, "") }
func (*node) AllowExit(bool)                          {} // the engines judge the exit of a server that slotdiff has not started
func (n *node) Resume() error                         { return n.d.need(oracle.CapPause, "") }

// Stop empties the server, restores its directives and users, and makes it available again.
func (n *node) Stop() error {
	n.stopOnce.Do(func() {
		close(n.stop)
		n.watching.Wait()
		ctx, cancel := clock.WithTimeout(context.Background(), resetTime)
		defer cancel()
		if n.ctl != nil && n.Err() == nil {
			n.stopErr = n.ctl.giveBack(ctx)
			n.claim(ctx)
			if n.stopErr != nil {
				n.stopErr = fmt.Errorf("node %s: reset %s: %w", n.name, n.addr, n.stopErr)
			}
		}
		n.d.mu.Lock()
		defer n.d.mu.Unlock()
		delete(n.d.used, n)
		n.d.free = append(n.d.free, n.addr)
	})
	return n.stopErr
}
