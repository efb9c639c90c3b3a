package topology

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Commands builds a topology with Redis's CLUSTER commands, as redis-cli --cluster does. It keeps no state: each build reads CLUSTER NODES
// and sends only what is still to do.
type Commands struct {
	// Login is the user and the password of each connection. It may be nil.
	Login []string
	// Serial avoids pipelines.
	Serial bool
	// Failures is shared by the builds of a run. It may be nil.
	Failures *Failures
}

const (
	// convergeTimeout bounds each wait for the nodes to agree.
	convergeTimeout = 20 * time.Second
	// hopelessWait replaces it where such builds have always failed.
	hopelessWait = time.Second
	// syncTimeout bounds the wait for a replica's first sync. It is no failure if that takes longer.
	syncTimeout = 8 * time.Second
	// pollInterval is the pause between two looks at a node.
	pollInterval = 25 * time.Millisecond
	// replyTimeout bounds each reply.
	replyTimeout = 10 * time.Second
)

// Build implements [Builder].
func (b Commands) Build(ctx context.Context, t Topology) error {
	c := &cluster{want: t, failures: b.Failures}
	for i := range t {
		m, err := b.dial(ctx, &t[i])
		if err != nil {
			return err
		}
		defer m.conn.Close()
		m.alone = len(t) == 1
		c.members = append(c.members, m)
	}
	// A node's own slots come first, so that it never announces slots that it is about to lose.
	for _, stage := range []func(context.Context, *member) error{
		c.announce, c.prepareAlone, c.release, c.meet, c.awaitMembers, c.claim, c.awaitOwners, c.replicate, c.awaitRoles, c.awaitSync, c.mark,
	} {
		for _, m := range c.members {
			if err := stage(ctx, m); err != nil {
				return err
			}
		}
	}
	b.Failures.built(t)
	return nil
}

func (b Commands) dial(ctx context.Context, n *Node) (*member, error) {
	conn, err := client.Dial(ctx, n.Addr, replyTimeout)
	if err != nil {
		return nil, err
	}
	conn.Serial = b.Serial
	if b.Login != nil {
		if _, err := conn.Do("AUTH", b.Login[0], b.Login[1]); err != nil {
			conn.Close()
			return nil, err
		}
	}
	return &member{Node: n, conn: conn}, nil
}

// cluster is one build in progress.
type cluster struct {
	want     Topology
	members  []*member
	failures *Failures
}

type member struct {
	*Node
	conn *client.Conn
	// alone is set if the topology has no other node. The last view then stays in seen until a command is sent or a wait needs a new one,
	// because CLUSTER NODES takes seconds on some servers.
	alone bool
	seen  Topology
}

// do sends a CLUSTER subcommand that must succeed.
func (m *member) do(args ...string) error { return m.doAll([][]string{args}) }

// doAll sends CLUSTER subcommands in pipelines.
func (m *member) doAll(commands [][]string) error {
	const window = 512
	for chunk := range slices.Chunk(commands, window) {
		m.seen = nil
		var batch [][]string
		for _, args := range chunk {
			batch = append(batch, append([]string{"CLUSTER"}, args...))
		}
		replies, err := m.conn.Pipeline(batch...)
		if err != nil {
			return err
		}
		for i, r := range replies {
			if r.IsError() {
				return &Error{Cause: "CLUSTER " + chunk[i][0] + " is refused", Detail: fmt.Sprintf("node %s: %+.200q", m.Name, r.Str), Refused: true}
			}
		}
	}
	return nil
}

// doAtomically is doAll in a transaction, so that no packet of the node shows a part of the change. A server without transactions gets the
// commands without one.
func (m *member) doAtomically(commands [][]string) error {
	begun, err := m.conn.Do("MULTI")
	if err != nil {
		return err
	}
	if err = m.doAll(commands); begun.IsError() {
		return err
	}
	replies, execErr := m.conn.Do("EXEC") // also after a refusal, to end the transaction
	if err == nil && (replies.IsError() || slices.ContainsFunc(replies.Elems, resp.Value.IsError)) {
		err = &Error{Cause: "a transaction of CLUSTER commands is refused", Detail: "node " + m.Name, Refused: true}
	}
	return cmp.Or(execErr, err)
}

