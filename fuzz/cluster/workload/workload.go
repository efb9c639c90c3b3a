// Package workload runs go-redis clients against a cluster and records every operation.
//
// The clients are slow by default: a fault needs a few writes in flight, not a busy processor. What they saw is judged by package history.
package workload

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/slot"
)

// Config describes a workload.
type Config struct {
	Seed  uint64
	Nodes []check.Endpoint
	// Slots are those that have keys.
	Slots []uint16
	// Replicas is the number that WAIT asks for. With zero, WAIT is not used.
	Replicas int
	// Lacks are the features whose commands are not sent.
	Lacks feature.Set
	// Pause is the mean time between two operations of a client. Zero means 30 ms.
	Pause time.Duration
	// Now is the clock of the history.
	Now func() time.Duration
	// TLS is what the nodes speak.
	TLS *transport.TLS
}

const (
	clients = 7
	// wanderer is the client that begins every operation at a random node, as one with an outdated slot map does.
	wanderer = clients - 2
	// pause is the default of [Config.Pause].
	pause = 30 * time.Millisecond
	// replyTimeout is how long a client waits for a reply before it gives up on the connection.
	replyTimeout = 1500 * time.Millisecond
	// waitMillis is the timeout of WAIT, and blockSeconds that of BLPOP.
	waitMillis   = 60
	blockSeconds = "0.2"
	channel      = "slotdiff:fuzz"
)

// Workload is a set of clients.
type Workload struct {
	cfg  Config
	tags []string // of cfg.Slots
	// kinds are the operations that clients draw from, with repetition.
	kinds []history.Kind
	stop  context.CancelFunc
	wg    clock.Group
	subs  subscribers

	mu      sync.Mutex
	nodes   []check.Endpoint // cfg.Nodes, at their present addresses
	ops     []history.Op
	values  int
	running bool
	round   int      // part of the names of the keys
	focus   []string // the tags that get most operations
}

// New returns a workload that has sent nothing yet.
func New(cfg Config) *Workload {
	w := &Workload{cfg: cfg, stop: func() {}, nodes: slices.Clone(cfg.Nodes)}
	for _, s := range cfg.Slots {
		w.tags = append(w.tags, Tag(s))
	}
	w.kinds = []history.Kind{history.Incr, history.Incr, history.Get, history.Push, history.Push, history.Push, history.Range}
	for kind, needs := range map[history.Kind]feature.Set{
		history.Multi: feature.Transactions, history.Script: feature.Scripts, history.Publish: feature.PubSub,
	} {
		if !cfg.Lacks.Has(needs) {
			w.kinds = append(w.kinds, kind)
		}
	}
	slices.Sort(w.kinds)
	return w
}

// Move gives a node a new address. Connections that are open stay so.
func (w *Workload) Move(node int, to check.Endpoint) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes[node] = to
}

func (w *Workload) addrOf(node int) netip.AddrPort {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes[node].Addr
}

// Keys returns the keys that the clients change in this round, without values.
func (w *Workload) Keys() Ledger {
	keys := Ledger{}
	for _, tag := range w.tags {
		keys[w.key(tag, "counter")] = Entry{Kind: String}
		keys[w.key(tag, "list")] = Entry{Kind: List}
		keys[w.key(tag, "queue")] = Entry{Kind: List}
	}
	return keys
}

func (w *Workload) key(tag, use string) string { return tag + use + strconv.Itoa(w.round) }

// TTL is the expiry of the preloaded keys that have one.
const TTL = 24 * time.Hour

// Preload writes keys of every type that are never changed again, and returns those that the server took. expiring says for some of them
// whether it also took an expiry.
func (w *Workload) Preload(ctx context.Context) (keys Ledger, expiring map[string]bool) {
	c := newClient(w, 0)
	defer c.close()
	keys, expiring = Ledger{}, map[string]bool{}
	for i, tag := range w.tags {
		for kind := range Kinds {
			key := fmt.Sprintf("%sstatic%d", tag, kind)
			for n := range 3 {
				if value := strconv.Itoa(n); c.send(ctx, key, kind.Add(key, value)).outcome == history.OK {
					keys.Add(key, kind, value)
				} else { // the key may or may not have the value, so it says nothing
					delete(keys, key)
					break
				}
			}
			if _, ok := keys[key]; ok && (i+int(kind))%2 == 0 {
				expiring[key] = c.send(ctx, key, []string{"EXPIRE", key, strconv.Itoa(int(TTL.Seconds()))}).outcome == history.OK
			}
		}
	}
	return keys, expiring
}

