package feature

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/harness/observe/register"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/harness/peer/puppet"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const probeName = "the probe of features"

// probeTimeout bounds each question. They are asked concurrently, and only a server that stays silent uses it up.
const probeTimeout = 4 * time.Second

// Probe starts a node and finds out what it lacks. prepare, if not nil, is called with the node and its id, if it has one, before its
// commands are tried: some servers answer nothing before they have a topology.
//
// A crash or a hang is never taken for a missing feature, because a baseline could then accept it. The feature counts as present, and its cases
// report the failure.
func Probe(ctx context.Context, d oracle.Driver, prepare func(n oracle.Node, id string) error) (*Server, error) {
	ctx = register.Probing(ctx, probeName, func(ctx context.Context, d oracle.Driver) { _, _ = Probe(ctx, d, prepare) })
	p := &prober{driver: d, found: Server{prepare: prepare}}
	defer p.clearSuspects(ctx)
	found, err := p.probe(ctx)
	_, limited := d.(oracle.Limited)
	if isHealthy := err == nil && !p.crashed && found.Broken == nil; isHealthy || err != nil || limited {
		return found, err
	}
	// Chance has decided which questions were answered before a crash, and it may have broken a check.
	second := &prober{driver: d, found: Server{prepare: prepare}, serial: p.crashed}
	defer second.clearSuspects(ctx)
	again, err := second.probe(ctx)
	if err == nil && !p.crashed {
		again.Broken = keepSteady(ctx, d, found.Broken, again.Broken)
		for _, s := range again.Broken {
			again.brokenChecks = append(again.brokenChecks, second.brokenCheck(ctx, s))
		}
	}
	return again, err
}

func (p *prober) probe(ctx context.Context) (*Server, error) {
	d := p.driver
	if c, ok := d.(oracle.Configurable); ok && !c.TakesConf() {
		p.lacks(RedisConf, "the command line has no {conf}")
	} else if !d.Capabilities().Has(oracle.CapConf) {
		p.untried(RedisConf)
	}
	n, err := p.start(ctx)
	if err != nil {
		return nil, err
	}
	p.node = n
	given := slowdown.Factor(ctx)
	ctx = p.measure(ctx)
	if p.found.prepare == nil { // otherwise the node may be waiting for the hook
		p.found.ServesLate = p.awaitStart(ctx)
	}
	if p.found.ServesLate { // every case will wait for its nodes, so none can show the delay
		register.BuildOf(d).Add(ctx, failure.LateStart, n.Log())
	}
	p.found.StartsFull = p.servesEverySlot(ctx)
	early := p.refusedEarly(ctx)
	if err := p.prepare(ctx); err != nil {
		return nil, errors.Join(err, p.node.Stop())
	}
	if p.found.prepare != nil {
		p.awaitStart(ctx)
	}
	p.ask(ctx)
	p.found.Late = early &^ p.found.Missing
	p.found.Slowdown = cmp.Or(given, p.slowdown())
	p.found.Untried &^= p.found.Lacks
	p.crashed = client.Ended(p.node) != nil
	return &p.found, errors.Join(p.node.Stop(), ctx.Err())
}

// refusedEarly returns the queries of the harness that a node refuses while it waits for its first topology.
func (p *prober) refusedEarly(ctx context.Context) (refused client.Missing) {
	if p.found.prepare == nil {
		return 0
	}
	for _, c := range client.Optional {
		if c.Example[0] != "CLUSTER" {
			continue
		}
		if reply, _ := p.tryOn(ctx, p.node, c.Example...); reply.IsError() {
			refused |= c.Bit
		}
		if client.Ended(p.node) != nil { // the register has the crash, and the hook needs a node that runs
			p.renew(ctx)
			break
		}
	}
	return refused
}

// prepare waits until a new node is ready, and gives it its first topology if the caller has a way to.
func (p *prober) prepare(ctx context.Context) error {
	p.found.AwaitStart(ctx, p.node)
	if p.found.prepare == nil {
		return nil
	}
	var id string
	if reply, refusal := p.tryOn(ctx, p.node, "CLUSTER", "MYID"); refusal == "" {
		id = string(reply.Str)
	}
	return p.found.prepare(p.node, id)
}

// renew replaces the node by a new one, and reports whether it could. No question may be under way.
func (p *prober) renew(ctx context.Context) bool {
	if _, limited := p.driver.(oracle.Limited); limited {
		return false
	}
	n, err := p.driver.Start(ctx, p.spec)
	if err != nil {
		return false
	}
	_ = p.node.Stop() // the driver's Close reports what is left
	p.node = n
	return p.prepare(ctx) == nil
}

// begin asks a question beside the others, unless they are asked one by one.
func (p *prober) begin(wg *sync.WaitGroup, question func()) {
	if p.serial {
		question()
	} else {
		wg.Go(question)
	}
}