// doSlots sends ADDSLOTS or DELSLOTS. It prefers the RANGE form, which a server may lack.
func (m *member) doSlots(subcommand string, slots slot.Set) error {
	if slots.Empty() {
		return nil
	}
	args := []string{subcommand + "RANGE"}
	for lo, hi := range slots.Ranges() {
		args = append(args, number(lo), number(hi))
	}
	if m.do(args...) == nil {
		return nil
	}
	args = []string{subcommand}
	for s := range slots.All() {
		args = append(args, number(s))
	}
	return m.do(args...)
}

func number(n uint16) string { return strconv.Itoa(int(n)) }

// These are the causes for a node that shows no view of itself.
const (
	unlisted   = "CLUSTER NODES does not list the node itself"
	unanswered = "CLUSTER NODES is refused"
)

// look returns the node's view and its own entry in it. A new replica cannot show them while it loads its master's data.
func (m *member) look(ctx context.Context) (v Topology, self *Node, err error) {
	if m.alone && len(m.seen) == 1 {
		return m.seen, m.seen.Node(m.ID), nil
	}
	var reply resp.Value
	_, err = poll(ctx, clock.Limit(ctx, convergeTimeout, m.Addr), func() (_ bool, err error) {
		reply, err = m.conn.Do("CLUSTER", "NODES")
		return !strings.HasPrefix(string(reply.Str), "LOADING"), err
	})
	if err != nil {
		return nil, nil, err
	}
	detail := fmt.Sprintf("node %s: %+.200q", m.Name, reply.Str)
	if reply.IsError() { // the node's id may be one that slotdiff has made up for want of this reply
		return nil, nil, &Error{Cause: unanswered, Detail: detail, Former: unlisted}
	}
	for line := range strings.Lines(client.Listing(reply)) {
		if why := client.UnreadableColumn(line); why != "" && strings.Contains(line, "myself") {
			return nil, nil, &Error{Cause: "CLUSTER NODES cannot be read: " + why, Detail: detail, Former: unlisted}
		}
	}
	v = viewOf(client.Listing(reply))
	if self = v.Node(m.ID); self == nil {
		return nil, nil, &Error{Cause: unlisted, Detail: detail}
	}
	m.seen = v
	return v, self, nil
}

func (c *cluster) announce(_ context.Context, m *member) error {
	if m.Hostname == "" {
		return nil
	}
	reply, err := m.conn.Do("CONFIG", "SET", "cluster-announce-hostname", m.Hostname)
	if err == nil && reply.IsError() {
		return &Error{Cause: "cluster-announce-hostname is refused", Detail: fmt.Sprintf("node %s: %+.200q", m.Name, reply.Str), Refused: true}
	}
	return err
}

// prepareAlone gives a node that has met nobody its epoch and its slots.
func (c *cluster) prepareAlone(ctx context.Context, m *member) error {
	v, self, err := m.look(ctx)
	if err != nil || len(v) > 1 {
		return err
	}
	if self.Epoch == 0 && m.Epoch > 0 && m.Master == "" {
		_ = m.do("SET-CONFIG-EPOCH", strconv.FormatUint(m.Epoch, 10)) // without it, the nodes settle their epochs themselves
	}
	if err := m.doSlots("DELSLOTS", self.Slots.Minus(&m.Slots)); err != nil {
		return err
	}
	return m.doSlots("ADDSLOTS", m.Slots.Minus(&self.Slots))
}

// release makes a node forget the owners of slots that are to have none. The owner goes first, or it would claim them again.
func (c *cluster) release(ctx context.Context, m *member) error {
	_, self, err := m.look(ctx)
	if err != nil {
		return err
	}
	served := c.served()
	return m.doSlots("DELSLOTS", self.Slots.Minus(&served))
}

func (c *cluster) served() (all slot.Set) {
	for _, m := range c.members {
		all = all.Union(&m.Slots)
	}
	return all
}

