package live

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/cluster/plan"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/resources"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle"
)

// Server is a product with what it was found to support.
type Server struct {
	Driver oracle.Driver
	feature.Server
	// Hook is the user's topology hook. It is empty for a server that has Redis's CLUSTER commands.
	Hook string
	// TurnLimit is how much real time one of its turns in virtual time may take on an idle machine.
	TurnLimit time.Duration

	// tls is the TLS configuration of its nodes, or nil.
	tls *transport.TLS
	// refused are the directives that the server is started without.
	refused map[string]bool
	// busRelay and dataRelay say whether its bus and its replication links can be routed through relays.
	busRelay, dataRelay bool
	// exportsSlots is set if it has Valkey's atomic migration, CLUSTER MIGRATESLOTS, in place of Redis's.
	exportsSlots bool
	// library is what it preloads in virtual time. [Server.TakeTurns] sets it.
	library string
}

// tuning makes a cluster react quickly.
var tuning = [][2]string{
	{"cluster-ping-interval", "300"},
	{"repl-diskless-sync-delay", "0"},
	{"appendfsync", "no"}, // the write reaches the kernel before the reply, which is enough to survive SIGKILL
}

const (
	validityFactor   = "cluster-replica-validity-factor"
	migrationBarrier = "cluster-migration-barrier"
)

// The directives that route a node's links through its relays.
const (
	announceIP  = "cluster-announce-ip"
	announceBus = "cluster-announce-bus-port"
	sourceAddr  = "bind-source-addr"
)

// Probe finds out how a server can be configured. found is the result of the feature probe.
func Probe(ctx context.Context, d oracle.Driver, found feature.Server, hook string) (*Server, error) {
	s := &Server{Driver: d, Server: found, Hook: hook, TurnLimit: turnLimit, tls: transport.In(ctx), refused: map[string]bool{}}
	if err := Unsuited(d, found, hook); err != nil {
		return nil, err
	}
	ctx = register.Probing(ctx, "the probe of fuzz cluster", func(ctx context.Context, d oracle.Driver) { _, _ = Probe(ctx, d, found, hook) })
	front, err := oracle.AcquirePort()
	if err != nil {
		return nil, err
	}
	defer front.Release()
	all := slices.Concat(tuning, s.relayDirectives(0, loopback(front.Client()), loopback(front.Bus())), timingDirectives(1000, 0, 1))
	for _, setting := range plan.Settings {
		all = append(all, [2]string{setting.Name, setting.Values[0]})
	}
	if found.Lacks.Has(feature.RedisConf) {
		for _, d := range all {
			s.refused[d[0]] = true
		}
		return s, nil
	}
	n, err := feature.Start(ctx, d, oracle.NodeSpec{Name: "probe", Directives: all})
	if err != nil {
		s.tryEach(ctx, all)
		if n, err = feature.Start(ctx, d, oracle.NodeSpec{Name: "probe", Directives: s.accepted(all)}); err != nil {
			return nil, err
		}
	}
	return s, errors.Join(s.inspect(ctx, n, front), n.Stop())
}

// Unsuited says why no cluster can be made of a server, or returns nil.
func Unsuited(d oracle.Driver, found feature.Server, hook string) error {
	name := d.Identity().Short()
	const needed = oracle.CapMany | oracle.CapFresh | oracle.CapKill | oracle.CapRestart
	switch {
	case !d.Capabilities().Has(needed):
		return fmt.Errorf("%s: slotdiff must start and kill the nodes itself; name a cmd:, process: or container: server", name)
	case found.Missing&client.NoClusterNodes != 0:
		return fmt.Errorf("%s lacks CLUSTER NODES, from which the state of the cluster is read", name)
	case found.Lacks.Has(feature.Admin) && hook == "":
		return fmt.Errorf("%s lacks CLUSTER ADDSLOTS and MEET; pass --topology-hook to form its clusters (see docs/reference/porting.md)", name)
	}
	return nil
}

// Apart returns an error if two nodes did not meet in the probe. A cluster of them would then most likely time out while forming.
func Apart(found feature.Server, hook string) error {
	if found.Lacks.Has(feature.Meet) && hook == "" {
		return errors.New("the nodes do not know each other after CLUSTER MEET; pass --topology-hook to form their clusters")
	}
	return nil
}

// tryEach finds the directives that keep the server from starting.
func (s *Server) tryEach(ctx context.Context, directives [][2]string) {
	var mu sync.Mutex
	_ = each(ctx, directives, func(d [2]string) error {
		err := register.TryStart(ctx, s.Driver, oracle.NodeSpec{Name: "probe", Directives: [][2]string{d}})
		mu.Lock()
		defer mu.Unlock()
		s.refused[d[0]] = err != nil
		return nil
	})
}

