package bus

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// replyTimeout is how long a side may take to answer before its health is checked. Only failures wait that long.
const replyTimeout = 10 * time.Second

// side is one node with the connections that an episode has to it.
type side struct {
	name   string // "oracle" or "target"
	driver oracle.Driver
	gaps   *gaps // the target's, on both sides
	node   oracle.Node
	client *client.Conn
	sub    subscriber
	// launches counts the nodes so far. It seeds their IDs, with the side's name. Those must all differ, because an ID says
	// whose link an actor has accepted. Cases and comparisons have $a.id in their place.
	launches uint64
	// watchdog watches the node during an episode. It is nil for a node that has had none.
	watchdog *client.Watchdog
	busgen.Bindings
	links [busgen.LinkCount]*conn
	// port and cport are the node's own.
	port, cport uint16
	// names replaces the node's ID and ports with references. It is valid while named is the node's ID.
	names *strings.Replacer
	named bus.ID
	// out is queued for outLink.
	out     []byte
	outLink busgen.Link
	// within is the timeout for an answer in this run. quit is closed when the run is canceled.
	within time.Duration
	quit   <-chan struct{}
	// broken is the invariant that the last CLUSTER NODES violated, or nil.
	broken error
	// pristine is the node's state after its start and first reset, without its ID.
	pristine string
	// counted is the node's packet counter after the handshakes.
	counted uint64
	// anyID accepts every dialed link if the node does not report its ID. It is only for a lane with one side.
	anyID bool
	// adopted has, for each actor, the sequence number of its current in link.
	adopted [busgen.ActorCount]int

	mu      sync.Mutex             // also guards the in links in links
	inbound [busgen.ActorCount]int // links that the node dialed in this episode
	newest  [busgen.ActorCount]*conn
	newLink chan struct{} // closed and replaced when a link arrives
}

// directives returns the configuration of every fuzzed node.
func directives() [][2]string {
	return [][2]string{
		{"cluster-node-timeout", fmt.Sprint(busgen.NodeTimeout)},
		// Elections depend on timers, so a replica must stay a replica.
		{noFailover, "yes"},
	}
}

const noFailover = "cluster-replica-no-failover"

// directives returns the side's configuration. The oracle omits nofailover if the target has to.
func (s *side) directives() [][2]string {
	if s.name == sideNames[1] {
		return s.gaps.directives()
	}
	return s.gaps.sharedDirectives()
}

// background returns a context for connections to the node that no cancellation ends.
func (s *side) background() context.Context {
	if s.gaps == nil {
		return context.Background()
	}
	ctx := slowdown.With(context.Background(), s.gaps.factor)
	return transport.With(transport.WithDialer(ctx, s.gaps.dial), s.gaps.tls)
}

// addr returns the node's address. It is invalid if the node has been stopped.
func (s *side) addr() netip.AddrPort {
	if s.node == nil {
		return netip.AddrPort{}
	}
	return s.node.Addr()
}

// limit returns the deadline for something that the node must do within d.
func (s *side) limit(d time.Duration) clock.Deadline {
	return clock.Limit(s.background(), d, s.addr())
}

// connect opens the connection for commands.
func (s *side) connect() (err error) {
	s.client, err = client.Dial(s.background(), s.node.Addr(), replyTimeout)
	return err
}

func (s *side) stop() {
	s.watchdog.Stop()
	s.watchdog = nil
	s.closeLinks(bus.ID{})
	s.client.Close()
	s.client = nil
	s.sub.close()
	if s.node != nil {
		_ = s.node.Stop() // the driver's Close ends leftovers
		s.node = nil
	}
}

// hasCrashed reports whether the node has ended without being stopped.
func (s *side) hasCrashed() bool {
	if s.node == nil {
		return false
	}
	return oracle.HasFailed(client.Ended(s.node))
}