// meet introduces a node to the members before it, so that nobody waits for gossip.
func (c *cluster) meet(ctx context.Context, m *member) error {
	v, _, err := m.look(ctx)
	for _, other := range c.members {
		if err != nil || other == m {
			break
		}
		if v.Node(other.ID) != nil {
			continue
		}
		args := []string{"MEET", other.Addr.Addr().String(), number(other.Addr.Port())}
		if other.Bus.Port() != other.Addr.Port()+10000 {
			args = append(args, number(other.Bus.Port()))
		}
		err = m.do(args...)
	}
	return err
}

// await polls a node until what it says of every member satisfies agrees.
func (c *cluster) await(ctx context.Context, m *member, cause string, agrees func(want, seen *Node) bool) error {
	var behind string
	var gaveUp bool
	begun := clock.Of(ctx).Start()
	hopeful := c.limit(ctx, hopelessWait)
	done, err := poll(ctx, c.limit(ctx, convergeTimeout), func() (bool, error) {
		v, _, err := m.look(ctx)
		if err != nil {
			return false, err
		}
		for _, other := range c.members {
			if seen := v.Node(other.ID); seen == nil || !agrees(other.Node, seen) {
				behind, m.seen = other.Name, nil
				gaveUp = hopeful.Passed() && c.failures.hopeless(cause, c.want)
				return gaveUp, nil
			}
		}
		return true, nil
	})
	if err != nil {
		return err
	}
	if done && !gaveUp {
		return nil
	}
	c.failures.failed(cause, c.want)
	waited := begun.Elapsed().Round(time.Second)
	return &Error{Cause: cause, Detail: fmt.Sprintf("what node %s says of node %s, after %v", m.Name, behind, waited)}
}

// limit returns the deadline for something that the members must do within d.
func (c *cluster) limit(ctx context.Context, d time.Duration) clock.Deadline {
	return clock.ClusterLimit(ctx, d, c.want.addrs()...)
}

func poll(ctx context.Context, end clock.Deadline, look func() (bool, error)) (done bool, err error) {
	for interval := pollInterval; ; interval = min(interval*3/2, 8*pollInterval) {
		isLast := end.Left() < 0
		if done, err := look(); done || err != nil || isLast {
			return done, err
		}
		clock.Sleep(ctx, interval)
		if ctx.Err() != nil {
			return false, ctx.Err()
		}
	}
}

func (c *cluster) awaitMembers(ctx context.Context, m *member) error {
	if err := c.await(ctx, m, "nodes do not know each other after CLUSTER MEET", func(_, _ *Node) bool { return true }); err != nil {
		return err
	}
	return c.await(ctx, m, "nodes do not learn each other's host names", func(want, seen *Node) bool {
		return want.Hostname == "" || seen.Hostname == want.Hostname
	})
}

// claim makes a master take the slots that it does not have yet. A new node may learn a slot's owner between reading its view and
// ADDSLOTS, which it then refuses, so a refusal is retried once with a fresh view, and without a transaction.
func (c *cluster) claim(ctx context.Context, m *member) error {
	err := c.claimOnce(ctx, m, m.doAtomically)
	if _, refused := errors.AsType[*Error](err); refused {
		err = c.claimOnce(ctx, m, m.doAll)
	}
	return err
}

// claimOnce claims by the node's present view. For a slot with another owner it needs the highest epoch.
//
// All the slots of a master are claimed with sendAtOnce, as a puppet claims them in one packet. A master that lost them in parts would
// redirect its blocked clients before it becomes a replica, which ends their waits with another error.
func (c *cluster) claimOnce(ctx context.Context, m *member, sendAtOnce func([][]string) error) error {
	v, self, err := m.look(ctx)
	if err != nil {
		return err
	}
	wanted := m.Slots.Minus(&self.Slots)
	var commands [][]string
	send := m.doAll
	for _, owner := range v {
		taken := wanted.Intersect(&owner.Slots)
		if wanted = wanted.Minus(&taken); taken.Empty() {
			continue
		}
		if taken == owner.Slots {
			send = sendAtOnce
		}
		for s := range taken.All() {
			commands = append(commands, []string{"SETSLOT", number(s), "NODE", m.ID})
		}
		// The end of an import makes Redis announce its slots at once, instead of with its next ping.
		last := commands[len(commands)-1]
		commands = append(commands[:len(commands)-1], []string{"SETSLOT", last[1], "IMPORTING", owner.Name}, last)
	}
	if len(commands) > 0 {
		if err := c.awaitEpochs(ctx, m); err != nil {
			return err
		}
		_ = m.do("BUMPEPOCH") // without it, the end of the import must raise the epoch
		if err := send(commands); err != nil {
			return err
		}
	}
	return m.doSlots("ADDSLOTS", wanted)
}

