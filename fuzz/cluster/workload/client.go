package workload

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"

	"github.com/slotdiff/slotdiff/fuzz/check"
	"github.com/slotdiff/slotdiff/fuzz/cluster/history"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/internal/slowdown"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/slot"
)

// go-redis would log every broken connection, and they are broken on purpose.
func init() { logging.Disable() }

// client follows redirects itself. go-redis's ClusterClient sends a command again after a lost reply, so that a write applied twice
// would not be the server's fault, and it does not say which node answered.
type client struct {
	w      *Workload
	id     int
	conns  []*redis.Client // by node; nil until used
	owners map[uint16]int  // the node that a slot is believed to be on
	asked  int             // the node last asked for the slot map
}

// newClient and connect are no methods of Workload, because each package that can reach redis.Client from a type compiles its wrappers again.
func newClient(w *Workload, id int) *client {
	return &client{w: w, id: id, conns: make([]*redis.Client, len(w.cfg.Nodes)), owners: map[uint16]int{}, asked: id}
}

// connect returns a client whose connections belong to ctx. go-redis dials with a context of its own, on a goroutine that its caller waits for.
func connect(ctx context.Context, w *Workload, node int) *redis.Client {
	patience := replyTimeout
	if clock.Of(ctx).IsVirtual() { // a timer in real time must not fire there
		patience = clock.Forever
	}
	return redis.NewClient(&redis.Options{
		Addr: w.addrOf(node).String(), Protocol: 2, DisableIdentity: true, MaxRetries: -1, DialerRetries: 1, PoolSize: 4,
		DialTimeout: patience, ReadTimeout: slowdown.Limit(ctx, replyTimeout), ReadBufferSize: 4 << 10, WriteBufferSize: 1 << 10,
		PipelinePoolSize: -1, // WAIT must use the connection of the pipelined write before it
		Dialer: func(context.Context, string, string) (net.Conn, error) {
			c, err := transport.Dial(ctx, w.addrOf(node), replyTimeout)
			if err != nil && !isDial(err) {
				err = &net.OpError{Op: "dial", Net: "tcp", Err: err}
			}
			if err != nil {
				return nil, err
			}
			return w.cfg.TLS.Client(c), nil
		},
	})
}

// forCommand returns the context of a command. In virtual time, go-redis must not give up on a dial, which would go on beside the world.
func forCommand(ctx context.Context) context.Context {
	if clock.Of(ctx).IsVirtual() {
		return context.WithoutCancel(ctx)
	}
	return ctx
}

func (c *client) conn(ctx context.Context, node int) *redis.Client {
	if c.conns[node] == nil {
		c.conns[node] = connect(ctx, c.w, node)
	}
	return c.conns[node]
}

// disconnect also resets go-redis's memory of failed dials, which would keep the client from a restarted node for a second.
func (c *client) disconnect(node int) {
	if c.conns[node] != nil {
		c.conns[node].Close()
		c.conns[node] = nil
	}
}

func (c *client) close() {
	for node := range c.conns {
		c.disconnect(node)
	}
}

// nodeAt returns the node that a server means by an address, or -1.
func (c *client) nodeAt(addr string) int {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	return slices.IndexFunc(c.w.nodes, func(n check.Endpoint) bool { return n.IsAt(addr) })
}

// route returns the node for a slot. If the client has none, it asks the next node that is up for its slot map, or else tries that node.
func (c *client) route(ctx context.Context, s uint16) int {
	if node, ok := c.owners[s]; ok {
		return node
	}
	var ranges []redis.ClusterSlot
	for range c.conns {
		c.asked = (c.asked + 1) % len(c.conns)
		var err error
		ranges, err = c.conn(ctx, c.asked).ClusterSlots(forCommand(ctx)).Result() //nolint:staticcheck // young servers lack CLUSTER SHARDS
		if err != nil {
			c.disconnect(c.asked)
		}
		if !isDial(err) {
			break
		}
	}
	for _, r := range ranges {
		if r.Start <= int(s) && int(s) <= r.End && len(r.Nodes) > 0 && c.nodeAt(r.Nodes[0].Addr) >= 0 {
			return c.nodeAt(r.Nodes[0].Addr)
		}
	}
	return c.asked
}

// reply is what came of some commands for one key.
type reply struct {
	outcome history.Outcome
	err     string
	timeout bool
	node    int
	cmds    []*redis.Cmd
}

// refusals are the errors by which Redis says that it has not run a command.
var refusals = []string{"MOVED", "ASK", "CLUSTERDOWN", "TRYAGAIN", "LOADING", "READONLY", "MASTERDOWN", "NOREPLICAS", "UNBLOCKED"}

const (
	maxRedirects = 4
	waitRetries  = 8
)