type prober struct {
	driver oracle.Driver
	node   oracle.Node
	seeded bool // node was given a nodes.conf

	spec oracle.NodeSpec // of node
	// serial asks one question at a time, and replaces a node that has crashed. crashed is set if the last one has.
	serial, crashed bool
	// turn lets only one question through at a time. It is nil unless the node is slow.
	turn chan struct{}

	mu    sync.Mutex
	found Server
	// startTime is how long the node took to start, and replyTime the longest that it took to answer.
	startTime, replyTime time.Duration
	// suspects has a function for each check in [Server].Broken, which closes its entry in the register.
	suspects []func()
	// messages has the error of each such check.
	messages map[failure.Signature]string
	// byRouting are the features whose commands were only answered with a routing error.
	byRouting Set
}

func (p *prober) untried(f Set) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found.Untried |= f
}

func (p *prober) lacks(f Set, evidence string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.found.Without(f, evidence)
}

// seededID is the node id in the nodes.conf that the probe writes.
const seededID = "5107d1ff5107d1ff5107d1ff5107d1ff5107d1ff"

// start starts the node to question, with a nodes.conf and the tuning directives. Only if that fails are they tried one by one.
func (p *prober) start(ctx context.Context) (oracle.Node, error) {
	caps := p.driver.Capabilities()
	var files map[string][]byte
	if p.seeded = caps.Has(oracle.CapFiles); p.seeded {
		files = map[string][]byte{confName: []byte(LoneConf(bus.IDFrom(seededID)))}
	}
	var tuning [][2]string
	if caps.Has(oracle.CapConf|oracle.CapFresh) && !p.found.Lacks.Has(RedisConf) {
		tuning = Tuning
	}
	start := func(directives [][2]string, files map[string][]byte) (oracle.Node, error) {
		return p.driver.Start(ctx, oracle.NodeSpec{Name: "probe", Shared: true, Directives: directives, Files: files})
	}
	p.spec = oracle.NodeSpec{Name: "probe", Shared: true, Files: files}
	begun := clock.Start()
	n, err := start(tuning, files)
	if err == nil {
		p.startTime = begun.Elapsed() - clock.HeldUpSoFar(ctx, n.Addr())
		p.spec.Directives = tuning
		return n, nil
	}
	if n, err = start(nil, files); err != nil {
		if p.seeded, p.spec.Files = false, nil; refuses(err) {
			p.lacks(NodesConf, "it does not start from a nodes.conf")
		}
		if n, err = start(nil, nil); err != nil {
			return nil, err
		}
	}
	refused := make([]bool, len(tuning))
	var wg sync.WaitGroup
	for i := range tuning {
		wg.Go(func() {
			refused[i] = refuses(register.TryStart(ctx, p.driver, oracle.NodeSpec{Name: "probe", Shared: true, Directives: tuning[i : i+1]}))
		})
	}
	wg.Wait()
	for i, d := range tuning {
		if refused[i] {
			p.found.Refused = append(p.found.Refused, d[0])
		}
	}
	return n, nil
}

// refuses reports whether a server has refused to start.
func refuses(err error) bool {
	exit, ok := errors.AsType[*oracle.ExitError](err)
	return ok && !exit.Failed()
}

// ask tries every feature and every command of the harness.
func (p *prober) ask(ctx context.Context) {
	var wg sync.WaitGroup
	for i := range table {
		if probe := table[i].probe; probe != nil && !modes.Has(1<<i) {
			p.begin(&wg, func() { p.require(ctx, 1<<i, probe...) })
		}
	}
	p.begin(&wg, func() { p.askBus(ctx) })
	p.begin(&wg, func() { p.askNodesConf(ctx) })
	var failover string
	p.begin(&wg, func() { _, failover = p.try(ctx, "CLUSTER", "FAILOVER") })
	for _, c := range client.Optional {
		p.begin(&wg, func() {
			reply, refusal := p.try(ctx, c.Example...)
			p.mu.Lock()
			defer p.mu.Unlock()
			if refusal == "" && reply.Kind == 0 && p.serial {
				p.found.Fatal |= c.Bit
			} else if refusal != "" || !strings.Contains(string(reply.Str), c.Contains) {
				p.found.Missing |= c.Bit
			}
		})
	}
	wg.Wait()
	p.noteShardIDs()
	p.askAboutDialect(ctx)
	p.askReplies(ctx)
	p.askAdmin(ctx) // late, because it changes the node
	p.askUnknown(ctx)
	p.askData(ctx)
	p.askInline(ctx)
	p.noteBrokenWithKey(ctx)
	p.askPair(ctx, failover)
	for i, row := range slices.Backward(table) {
		if modes.Has(1 << i) {
			p.require(ctx, 1<<i, row.probe...)
		}
	}
}

// modes are the features whose probes change how a connection is answered. A young server may keep one such state for all connections, so
// they come last, and MULTI after all others.
const modes = Transactions | RESP3

// routed matches the errors that a server gives for a command whose keys it has found.
var routed = lazyre.New(`^(ERR )?(CLUSTERDOWN|MOVED|ASK) `)

