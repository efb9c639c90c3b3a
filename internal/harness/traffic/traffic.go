// Package traffic is a cluster client that works in the background while a case changes the cluster.
//
// What it sees depends on timing, so it shows no replies. It checks what must hold at every moment, and reports the first thing that does not.
package traffic

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/harness/client"
	"github.com/slotdiff/slotdiff/internal/base/slowdown"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Client increments a counter again and again. It never learns where the key is, so each write asks the same node first.
type Client struct {
	Key   string
	First netip.AddrPort
	// Dial connects to a node of the case. It returns nil and no error for any other address.
	Dial func(context.Context, netip.AddrPort) (*client.Conn, error)

	conns  map[netip.AddrPort]*client.Conn
	writes int64
}

const (
	pause = 2 * time.Millisecond
	// patience is how long the cluster may put off one write.
	patience = 15 * time.Second
)

// Start makes the first write, and goes on until stop is called. stop makes the last one, sets the counter back to zero, and returns
// what went wrong. The key must be zero or missing.
func (c *Client) Start(ctx context.Context) (stop func() error) {
	c.conns = map[netip.AddrPort]*client.Conn{}
	err := c.round(ctx)
	stopped, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		for last := false; err == nil && !last; err = c.round(ctx) {
			select {
			case <-stopped:
				last = true
			case <-time.After(pause):
			}
		}
		if err == nil {
			err = c.add(ctx, -c.writes)
		}
		for _, conn := range c.conns {
			conn.Close()
		}
	}()
	return func() error {
		close(stopped)
		<-done
		return err
	}
}

// round reads the slot map, as a client does after a redirect, and then writes.
func (c *Client) round(ctx context.Context) error {
	replies, err := c.ask(ctx, c.First, []string{"CLUSTER", "SLOTS"}, []string{"PING"})
	switch {
	case err != nil:
		return err
	case replies[0].IsError():
		return fmt.Errorf("CLUSTER SLOTS is refused: -%s", replies[0].Str)
	case code(replies[1]) == "LOADING":
		return c.checkHealth(ctx)
	}
	return c.add(ctx, 1)
}

// checkHealth fails if the first node calls itself online while it loads its data.
func (c *Client) checkHealth(ctx context.Context) error {
	replies, err := c.ask(ctx, c.First, []string{"CLUSTER", "SHARDS"}, []string{"PING"})
	if err != nil || code(replies[1]) != "LOADING" {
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

// add changes the counter, wherever the cluster sends the write.
func (c *Client) add(ctx context.Context, n int64) error {
	write := []string{"INCR", c.Key}
	if n != 1 {
		write = []string{"INCRBY", c.Key, strconv.FormatInt(n, 10)}
	}
	at, commands := c.First, [][]string{write}
	for end := time.Now().Add(slowdown.Limit(ctx, patience)); ; {
		replies, err := c.ask(ctx, at, commands...)
		if err != nil {
			return err
		}
		reply := replies[len(replies)-1]
		words := strings.Fields(string(reply.Str))
		switch {
		case reply.Kind == resp.Integer && reply.Int == c.writes+n:
			c.writes += n
			return nil
		case reply.Kind == resp.Integer && reply.Int > c.writes+n:
			return fmt.Errorf("a write to %s was applied more than once", c.Key)
		case reply.Kind == resp.Integer:
			return fmt.Errorf("an acknowledged write to %s was lost", c.Key)
		case time.Now().After(end) || !slices.Contains([]string{"MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING"}, code(reply)):
			return fmt.Errorf("a write to %s is refused: %s", c.Key, strings.TrimSpace(resp.Text(reply)))
		case words[0] == "MOVED", words[0] == "ASK":
			if at, err = netip.ParseAddrPort(words[len(words)-1]); err != nil {
				return fmt.Errorf("a redirect names no address: -%s", reply.Str)
			}
			if commands = [][]string{write}; words[0] == "ASK" {
				commands = [][]string{{"ASKING"}, write}
			}
		default:
			at, commands = c.First, [][]string{write}
			time.Sleep(pause)
		}
	}
}

// code returns that of an error, or "".
func code(v resp.Value) string {
	if !v.IsError() {
		return ""
	}
	first, _, _ := strings.Cut(string(v.Str), " ")
	return first
}

func (c *Client) ask(ctx context.Context, at netip.AddrPort, commands ...[]string) (replies []resp.Value, err error) {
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