// Start starts the clients on new keys, so that the history of each round can be checked by itself. They must not be running.
func (w *Workload) Start(ctx context.Context) {
	if w.round == 0 && !w.cfg.Lacks.Has(feature.PubSub) {
		w.subscribe(ctx)
	}
	w.mu.Lock()
	w.round++
	w.running = true
	w.mu.Unlock()
	running, stop := context.WithCancel(ctx)
	w.stop = stop
	tick := cmp.Or(w.cfg.Pause, pause) / 2
	for id := range clients {
		w.wg.Go(ctx, func() {
			c := newClient(w, id)
			defer c.close()
			random := rand.New(rand.NewPCG(w.cfg.Seed, uint64(w.round*clients+id)))
			for clock.Sleep(running, clock.Of(ctx).UntilTick(tick)+tick*time.Duration(random.IntN(3))) {
				op, wait := w.draw(id, random)
				if id == wanderer {
					c.owners[slot.Of([]byte(op.Key))] = random.IntN(len(w.cfg.Nodes))
				}
				c.run(ctx, op, wait) // an operation in flight is not cut short by Stop
			}
		})
	}
}

// Visit sends a write for every slot to one node, in the background, as clients do that take it for the owner. It does nothing while the
// clients are stopped.
func (w *Workload) Visit(ctx context.Context, node int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.running {
		return
	}
	for i, tag := range w.tags {
		w.wg.Go(ctx, func() {
			c := newClient(w, clients)
			defer c.close()
			c.owners[w.cfg.Slots[i]] = node
			c.run(ctx, w.newOp(history.Push, w.key(tag, "list")), false)
		})
	}
}

// Focus aims three operations in four at a range of slots until end is called. A migration takes a fraction of a second, in which few
// writes would otherwise meet it.
func (w *Workload) Focus(lo, hi uint16) (end func()) {
	var tags []string
	for i, s := range w.cfg.Slots {
		if lo <= s && s <= hi {
			tags = append(tags, w.tags[i])
		}
	}
	set := func(tags []string) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.focus = tags
	}
	set(tags)
	return func() { set(nil) }
}

// draw picks a client's next operation. The last client only feeds and drains the queues.
func (w *Workload) draw(client int, random *rand.Rand) (op history.Op, wait bool) {
	w.mu.Lock()
	tags := w.focus
	w.mu.Unlock()
	if len(tags) == 0 || random.IntN(4) == 0 {
		tags = w.tags
	}
	tag := tags[random.IntN(len(tags))]
	kind := w.kinds[random.IntN(len(w.kinds))]
	switch {
	case client == clients-1:
		op = w.newOp(history.Pop, w.key(tag, "queue"))
	case kind == history.Push && random.IntN(5) == 0:
		op = w.newOp(kind, w.key(tag, "queue"))
	case kind == history.Incr || kind == history.Get:
		op = w.newOp(kind, w.key(tag, "counter"))
	case kind == history.Publish:
		op = w.newOp(kind, channel)
	default:
		op = w.newOp(kind, w.key(tag, "list"))
	}
	return op, w.cfg.Replicas > 0 && kind.Writes() && op.Kind != history.Pop && client < 2 && random.IntN(2) == 0
}

// newOp returns an operation with values that no other has.
func (w *Workload) newOp(kind history.Kind, key string) history.Op {
	op := history.Op{Kind: kind, Key: key}
	w.mu.Lock()
	defer w.mu.Unlock()
	for range map[history.Kind]int{history.Push: 1, history.Publish: 1, history.Multi: 2, history.Script: 2}[kind] {
		w.values++
		op.Values = append(op.Values, "v"+strconv.Itoa(w.values))
	}
	return op
}

func (w *Workload) record(op history.Op) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ops = append(w.ops, op)
}

// Stop ends the clients and waits for their last operations. The subscribers stay until [Workload.Close].
func (w *Workload) Stop() {
	w.mu.Lock()
	w.running = false
	w.mu.Unlock()
	w.stop()
	w.wg.Wait()
}

// TryWrites writes once to every slot. It returns the first operation that fails, or nil.
func (w *Workload) TryWrites(ctx context.Context) *history.Op {
	c := newClient(w, clients)
	defer c.close()
	for _, tag := range w.tags {
		if op := c.run(ctx, w.newOp(history.Incr, w.key(tag, "counter")), false); op.Outcome != history.OK {
			return &op
		}
	}
	return nil
}

// Close ends the clients and the subscribers.
func (w *Workload) Close() {
	w.Stop()
	w.subs.close()
}

// Ops returns the operations so far, in the order of their calls.
func (w *Workload) Ops() []history.Op {
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.SortStableFunc(w.ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	return slices.Clone(w.ops)
}
