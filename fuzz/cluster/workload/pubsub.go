package workload

import (
	"context"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/harness/observe/feature"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/transport"
)

// subscribers are one subscription on each node.
type subscribers struct {
	stop context.CancelFunc
	wg   clock.Group
	// tries has the messages that TryPublish has sent. reached says for each node whether one of them has arrived. Workload.mu guards both.
	tries   []string
	reached []bool
}

func (w *Workload) subscribe(ctx context.Context) {
	ctx, w.subs.stop = context.WithCancel(ctx)
	w.subs.reached = make([]bool, len(w.cfg.Nodes))
	for node := range w.cfg.Nodes {
		w.subs.wg.Go(ctx, func() {
			for ok := true; ok; ok = clock.Sleep(ctx, 5*pause) {
				w.listen(ctx, node)
			}
		})
	}
}

// listen records a node's messages until the connection or ctx ends.
func (w *Workload) listen(ctx context.Context, node int) {
	conn := connect(ctx, w, node)
	defer conn.Close()
	sub := conn.Subscribe(forCommand(ctx), channel)
	defer sub.Close()
	defer transport.CloseWith(ctx, sub)()
	for {
		m, err := sub.ReceiveMessage(forCommand(ctx))
		if err != nil {
			return
		}
		now := w.cfg.Now()
		w.record(history.Op{
			Client: clients + 1 + node, Kind: history.Receive, Key: channel, Values: []string{m.Payload},
			Call: now, Return: now, Outcome: history.OK, Node: node,
		})
		w.mu.Lock()
		w.subs.reached[node] = w.subs.reached[node] || slices.Contains(w.subs.tries, m.Payload)
		w.mu.Unlock()
	}
}

// TryPublish returns a node that no message of its earlier calls has reached, and then publishes another. It returns -1 once all are reached.
func (w *Workload) TryPublish(ctx context.Context) (node int) {
	if w.cfg.Lacks&(feature.PubSub|feature.Bus) != 0 { // only Redis's bus is known to carry messages to other nodes
		return -1
	}
	op := w.newOp(history.Publish, channel)
	w.mu.Lock()
	node = slices.Index(w.subs.reached, false)
	w.subs.tries = append(w.subs.tries, op.Values[0])
	w.mu.Unlock()
	if node >= 0 {
		c := newClient(w, clients)
		defer c.close()
		c.run(ctx, op, false)
	}
	return node
}

func (s *subscribers) close() {
	if s.stop != nil {
		s.stop()
	}
	s.wg.Wait()
}
