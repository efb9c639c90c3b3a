package external

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle/internal/launch"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// This file decides whether a running server is in use. It sends nothing that changes a server.

// membership is what a server would lose in a reset, besides its keys.
type membership struct {
	// id is the node id or, without one, the id of the process. It is empty if the server gives neither.
	id string
	// peers are the client addresses of the other nodes that it knows. An address is invalid if the server does not give it.
	peers     []netip.AddrPort
	ownsSlots bool
	// hasFunctions is set if a library of functions is loaded.
	hasFunctions bool
}

func (m membership) isBare() bool { return len(m.peers) == 0 && !m.ownsSlots && !m.hasFunctions }

// checkUnused refuses a server that is in use. listed are all addresses of the run. fixed is set for a server whose topology is not slotdiff's, and that
// slotdiff can test without changing it.
func checkUnused(ctx context.Context, a netip.AddrPort, listed []netip.AddrPort) (fixed bool, err error) {
	m, err := readMembership(ctx, a)
	if err != nil || m.isBare() {
		return false, err
	}
	if isClaimed(a, m.id) && !slices.ContainsFunc(m.peers, func(peer netip.AddrPort) bool { return isForeign(ctx, peer) }) {
		return false, nil
	}
	const advice = "use a new server, or let slotdiff start one with cmd:PROGRAM"
	if m.hasFunctions {
		return false, errors.New("it has functions loaded, and slotdiff empties the servers it tests: " + advice)
	}
	unlisted := slices.ContainsFunc(m.peers, func(peer netip.AddrPort) bool { return !slices.Contains(listed, peer) })
	if !unlisted && hasFixedTopology(ctx, a) {
		return true, nil
	}
	if len(m.peers) > 0 {
		return false, fmt.Errorf("it knows other nodes (%d), and a reset would take it out of their cluster: %s", len(m.peers), advice)
	}
	return false, errors.New("it owns slots, and a reset would take them away: " + advice)
}

// isForeign reports whether a peer may be a node that slotdiff has not made. The puppets of a killed run no longer listen.
func isForeign(ctx context.Context, peer netip.AddrPort) bool {
	if !peer.IsValid() {
		return false
	}
	if !peer.Addr().IsLoopback() {
		return true
	}
	if launch.Refuses(peer) {
		return false
	}
	if !hasClaim(peer) { // slotdiff sends nothing to a server that it was never given
		return true
	}
	m, err := readMembership(ctx, peer)
	return err != nil || !isClaimed(peer, m.id)
}

func readMembership(ctx context.Context, a netip.AddrPort) (m membership, err error) {
	c := probe.ClientOver(transport.In(ctx), a)
	defer c.Close()
	ask := func(args ...any) any {
		reply, failure := c.Do(ctx, args...).Result()
		if failure != nil && !refused(failure) && err == nil {
			err = fmt.Errorf("%v: %w; slotdiff cannot check whether the server is in use", args, failure)
		}
		return reply
	}
	text := func(args ...any) string {
		s, _ := ask(args...).(string)
		return s
	}
	if !m.readNodes(text("CLUSTER", "NODES")) {
		m.id = text("CLUSTER", "MYID")
		ranges, _ := ask("CLUSTER", "SLOTS").([]any)
		m.readSlots(ranges, a)
		m.readClusterInfo(text("CLUSTER", "INFO"))
	}
	if m.id == "" {
		m.id = infoField(text("INFO", "server"), "run_id")
	}
	if len(m.peers) == 0 {
		m.readReplication(text("INFO", "replication"))
	}
	libraries, _ := ask("FUNCTION", "LIST").([]any)
	m.hasFunctions = len(libraries) > 0
	return m, err
}

// readNodes reads CLUSTER NODES, and reports whether it lists the server itself.
func (m *membership) readNodes(text string) (listsSelf bool) {
	const firstSlot = 8
	for line := range strings.Lines(text) {
		switch f := strings.Fields(line); {
		case len(f) < 3:
		case slices.Contains(strings.Split(f[2], ","), "myself"):
			m.id, m.ownsSlots, listsSelf = f[0], len(f) > firstSlot, true
		default:
			addr, _, _ := strings.Cut(f[1], "@")
			colon := strings.LastIndexByte(addr, ':')
			m.addPeer(addr[:max(0, colon)], addr[colon+1:])
		}
	}
	return listsSelf
}

