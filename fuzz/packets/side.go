package packets

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/feature"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// replyTimeout is how long a side may take for one answer before it is asked whether it lives. It is only spent when
// something is wrong.
const replyTimeout = 10 * time.Second

// side is one node with the connections that an episode has to it.
type side struct {
	name   string // "oracle" or "target"
	driver oracle.Driver
	gaps   *gaps // of the target, on both sides
	node   oracle.Node
	client *client.Conn
	ear    listener
	terms
	links [linkCount]*conn
	// port and cport are the node's own.
	port, cport uint16
	// names folds what the node is called, under the id named.
	names *strings.Replacer
	named bus.ID
	// out is what is still to be written to outLink.
	out     []byte
	outLink Link
	// within is how long an answer is waited for in this play, and quit is closed when nobody waits for the play any more.
	within time.Duration
	quit   <-chan struct{}
	// broken is what the node showed last that no cluster node may show.
	broken error
	// pristine is what the node shows of itself when it has just been started and reset, but for its id.
	pristine string
	// counted is how many packets the node had counted when it had met the actors.
	counted uint64
	// anyID takes every link that is dialled if the node does not say its id. It is for a lane with one side.
	anyID bool
	// adopted is the number of the link that is each actor's in link.
	adopted [actorCount]int

	mu      sync.Mutex      // also of the in links of links
	inbound [actorCount]int // links that the node dialled in this episode
	newest  [actorCount]*conn
	came    chan struct{} // closed and replaced when one comes
}

// directives of every node of a fuzzed side.
func directives() [][2]string {
	return [][2]string{
		{"cluster-node-timeout", fmt.Sprint(nodeTimeout)},
		// A node that became a replica stays one: elections have timers.
		{noFailover, "yes"},
	}
}

const noFailover = "cluster-replica-no-failover"

// directives are those of the side's nodes. The oracle does without the flag nofailover if the target has to.
func (s *side) directives() [][2]string {
	if s.name == sideNames[1] {
		return s.gaps.directives()
	}
	return s.gaps.sharedDirectives()
}

// launch starts a new node and connects to it.
func (s *side) launch(ctx context.Context, name string) error {
	s.stop()
	spec := oracle.NodeSpec{Name: name, Directives: s.directives()}
	if s.gaps.StartsFull && !s.gaps.Lacks.Has(feature.NodesConf) && s.driver.Capabilities().Has(oracle.CapFiles) {
		spec.Files = map[string][]byte{"nodes.conf": []byte(emptyConf())}
	}
	n, err := s.driver.Start(ctx, spec)
	if err != nil {
		return err
	}
	s.node, s.pristine, s.names = n, "", nil
	s.port, s.cport = n.Addr().Port(), n.BusAddr().Port()
	return s.connect()
}

// start launches a node with its listener.
func (s *side) start(ctx context.Context, name string) error {
	if err := s.launch(ctx, name); err != nil || s.gaps.lacks("PSUBSCRIBE") {
		return err
	}
	s.ear.fold, s.ear.noShards = s.fold, s.gaps.lacks("SSUBSCRIBE")
	return s.ear.open(s.node.Addr())
}

// startAnew takes the place of a reset. It starts nodes until one has an id that [side.renew] would take, or it seems that none will.
func (s *side) startAnew(ctx context.Context, name string) error {
	for try := 1; ; try++ {
		if err := s.start(ctx, name); err != nil {
			return err
		}
		id, err := s.myID()
		if err != nil || middling(id[:]) || try == 8 {
			s.hangUp(id)
			return err
		}
	}
}

// middling reports whether an id sorts among those of episodes as nodeID does.
func middling(id []byte) bool { return '4' <= id[0] && id[0] <= 'e' }

// connect opens the connection for commands.
func (s *side) connect() (err error) {
	s.client, err = client.Dial(context.Background(), s.node.Addr(), replyTimeout)
	return err
}

func (s *side) stop() {
	s.hangUp(bus.ID{})
	s.client.Close()
	s.client = nil
	s.ear.close()
	if s.node != nil {
		_ = s.node.Stop() // what is left, the driver's Close ends
		s.node = nil
	}
}

// hangUp closes all links. From now on the node is known by id, and what it dialled under another is not taken.
func (s *side) hangUp(id bus.ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, c := range s.links {
		if c != nil {
			c.close()
			s.links[i] = nil
		}
	}
	s.out = s.out[:0]
	s.id = id
	for a := range s.newest {
		if c := s.newest[a]; c != nil {
			c.close()
		}
		s.newest[a], s.inbound[a], s.adopted[a] = nil, 0, 0
	}
}

