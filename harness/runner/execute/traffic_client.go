package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/clock"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file has a cluster client that works in the background while a case changes the cluster. What the client sees depends on timing, so its
// replies are not compared. Instead, it checks what must hold at every moment, and reports the first violation.

// TrafficClient increments a counter again and again. It never learns where the key is, so each write asks the same node first.
type TrafficClient struct {
	Key   string
	First netip.AddrPort
	// Dial connects to a node of the case. It returns nil and no error for any other address.
	Dial func(context.Context, netip.AddrPort) (*client.Conn, error)

	conns  map[netip.AddrPort]*client.Conn
	writes int64
}

// ErrLostWrite is wrapped in the error for a write that was acknowledged and is gone. Its text is the end of that error's message.
var ErrLostWrite = errors.New("was lost")

const (
	trafficPause = 2 * time.Millisecond
	// trafficPatience is how long the cluster may delay one write, for example with redirects or -TRYAGAIN.
	trafficPatience = 15 * time.Second
)

// Start makes the first write, and keeps writing in the background until stop is called. stop makes a last write, sets the counter back to zero, and
// returns the first violation, or nil. The key must be zero or missing at the start.
func (c *TrafficClient) Start(ctx context.Context) (stop func() error) {
	c.conns = map[netip.AddrPort]*client.Conn{}
	err := c.round(ctx)
	stopped, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for last := false; err == nil && !last; err = c.round(ctx) {
			select {
			case <-stopped:
				last = true
			case <-time.After(trafficPause):
			}
		}
	}()
	return func() error {
		close(stopped)
		<-done
		_, unset := c.write(ctx, "SET", c.Key, "0") // even after a failure, so that later steps see the same value
		for _, conn := range c.conns {
			conn.Close()
		}
		return cmp.Or(err, unset)
	}
}

// round reads the slot map, as a client does after a redirect, and then writes.
func (c *TrafficClient) round(ctx context.Context) error {
	replies, err := c.ask(ctx, c.First, []string{"CLUSTER", "SLOTS"}, []string{"PING"})
	switch {
	case err != nil:
		return err
	case replies[0].IsError():
		return fmt.Errorf("CLUSTER SLOTS is refused: -%s", replies[0].Str)
	case errorCode(replies[1]) == "LOADING":
		return c.checkHealth(ctx)
	}
	return c.increment(ctx)
}

// checkHealth fails if CLUSTER SHARDS on the node c.First lists that node as online while it is still loading its data.
func (c *TrafficClient) checkHealth(ctx context.Context) error {
	replies, err := c.ask(ctx, c.First, []string{"CLUSTER", "SHARDS"}, []string{"PING"})
	if err != nil || errorCode(replies[1]) != "LOADING" {
		return err
	}
	for _, shard := range replies[0].Elems {
		for _, n := range client.Member(shard, "nodes").Elems {
			if client.Member(n, "port").Int == int64(c.First.Port()) && string(client.Member(n, "health").Str) == "online" {
				return fmt.Errorf("CLUSTER SHARDS calls %s online while it loads its data", c.First)
			}
		}
	}
	return nil
}

// increment makes one write, and checks its result.
func (c *TrafficClient) increment(ctx context.Context) error {
	reply, err := c.write(ctx, "INCR", c.Key)
	c.writes++
	switch {
	case err != nil:
		return err
	case reply.Int > c.writes:
		return fmt.Errorf("a write to %s was applied more than once", c.Key)
	case reply.Int < c.writes:
		return fmt.Errorf("an acknowledged write to %s %w", c.Key, ErrLostWrite)
	}
	return nil
}

// write sends a command to the first node, follows redirects and retries temporary errors, and returns the final reply.
func (c *TrafficClient) write(ctx context.Context, command ...string) (resp.Value, error) {
	at, commands := c.First, [][]string{command}
	for end := clock.ClusterLimit(ctx, trafficPatience, slices.Collect(maps.Keys(c.conns))...); ; {
		replies, err := c.ask(ctx, at, commands...)
		if err != nil {
			return resp.Value{}, err
		}
		reply := replies[len(replies)-1]
		switch kind := errorCode(reply); {
		case !reply.IsError():
			return reply, nil
		case end.Passed() || !slices.Contains([]string{"MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING"}, kind):
			return reply, fmt.Errorf("a write to %s is refused: -%s", c.Key, reply.Str)
		case kind == "MOVED", kind == "ASK":
			words := strings.Fields(string(reply.Str))
			if at, err = netip.ParseAddrPort(words[len(words)-1]); err != nil {
				return reply, fmt.Errorf("a redirect names no address: -%s", reply.Str)
			}
			commands = [][]string{command}
			if kind == "ASK" {
				commands = [][]string{{"ASKING"}, command}
			}
		default:
			at, commands = c.First, [][]string{command}
			time.Sleep(trafficPause)
		}
	}
}

// errorCode returns the first word of an error reply, such as "MOVED". It returns "" for any other reply.
func errorCode(v resp.Value) string {
	if !v.IsError() {
		return ""
	}
	first, _, _ := strings.Cut(string(v.Str), " ")
	return first
}

// ask sends commands to a node. Its errors become the answer of a step, which is compared and may be in a baseline. They therefore leave out the
// network's own error, which has a random local port, and says either "reset" or "EOF" at random.
func (c *TrafficClient) ask(ctx context.Context, at netip.AddrPort, commands ...[]string) (replies []resp.Value, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	conn := c.conns[at]
	if conn == nil {
		if conn, err = c.Dial(ctx, at); err != nil {
			return nil, fmt.Errorf("no connection to %s can be made", at)
		} else if conn == nil {
			return nil, fmt.Errorf("a redirect names %s, where no node serves clients", at)
		}
		c.conns[at] = conn
	}
	if replies, err = conn.Pipeline(commands...); err != nil {
		return nil, fmt.Errorf("%s gets no reply from %s", commands[len(commands)-1][0], at)
	}
	return replies, nil
}