// require notes a feature as missing if the server refuses a command for another reason than where its key is.
func (p *prober) require(ctx context.Context, f Set, args ...string) {
	switch reply, refusal := p.try(ctx, args...); {
	case reply.IsError() && routed.Match(reply.Str):
		p.mu.Lock()
		defer p.mu.Unlock()
		p.byRouting |= f
	case refusal != "":
		p.lacks(f, strings.Join(args, " ")+": "+refusal)
	case reply.Kind == 0:
		p.untried(f)
	}
}

// try sends a command to the node on a new connection. refusal is empty if the server took the command, or died of it. The reply is then
// the zero value.
func (p *prober) try(ctx context.Context, args ...string) (reply resp.Value, refusal string) {
	reply, refusal = p.tryOn(ctx, p.node, args...)
	if p.serial && client.Ended(p.node) != nil {
		p.renew(ctx)
	}
	return reply, refusal
}

func (p *prober) tryOn(ctx context.Context, n oracle.Node, args ...string) (reply resp.Value, refusal string) {
	if p.turn != nil {
		p.turn <- struct{}{}
		defer func() { <-p.turn }()
	}
	defer awaitReply(ctx, args)()
	c, err := client.Dial(ctx, n.Addr(), probeTimeout)
	if err == nil {
		defer c.Close()
		begun := clock.StartOnCluster(ctx, n.Addr())
		if reply, err = c.Do(args...); err == nil {
			p.answeredIn(begun.Elapsed())
		}
	}
	if err != nil && !client.IsTimeout(err) { // a server may close the connection a moment before it dies
		select {
		case <-n.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
	switch {
	case err == nil && !reply.IsError():
		return reply, ""
	case err == nil:
		return reply, fmt.Sprintf("%+.100q", "-"+string(reply.Str))
	case register.Health(ctx, n) != nil:
		return resp.Value{}, ""
	case client.IsTimeout(err):
		return reply, "no reply"
	default:
		return reply, "it closed the connection or sent a malformed reply"
	}
}

// awaitReply names the wait for the reply to a command, until end is called.
func awaitReply(ctx context.Context, args []string) (end func()) {
	return slowdown.BeginWait(ctx, "the reply to "+strings.Join(args[:min(2, len(args))], " "))
}

// askNodesConf checks that the node took its id from the seeded file.
func (p *prober) askNodesConf(ctx context.Context) {
	if !p.seeded {
		p.untried(NodesConf)
		return
	}
	for _, sub := range []string{"MYID", "NODES"} {
		if reply, _ := p.try(ctx, "CLUSTER", sub); strings.Contains(string(reply.Str), seededID) {
			return
		}
	}
	if client.Ended(p.node) == nil {
		p.lacks(NodesConf, "it does not take its node id from a nodes.conf in its directory")
	}
	p.untried(NodesConf)
}

// askBus sends a PING and a MEET to the bus port. Any answer with Redis's signature will do: the cases judge the rest.
func (p *prober) askBus(ctx context.Context) {
	port, err := oracle.AcquirePort() // the node may dial back
	if err != nil {
		p.untried(Bus)
		return
	}
	defer port.Release()
	peer := puppet.NewTemplate(puppet.ID(0, "probe"), port.Client()+bus.PortIncrement)
	var packets []byte
	for _, typ := range []string{"PING", "MEET"} {
		b, err := peer.Build([]string{typ}, nil)
		if err != nil {
			panic("feature: " + err.Error())
		}
		packets = append(packets, b...)
	}
	c, err := client.Open(ctx, p.node.BusAddr(), probeTimeout)
	if err != nil {
		if client.Ended(p.node) == nil {
			p.lacks(Bus, "nothing listens on the bus port")
		}
		p.untried(Bus)
		return
	}
	defer c.Close()
	defer slowdown.BeginWait(ctx, "a packet from the bus port")()
	signature := make([]byte, len(bus.Signature))
	if err = c.SetDeadline(time.Now().Add(slowdown.Limit(ctx, probeTimeout))); err == nil {
		if _, err = c.Write(packets); err == nil {
			_, err = io.ReadFull(c, signature)
		}
	}
	if err == nil && string(signature) == bus.Signature {
		rest, _ := io.ReadAll(io.LimitReader(c, int64(bus.HeaderLen-len(signature)))) // a short answer shows no dialect
		p.mu.Lock()
		defer p.mu.Unlock()
		p.found.Dialect = bus.Detect(slices.Concat(signature, rest))
		return
	}
	if register.Health(ctx, p.node) == nil {
		p.lacks(Bus, "the bus port does not answer Redis's PING and MEET packets")
	}
	p.untried(Bus)
}

// servesEverySlot reports whether the new node owns all slots, or serves keys without regard to slots.
func (p *prober) servesEverySlot(ctx context.Context) bool {
	if reply, refusal := p.try(ctx, "CLUSTER", "NODES"); refusal == "" {
		if self, err := client.ReadNodes(string(reply.Str)); err == nil && self.Whole {
			return true
		}
	}
	firstAndLastSlot := []string{"la2", "hia"}
	return !slices.ContainsFunc(firstAndLastSlot, func(key string) bool {
		_, refusal := p.try(ctx, "GET", key)
		return refusal != ""
	})
}