// closeLinks closes all links. From now on only links that the node dials under id are accepted.
func (s *side) closeLinks(id bus.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.links {
		s.closeLink(busgen.LinkAt(i))
	}
	s.out = s.out[:0]
	s.ID = id
	for a := range s.newest {
		if c := s.newest[a]; c != nil {
			c.close()
		}
		s.newest[a], s.inbound[a], s.adopted[a] = nil, 0, 0
	}
}

func (s *side) pipeline(cmds ...[]string) ([]resp.Value, error) {
	r, err := s.client.Pipeline(cmds...)
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", s.name, strings.Join(cmds[0], " "), err)
	}
	return r, nil
}

func (s *side) fold(text string) string {
	if s.names == nil || s.named != s.ID {
		s.named = s.ID
		s.names = strings.NewReplacer(
			string(s.ID[:]), "$a.id",
			fmt.Sprintf(":%d@%d", s.port, s.cport), ":$a.port@$a.cport",
			fmt.Sprintf(":%d\n", s.port), ":$a.port\n",
			// With TLS, nodes.conf has the port apart from the bus port.
			fmt.Sprintf("@%d,", s.cport), "@$a.cport,",
			fmt.Sprintf(",tls-port=%d,", s.port), ",tls-port=$a.port,",
		)
	}
	return s.names.Replace(text)
}

// lone returns the node as package state reads it.
func (s *side) lone() state.Lone {
	n := state.Lone{Name: "a", Conn: s.client, ID: string(s.ID[:]), Fold: s.fold, Keyless: true}
	if s.driver.Capabilities().Has(oracle.CapFiles) && s.gaps.savesConf() {
		n.NodesConf = func() ([]byte, error) { return s.node.ReadFile("nodes.conf") }
	}
	return n
}

// views returns [state.Lone.Views] with the subscriber's messages, and checks the invariants of CLUSTER NODES.
func (s *side) views(all bool) ([]state.View, error) {
	views, nodes, err := s.lone().Views(all)
	if err != nil {
		return nil, err
	}
	_, s.broken = client.ReadNodes(nodes)
	if broken, ok := errors.AsType[*client.Broken](s.broken); ok && broken.Announced {
		s.broken = nil // Redis shows it too, so it is only compared
	}
	err = s.sub.read()
	role := slices.IndexFunc(views, func(v state.View) bool { return v.Name == "role" })
	return slices.Insert(views, role+1, state.View{Name: "messages", Lines: s.sub.messages}), err
}