// readSlots reads CLUSTER SLOTS. Any node with the server's own port counts as the server, which may announce another address than self.
func (m *membership) readSlots(ranges []any, self netip.AddrPort) {
	for _, r := range ranges {
		m.ownsSlots = true
		fields, _ := r.([]any)
		for _, field := range fields {
			if n, _ := field.([]any); len(n) >= 2 && n[1] != int64(self.Port()) {
				m.addPeer(fmt.Sprint(n[0]), fmt.Sprint(n[1]))
			}
		}
	}
}

func (m *membership) readClusterInfo(text string) {
	slots, _ := strconv.Atoi(infoField(text, "cluster_slots_assigned")) // a missing field counts as zero
	nodes, _ := strconv.Atoi(infoField(text, "cluster_known_nodes"))
	m.ownsSlots = m.ownsSlots || slots > 0
	if len(m.peers) == 0 && nodes > 1 {
		m.addPeer("", "")
	}
}

var replicaLine = lazyre.New(`(?m)^slave\d+:ip=([^,]*),port=(\d+)`)

// readReplication reads the master and the replicas of a server without cluster mode.
func (m *membership) readReplication(info string) {
	if isReplica(info) {
		m.addPeer(infoField(info, "master_host"), infoField(info, "master_port"))
	}
	for _, replica := range replicaLine.FindAllStringSubmatch(info, -1) {
		m.addPeer(replica[1], replica[2])
	}
}

func (m *membership) addPeer(host, port string) {
	ip, _ := netip.ParseAddr(strings.Replace(host, "localhost", "127.0.0.1", 1)) // it is invalid for any other name
	n, _ := strconv.ParseUint(port, 10, 16)
	if peer := netip.AddrPortFrom(ip, uint16(n)); !peer.IsValid() || !slices.Contains(m.peers, peer) {
		m.peers = append(m.peers, peer)
	}
}

// isReplica reads INFO replication.
func isReplica(info string) bool {
	role := infoField(info, "role")
	return role == "slave" || role == "replica"
}

func infoField(text, name string) string {
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// madeUp is a subcommand that no server has.
const madeUp = "NOSUCHSUBCOMMAND"

// hasFixedTopology reports whether a server is in cluster mode and lacks the commands with which a case could change its topology. It never runs CLUSTER
// RESET, not even with a wrong argument, which a server may ignore.
func hasFixedTopology(ctx context.Context, a netip.AddrPort) bool {
	c := probe.ClientOver(transport.In(ctx), a)
	defer c.Close()
	if c.Do(ctx, "CLUSTER", "NODES").Err() != nil && c.Do(ctx, "CLUSTER", "SLOTS").Err() != nil {
		return false
	}
	unknown := c.Do(ctx, "CLUSTER", madeUp, "x").Err()
	for _, sub := range []string{"DELSLOTS", "FORGET"} { // x is neither a slot nor a node
		err := c.Do(ctx, "CLUSTER", sub, "x").Err()
		if !refused(err) {
			return false
		}
		isLikeUnknown := unknown != nil && strings.ToUpper(err.Error()) == strings.ReplaceAll(strings.ToUpper(unknown.Error()), madeUp, sub)
		if !isLikeUnknown && !forbidsCommand.MatchString(err.Error()) {
			return false
		}
	}
	return !queues(ctx, a, "RESET") || queues(ctx, a, madeUp)
}

// forbidsCommand matches the errors of a server that knows a command and never runs it.
var forbidsCommand = lazyre.New(`(?i)unsupported|not (supported|implemented|allowed)|disabled|^NOPERM`)

// queues reports whether a server accepts a subcommand of CLUSTER in a transaction, which is then abandoned.
func queues(ctx context.Context, a netip.AddrPort, sub string) bool {
	client := probe.ClientOver(transport.In(ctx), a)
	defer client.Close()
	c := client.Conn()
	defer c.Close()
	answers := func(want string, args ...any) bool { return c.Do(ctx, args...).Val() == want }
	return answers("OK", "MULTI") && answers("QUEUED", "PING") && answers("QUEUED", "CLUSTER", sub)
}