// awaitEpochs waits until a node knows the epochs of the masters and no two are equal, so that it can outbid them all.
func (c *cluster) awaitEpochs(ctx context.Context, m *member) error {
	_, err := poll(ctx, c.limit(ctx, convergeTimeout), func() (bool, error) {
		v, _, err := m.look(ctx)
		taken := map[uint64]bool{}
		for _, other := range c.members {
			if err != nil {
				break
			}
			var own *Node
			if _, own, err = other.look(ctx); err != nil || own.Master != "" {
				continue
			}
			if seen := v.Node(other.ID); seen == nil || seen.Epoch != own.Epoch || taken[own.Epoch] {
				return false, nil
			}
			taken[own.Epoch] = true
		}
		return err == nil, err
	})
	return err
}

// awaitOwners also removes the slots without an owner from the node's view: Redis keeps an owner until another one claims the slot.
func (c *cluster) awaitOwners(ctx context.Context, m *member) error {
	v, _, err := m.look(ctx)
	if err != nil {
		return err
	}
	served := c.served()
	for _, seen := range v {
		if err := m.doSlots("DELSLOTS", seen.Slots.Minus(&served)); err != nil {
			return err
		}
	}
	return c.await(ctx, m, "nodes do not agree on the owners of the slots", func(want, seen *Node) bool {
		return seen.Slots.Intersect(&served) == want.Slots
	})
}

func (c *cluster) masterID(n *Node) string {
	if n.Master == "" {
		return ""
	}
	return c.want.Node(n.Master).ID
}

func (c *cluster) replicate(ctx context.Context, m *member) error {
	_, self, err := m.look(ctx)
	if err != nil || m.Master == "" || self.Master == c.masterID(m.Node) {
		return err
	}
	return m.do("REPLICATE", c.masterID(m.Node))
}

func (c *cluster) awaitRoles(ctx context.Context, m *member) error {
	return c.await(ctx, m, "nodes do not agree on their roles", func(want, seen *Node) bool { return seen.Master == c.masterID(want) })
}

func (c *cluster) awaitSync(ctx context.Context, m *member) error {
	if m.Master == "" {
		return nil
	}
	return AwaitSync(ctx, m.Addr, m.conn)
}

// AwaitSync waits a while for a replica's link to come up, so that its first sync does not fall into the middle of a case.
// A server that does not report the link is not waited for.
func AwaitSync(ctx context.Context, replica netip.AddrPort, conn *client.Conn) error {
	_, err := poll(ctx, clock.ClusterLimit(ctx, syncTimeout, replica), func() (bool, error) {
		reply, err := conn.Do("INFO", "replication")
		return !strings.Contains(string(reply.Str), "master_link_status:down"), err
	})
	return err
}

// mark opens and closes slots.
func (c *cluster) mark(ctx context.Context, m *member) error {
	_, self, err := m.look(ctx)
	if err != nil {
		return err
	}
	var closing, opening [][]string
	for _, side := range []struct {
		state      string
		want, seen map[uint16]string
	}{{"MIGRATING", m.Migrating, self.Migrating}, {"IMPORTING", m.Importing, self.Importing}} {
		for s := range side.seen {
			if side.want[s] == "" {
				closing = append(closing, []string{"SETSLOT", number(s), "STABLE"})
			}
		}
		for s, peer := range side.want {
			if id := c.want.Node(peer).ID; side.seen[s] != id {
				opening = append(opening, []string{"SETSLOT", number(s), side.state, id})
			}
		}
	}
	return m.doAll(append(closing, opening...))
}