// awaitReady waits until a new node is old enough to compute the cluster size.
func (s *side) awaitReady(ctx context.Context) error {
	if _, err := s.pipeline([]string{"CLUSTER", "ADDSLOTSRANGE", "0", "0"}); err != nil {
		return err
	}
	look := time.NewTicker(busgen.MinNodeAge / 100)
	defer look.Stop()
	for deadline := s.limit(replyTimeout); ; {
		r, err := s.pipeline([]string{"CLUSTER", "INFO"})
		switch {
		case err != nil:
			return err
		case strings.Contains(string(r[0].Str), "cluster_size:1\r"):
			return nil
		case deadline.Passed():
			return fmt.Errorf("%s: CLUSTER INFO does not show cluster_size:1 within %v after a new node got a slot; fuzz garbage does not need that",
				s.name, replyTimeout)
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// execute sends a command with canonical IDs and ports, then subscribes to the shard channels that the node may have gained.
func (s *side) execute(args []string) (resp.Value, error) {
	r, err := s.pipeline(s.LocalArgs(args))
	if err != nil {
		return resp.Value{}, err
	}
	if err := s.sub.subscribeShards(); err != nil {
		return resp.Value{}, fmt.Errorf("%s: %w", s.name, err)
	}
	return r[0], nil
}

// restoreSettings undoes what packets with the node's own ID changed and CLUSTER RESET HARD keeps. Each setting is toggled, because Redis
// applies it only on a change. A server without the setting does not have that state either.
var restoreSettings = func() (cmds [][]string) {
	for _, c := range [][3]string{
		{"cluster-announce-ip", "127.0.0.9", ""},
		{"cluster-announce-port", "1", "0"},
		{"cluster-announce-bus-port", "1", "0"},
		{"cluster-announce-hostname", "x", ""},
		{"cluster-announce-human-nodename", "x", ""},
		{"cluster-replica-no-failover", "no", "yes"},
	} {
		cmds = append(cmds, []string{"CONFIG", "SET", c[0], c[1]}, []string{"CONFIG", "SET", c[0], c[2]})
	}
	return cmds
}()

// renew resets the node until its new ID sorts like [busgen.NodeID] among the IDs of the actors and the corpus (1111..., 3333...,
// ffff...). That order decides which node bumps its epoch after a collision. Only a hard reset clears the epochs, and the server then draws the ID.
func (s *side) renew() error {
	for {
		r, err := s.pipeline([]string{"CLUSTER", "RESET", "HARD"}, []string{"CLUSTER", "MYID"})
		if err != nil {
			return err
		}
		id := r[1].Str
		switch {
		case r[0].IsError() || len(id) != bus.IDLen:
			return fmt.Errorf("%s: CLUSTER RESET HARD: %s, then the id is %q", s.name, resp.Text(r[0]), id)
		case feature.SortsInTheMiddle(bus.ID(id)):
			return nil
		}
	}
}

// reset resets the node and learns its new ID. The remaining state must equal that after its start.
func (s *side) reset() error {
	if err := s.renew(); err != nil {
		return err
	}
	cmds := slices.Clip(restoreSettings)
	r, err := s.pipeline(append(cmds, []string{"CLUSTER", "MYID"}, []string{"CLUSTER", "NODES"}, []string{"CLUSTER", "SHARDS"},
		[]string{"ROLE"})...)
	if err != nil {
		return err
	}
	for i := range cmds {
		if r[i].IsError() && !strings.HasPrefix(resp.Text(r[i]), "-ERR Unknown option") {
			return fmt.Errorf("%s: %v: %s", s.name, cmds[i], resp.Text(r[i]))
		}
	}
	r = r[len(cmds):]
	nodes := string(r[1].Str)
	isMaster := len(r[3].Elems) > 0 && string(r[3].Elems[0].Str) == "master"
	knowsOnlyItself := strings.Count(nodes, "\n") == 1 && strings.Contains(nodes, "myself,master,nofailover")
	if !isMaster || len(r[0].Str) != bus.IDLen || !knowsOnlyItself {
		return fmt.Errorf("%s: CLUSTER RESET HARD leaves %q", s.name, nodes)
	}
	s.closeLinks(bus.ID(r[0].Str))
	if err := s.sub.forget(); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	// The comparison ignores the shard ID and the PONG time, which some versions adopt from gossip and keep.
	now := strings.Join(s.lone().Canonical("CLUSTER NODES", nodes), "\n") + "\n" +
		hexID.ReplaceAllString(strings.Join(s.lone().Canonical("CLUSTER SHARDS", resp.Text(r[2])), "\n"), "<id>")
	if s.pristine == "" {
		s.pristine = now
	}
	if now != s.pristine {
		return fmt.Errorf("%s: CLUSTER RESET HARD leaves %s", s.name, firstDifference(s.pristine, now))
	}
	return nil
}

// accept takes a link to an actor if the node dialed it under its current ID.
func (s *side) accept(a int, c *conn, id bus.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ID != id && (!s.anyID || s.ID != busgen.NodeID) {
		return false
	}
	if old := s.newest[a]; old != nil && old != s.links[busgen.Link{Actor: a, Which: busgen.In}.Index()] {
		old.close()
	}
	s.newest[a] = c
	s.inbound[a]++
	close(s.newLink)
	s.newLink = make(chan struct{})
	return true
}

// dialTime is how long a node may take to dial.
const dialTime = 3 * time.Second

var errNoDial = errors.New("the node does not dial")

// awaitDial waits for the nth link that the node dials to an actor, and makes it the actor's in link.
func (s *side) awaitDial(a, n int, within time.Duration) error {
	timeout, stop := s.limit(within).Timer()
	defer stop()
	for {
		s.mu.Lock()
		c, have, came := s.newest[a], s.inbound[a], s.newLink
		s.mu.Unlock()
		if have >= n {
			s.mu.Lock()
			defer s.mu.Unlock()
			if old := s.links[busgen.Link{Actor: a, Which: busgen.In}.Index()]; old != nil && old != c {
				old.close()
			}
			s.links[busgen.Link{Actor: a, Which: busgen.In}.Index()], s.adopted[a] = c, have
			return nil
		}
		select {
		case <-came:
		case <-timeout:
			return errNoDial
		case <-s.quit:
			return errNoDial
		}
	}
}

func (s *side) dial(l busgen.Link) error {
	s.closeLink(l)
	nc, err := transport.Dial(s.background(), s.node.BusAddr(), replyTimeout)
	if err != nil {
		return err
	}
	s.links[l.Index()] = &conn{nc: s.gaps.tls.Client(nc)}
	return nil
}

func (s *side) closeLink(l busgen.Link) {
	if c := s.links[l.Index()]; c != nil {
		c.close()
		s.links[l.Index()] = nil
	}
}

// closeWrite half-closes a link.
func (s *side) closeWrite(l busgen.Link) {
	if c := s.links[l.Index()]; c != nil {
		_ = c.nc.(interface{ CloseWrite() error }).CloseWrite()
	}
}

// queue localizes a step's frame and buffers it until the next flush.
func (s *side) queue(st *busgen.Step) {
	if s.links[st.Link.Index()] == nil {
		return
	}
	if st.Link != s.outLink || len(s.out) > busgen.SegmentBytes {
		s.flush()
	}
	s.outLink = st.Link
	if st.Times > 1 || len(st.Cuts) == 0 {
		for range max(1, st.Times) {
			s.out = busgen.Localize(s.out, st.Frame, &s.Bindings)
		}
		return
	}
	s.flush()
	s.out = busgen.Localize(s.out, st.Frame, &s.Bindings)
	frame, from := s.out, 0
	for _, cut := range st.Cuts {
		if cut > from && cut < len(frame) {
			s.out = frame[from:cut]
			s.flush()
			from = cut
		}
	}
	s.out = append(frame[:0], frame[from:]...)
}

// flush writes the queue. The next read reports a closed link.
func (s *side) flush() {
	if c := s.links[s.outLink.Index()]; c != nil && len(s.out) > 0 {
		_ = c.nc.SetWriteDeadline(s.limit(replyTimeout).Time())
		_, _ = c.nc.Write(s.out)
	}
	s.out = s.out[:0]
}

// await is [conn.await] on a link.
func (s *side) await(l busgen.Link, n int, untilClosed bool, within time.Duration) error {
	c := s.links[l.Index()]
	switch {
	case c == nil:
		return fmt.Errorf("there is no link %s", l)
	case !untilClosed && c.got >= n:
		return nil
	}
	return c.await(n, untilClosed, s.limit(within), s.quit)
}

const receivedField = "cluster_stats_messages_received:"

// received returns the node's count of received packets.
func (s *side) received() (uint64, error) {
	r, err := s.pipeline([]string{"CLUSTER", "INFO"})
	if err != nil {
		return 0, err
	}
	_, after, _ := strings.Cut(string(r[0].Str), receivedField)
	digits, _, _ := strings.Cut(after, "\r")
	return strconv.ParseUint(digits, 10, 64)
}

// awaitReceived polls until the node has counted n packets since the handshakes. Only the actors send it packets, and it serves no client
// between counting a packet and handling it.
func (s *side) awaitReceived(n uint64, within time.Duration) error {
	for deadline := s.limit(within); ; {
		have, err := s.received()
		switch {
		case err != nil:
			return err
		case have >= s.counted+n:
			return nil
		case deadline.Passed() || isClosed(s.quit):
			return fmt.Errorf("%d packets of %d received", have-s.counted, n)
		}
	}
}