// inspect detects how the node migrates slots, and whether it does what the relay directives say. An incomplete server may accept them and ignore
// them.
func (s *Server) inspect(ctx context.Context, n oracle.Node, front *oracle.Port) error {
	conn, err := client.Dial(ctx, n.Addr(), 10*time.Second)
	if err != nil {
		return err
	}
	defer conn.Close()
	replies, err := conn.Pipeline([]string{"CLUSTER", "NODES"}, []string{"CONFIG", "GET", sourceAddr},
		[]string{"CLUSTER", "GETSLOTMIGRATIONS"}, []string{"CLUSTER", "MIGRATION", "STATUS", "ALL"})
	if err != nil {
		return err
	}
	// The node is asked, because a target's Lacks leaves out what the oracle lacks too.
	s.exportsSlots = !replies[2].IsError() && replies[3].IsError()
	nodes, source := string(replies[0].Str), sourceOf(0).String()
	bySource := len(replies[1].Elems) == 2 && string(replies[1].Elems[1].Str) == source && !s.refused[announceIP] && canBind(ctx, source)
	s.busRelay = s.Hook == "" && strings.Contains(nodes, fmt.Sprintf("@%d", front.Bus())) && (bySource || !s.Lacks.Has(feature.Bus))
	s.dataRelay = s.busRelay && bySource && strings.Contains(nodes, fmt.Sprintf(":%d@", front.Client()))
	s.refused[sourceAddr] = !bySource
	return nil
}

// canBind is false on systems such as macOS, where only 127.0.0.1 is configured.
func canBind(ctx context.Context, ip string) bool {
	l, err := resources.Noted(new(net.ListenConfig).Listen(ctx, "tcp4", ip+":0"))
	return err == nil && l.Close() == nil
}

func (s *Server) accepted(directives [][2]string) [][2]string {
	return slices.DeleteFunc(slices.Clone(directives), func(d [2]string) bool { return s.refused[d[0]] })
}

// announcePort is the directive that routes a node's replicas through its relay.
func (s *Server) announcePort() string {
	if s.tls != nil {
		return "cluster-announce-tls-port"
	}
	return "cluster-announce-port"
}

func (s *Server) relayDirectives(node int, front, bus netip.AddrPort) [][2]string {
	return append(s.announceDirectives(front, bus), [2]string{sourceAddr, sourceOf(node).String()})
}

func (s *Server) announceDirectives(front, bus netip.AddrPort) [][2]string {
	return [][2]string{
		{announceIP, front.Addr().String()},
		{s.announcePort(), strconv.Itoa(int(front.Port()))},
		{announceBus, strconv.Itoa(int(bus.Port()))},
	}
}

func timingDirectives(timeout int64, validity, barrier int) [][2]string {
	return [][2]string{
		{"cluster-node-timeout", strconv.FormatInt(timeout, 10)},
		{validityFactor, strconv.Itoa(validity)},
		{migrationBarrier, strconv.Itoa(barrier)},
	}
}

// Wants returns the features that the server lacks and has no substitute for.
func (s *Server) Wants() feature.Set {
	if s.exportsSlots {
		return s.Lacks &^ feature.AtomicMigration
	}
	return s.Lacks
}

// Unsupported returns the faults that cannot be injected into this server, each with the reason.
func (s *Server) Unsupported() map[plan.Faults]string {
	why := map[plan.Faults]string{}
	for fault := plan.Faults(1); fault < plan.All; fault <<= 1 {
		if missing := s.Wants() & fault.Features(); missing != 0 {
			why[fault] = "it lacks " + missing.Title()
		}
	}
	if !s.Driver.Capabilities().Has(oracle.CapPause) {
		why[plan.Pause] = "its nodes cannot be paused"
	}
	if !s.busRelay {
		why[plan.Partition|plan.Delay|plan.Lag] = "its bus cannot be relayed, which needs " + announceBus + " and no topology hook"
	} else if !s.dataRelay {
		why[plan.Lag] = "its replication links cannot be relayed, which needs " + s.announcePort() + " and " + sourceAddr
	}
	return why
}

// CanMove reports whether its nodes can be given other addresses, and be introduced again.
func (s *Server) CanMove() bool {
	return s.Hook == "" && s.Lacks&(feature.Admin|feature.Bus|feature.NodesConf) == 0 && s.Driver.Capabilities().Has(oracle.CapFiles) &&
		s.Driver.Identity().How != oracle.Container
}

// CanAnnounce reports whether its nodes can have IP addresses of their own. They must announce those, and the machine must have them.
func (s *Server) CanAnnounce() bool { return s.dataRelay }

// MigratesLike reports whether nodes of the two servers can migrate slots to each other atomically, provided that each can at all.
func (s *Server) MigratesLike(other *Server) bool { return s.exportsSlots == other.exportsSlots }

// each calls f for all items at once, and joins the errors.
func each[T any](ctx context.Context, items []T, f func(T) error) error {
	errs := make([]error, len(items))
	var wg clock.Group
	for i, item := range items {
		wg.Go(ctx, func() { errs[i] = f(item) })
	}
	wg.Wait()
	return errors.Join(errs...)
}