// send sends commands on one connection to the owner of a key. A WAIT at their end does not count for the outcome.
func (c *client) send(ctx context.Context, key string, commands ...[]string) (r reply) {
	s := slot.Of([]byte(key))
	node, asking := c.route(ctx, s), false
	for range maxRedirects {
		r = c.sendTo(ctx, node, asking, commands)
		words := strings.Fields(r.err)
		if r.outcome == history.OK && !asking {
			c.owners[s] = node
		}
		if r.outcome != history.Refused || len(words) != 3 || words[0] != "MOVED" && words[0] != "ASK" {
			break
		}
		if node, asking = c.nodeAt(words[2]), words[0] == "ASK"; node < 0 {
			break
		}
	}
	if r.outcome != history.OK {
		delete(c.owners, s)
	}
	return r
}

func (c *client) sendTo(ctx context.Context, node int, asking bool, commands [][]string) reply {
	r := reply{outcome: history.OK, node: node}
	pipe := c.conn(ctx, node).Pipeline()
	if asking {
		pipe.Do(ctx, "ASKING")
	}
	for _, words := range commands {
		args := make([]any, len(words))
		for i, word := range words {
			args[i] = word
		}
		r.cmds = append(r.cmds, pipe.Do(ctx, args...))
	}
	if _, err := pipe.Exec(forCommand(ctx)); err != nil && !isReply(err) {
		c.disconnect(node)
	}
	for i, cmd := range r.cmds {
		err := cmd.Err()
		if err == nil && cmd.Val() == nil {
			err = errors.New("no reply") // go-redis leaves the commands untouched if it cannot set up the connection
		}
		if err == nil || errors.Is(err, redis.Nil) || commands[i][0] == "WAIT" {
			continue
		}
		r.outcome, r.err, r.timeout = history.Unknown, err.Error(), os.IsTimeout(err)
		code, _, _ := strings.Cut(r.err, " ")
		if isDial(err) || isReply(err) && slices.Contains(refusals, code) {
			r.outcome = history.Refused
		}
		break
	}
	return r
}

func isDial(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

func isReply(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply)
}

const pushTwo = "redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.call('RPUSH', KEYS[1], ARGV[2])"

func commandsOf(op *history.Op) [][]string {
	switch op.Kind {
	case history.Incr:
		return [][]string{{"INCR", op.Key}}
	case history.Get:
		return [][]string{{"GET", op.Key}}
	case history.Push:
		return [][]string{{"RPUSH", op.Key, op.Values[0]}}
	case history.Multi:
		return [][]string{{"MULTI"}, {"RPUSH", op.Key, op.Values[0]}, {"RPUSH", op.Key, op.Values[1]}, {"EXEC"}}
	case history.Script:
		return [][]string{{"EVAL", pushTwo, "1", op.Key, op.Values[0], op.Values[1]}}
	case history.Pop:
		return [][]string{{"BLPOP", op.Key, blockSeconds}}
	case history.Range:
		return [][]string{{"LRANGE", op.Key, "0", "-1"}}
	}
	return [][]string{{"PUBLISH", op.Key, op.Values[0]}}
}

// run performs an operation and records it.
func (c *client) run(ctx context.Context, op history.Op, wait bool) history.Op {
	commands := commandsOf(&op)
	last := len(commands) - 1
	if wait {
		commands = append(commands, []string{"WAIT", strconv.Itoa(c.w.cfg.Replicas), strconv.Itoa(waitMillis)})
	}
	op.Client, op.Call = c.id, c.w.cfg.Now()
	r := c.send(ctx, op.Key, commands...)
	op.Return, op.Outcome, op.Err, op.TimedOut, op.Node = c.w.cfg.Now(), r.outcome, r.err, r.timeout, r.node
	if op.Outcome == history.OK {
		if err := readResult(&op, r.cmds[last]); err != nil {
			op.Outcome, op.Err = history.Unknown, err.Error()
		} else if wait {
			n, err := r.cmds[last+1].Int()
			op.Confirmed = err == nil && n >= c.w.cfg.Replicas
		}
	}
	c.w.record(op)
	// An application waits again after a timeout. The replies confirm nothing here, because the pool may have changed the connection.
	for i := 0; i < waitRetries && wait && op.Outcome == history.OK && !op.Confirmed; i++ {
		if n, err := c.conn(ctx, op.Node).Wait(forCommand(ctx), c.w.cfg.Replicas, waitMillis*time.Millisecond).Result(); err != nil || int(n) >= c.w.cfg.Replicas {
			break
		}
	}
	return op
}

func readResult(op *history.Op, cmd *redis.Cmd) (err error) {
	if errors.Is(cmd.Err(), redis.Nil) && (op.Kind == history.Get || op.Kind == history.Pop) {
		return nil
	}
	switch op.Kind {
	case history.Range:
		op.Values, err = cmd.StringSlice()
	case history.Pop:
		if op.Values, err = cmd.StringSlice(); len(op.Values) > 0 {
			op.Values = op.Values[1:] // the first is the key
		}
	case history.Multi:
		var lengths []int64
		if lengths, err = cmd.Int64Slice(); err == nil && len(lengths) != 2 {
			return fmt.Errorf("EXEC returned %d replies", len(lengths))
		} else if err == nil {
			op.N = lengths[1]
		}
	default:
		op.N, err = cmd.Int64()
	}
	return err
}