// ask sends commands in one go and reads their replies.
func (s *side) ask(cmds ...[]string) ([]resp.Value, error) {
	r, err := s.client.Pipeline(cmds...)
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", s.name, strings.Join(cmds[0], " "), err)
	}
	return r, nil
}

// grow waits until a node that was just started counts the masters with slots.
func (s *side) grow(ctx context.Context) error {
	if _, err := s.ask([]string{"CLUSTER", "ADDSLOTSRANGE", "0", "0"}); err != nil {
		return err
	}
	look := time.NewTicker(age / 100)
	defer look.Stop()
	for deadline := time.Now().Add(replyTimeout); ; {
		r, err := s.ask([]string{"CLUSTER", "INFO"})
		switch {
		case err != nil:
			return err
		case strings.Contains(string(r[0].Str), "cluster_size:1\r"):
			return nil
		case time.Now().After(deadline):
			return fmt.Errorf("%s: a new node does not count itself", s.name)
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// order gives the node a command with canonical ids and ports. With what it changes its listener may subscribe to more.
func (s *side) order(args []string) (resp.Value, error) {
	real := make([]string, len(args))
	for i, a := range args {
		real[i] = s.text(a)
	}
	r, err := s.ask(real)
	if err != nil {
		return resp.Value{}, err
	}
	if err := s.ear.follow(); err != nil {
		return resp.Value{}, fmt.Errorf("%s: %w", s.name, err)
	}
	return r[0], nil
}

// scrub are commands that give a node back what packets in its own name have changed of it, and CLUSTER RESET
// HARD leaves: a setting is applied when it changes. What a setting that a server does not have would change, it does not have either.
var scrub = func() (cmds [][]string) {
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

// renew makes the node forget everything until its new id stands to the ids of episodes as nodeID does, which are those of actors and what
// corpora have in packets: 1111..., 3333..., ffff...: of two nodes with one config epoch the id decides who takes another.
func (s *side) renew() error {
	for {
		r, err := s.ask([]string{"CLUSTER", "RESET", "HARD"}, []string{"CLUSTER", "MYID"})
		if err != nil {
			return err
		}
		id := r[1].Str
		switch {
		case r[0].IsError() || len(id) != bus.IDLen:
			return fmt.Errorf("%s: CLUSTER RESET HARD: %s, then the id is %q", s.name, resp.Text(r[0]), id)
		case middling(id):
			return nil
		}
	}
}

// reset makes the node forget everything and learns its new id. What remains must be what it was after its start.
func (s *side) reset() error {
	if err := s.renew(); err != nil {
		return err
	}
	cmds := slices.Clip(scrub)
	r, err := s.ask(append(cmds, []string{"CLUSTER", "MYID"}, []string{"CLUSTER", "NODES"}, []string{"CLUSTER", "SHARDS"}, []string{"ROLE"})...)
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
	if !slices.Equal(roleLines(r[3]), []string{"master"}) || len(r[0].Str) != bus.IDLen || strings.Count(nodes, "\n") != 1 || !strings.Contains(nodes, "myself,master,nofailover") {
		return fmt.Errorf("%s: CLUSTER RESET HARD leaves %q", s.name, nodes)
	}
	s.hangUp(bus.ID(r[0].Str))
	if err := s.ear.forget(); err != nil {
		return fmt.Errorf("%s: %w", s.name, err)
	}
	// Without the time at which others have heard of the node, which some versions take over and keep, and without the id of its shard.
	now := strings.Join(s.canonical("CLUSTER NODES", textLines(nodes)), "\n") + "\n" +
		hexID.ReplaceAllString(strings.Join(s.canonical("CLUSTER SHARDS", textLines(resp.Text(r[2]))), "\n"), "<id>")
	if s.pristine == "" {
		s.pristine = now
	}
	if now != s.pristine {
		return fmt.Errorf("%s: CLUSTER RESET HARD leaves %s", s.name, firstDifference(s.pristine, now))
	}
	return nil
}

// accept takes a link to an actor if it is the node, under the id that it has now, who dialled.
func (s *side) accept(a int, c *conn, id bus.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.id != id && (!s.anyID || s.id != nodeID) {
		return false
	}
	if old := s.newest[a]; old != nil && old != s.links[Link{a, In}.index()] {
		old.close()
	}
	s.newest[a] = c
	s.inbound[a]++
	close(s.came)
	s.came = make(chan struct{})
	return true
}

// dialTime is how long a node may take to dial again: ticks of a machine under load.
const dialTime = 3 * time.Second

var errNoDial = errors.New("the node does not dial")

// awaitDial waits for the nth link that the node dials to an actor, and makes it the actor's in link.
func (s *side) awaitDial(a, n int, within time.Duration) error {
	timeout := time.NewTimer(within)
	defer timeout.Stop()
	for {
		s.mu.Lock()
		c, have, came := s.newest[a], s.inbound[a], s.came
		s.mu.Unlock()
		if have >= n {
			s.mu.Lock()
			defer s.mu.Unlock()
			if old := s.links[Link{a, In}.index()]; old != nil && old != c {
				old.close()
			}
			s.links[Link{a, In}.index()], s.adopted[a] = c, have
			return nil
		}
		select {
		case <-came:
		case <-timeout.C:
			return errNoDial
		case <-s.quit:
			return errNoDial
		}
	}
}

func (s *side) dial(l Link) error {
	s.hang(l)
	dialer := net.Dialer{Timeout: replyTimeout, KeepAlive: -1} // keep-alive costs four system calls for a link that lasts a moment
	nc, err := dialer.Dial("tcp", s.node.BusAddr().String())
	if err != nil {
		return err
	}
	s.links[l.index()] = &conn{nc: nc}
	return nil
}

func (s *side) hang(l Link) {
	if c := s.links[l.index()]; c != nil {
		c.close()
		s.links[l.index()] = nil
	}
}

// closeWrite tells the node that nothing more comes on a link.
func (s *side) closeWrite(l Link) {
	if c := s.links[l.index()]; c != nil {
		_ = c.nc.(*net.TCPConn).CloseWrite()
	}
}

// queue takes a canonical frame in this side's terms, to be written with what comes behind it.
func (s *side) queue(st *step) {
	if s.links[st.link.index()] == nil {
		return
	}
	if st.link != s.outLink || len(s.out) > segmentBytes {
		s.flush()
	}
	s.outLink = st.link
	if st.times > 1 || len(st.cuts) == 0 {
		for range max(1, st.times) {
			s.out = localise(s.out, st.frame, &s.terms)
		}
		return
	}
	s.flush()
	s.out = localise(s.out, st.frame, &s.terms)
	whole, from := s.out, 0
	for _, cut := range st.cuts {
		if cut > from && cut < len(whole) {
			s.out = whole[from:cut]
			s.flush()
			from = cut
		}
	}
	s.out = append(whole[:0], whole[from:]...)
}

// flush writes what is queued. A link that is gone is told by who reads it.
func (s *side) flush() {
	if c := s.links[s.outLink.index()]; c != nil && len(s.out) > 0 {
		_ = c.nc.SetWriteDeadline(time.Now().Add(replyTimeout))
		_, _ = c.nc.Write(s.out)
	}
	s.out = s.out[:0]
}

// await reads until n frames have come on a link, or, with gone, until the node has closed it. It reports
// what was missing.
func (s *side) await(l Link, n int, gone bool, within time.Duration) error {
	if c := s.links[l.index()]; c != nil {
		return c.await(n, gone, within, s.quit)
	}
	return fmt.Errorf("there is no link %s", l)
}

const receivedField = "cluster_stats_messages_received:"

// received is how many packets the node says that it has counted.
func (s *side) received() (uint64, error) {
	r, err := s.ask([]string{"CLUSTER", "INFO"})
	if err != nil {
		return 0, err
	}
	_, after, _ := strings.Cut(string(r[0].Str), receivedField)
	digits, _, _ := strings.Cut(after, "\r")
	return strconv.ParseUint(digits, 10, 64)
}

// awaitReceived asks until the node has counted n packets since it met the actors. Nobody but them sends it any, and it counts
// a packet before it handles it and answers no one in between.
func (s *side) awaitReceived(n uint64, within time.Duration) error {
	for deadline := time.Now().Add(within); ; {
		have, err := s.received()
		switch {
		case err != nil:
			return err
		case have >= s.counted+n:
			return nil
		case time.Now().After(deadline) || over(s.quit):
			return fmt.Errorf("%d packets of %d received", have-s.counted, n)
		}
	}
}
