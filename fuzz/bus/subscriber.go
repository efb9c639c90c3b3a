package bus

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// subscriber is a client that is subscribed to every channel, and to the shard channels that the node serves.
type subscriber struct {
	conn     *client.Conn
	messages []string        // the messages of this run, including subscription changes
	shard    map[string]bool // the shard channels with an active subscription
	// noShards is set if a server has no shard channels.
	noShards bool
	// fold replaces the node's current ID and ports in a message.
	fold func(text string) string
}

func (e *subscriber) open(ctx context.Context, addr netip.AddrPort) (err error) {
	e.close()
	if e.conn, err = client.Dial(ctx, addr, replyTimeout); err != nil {
		return err
	}
	v, err := e.conn.Do("PSUBSCRIBE", "*")
	if err == nil && v.IsError() {
		err = fmt.Errorf("PSUBSCRIBE: %s", resp.Text(v))
	}
	return err
}

func (e *subscriber) close() {
	e.conn.Close()
	e.conn, e.messages, e.shard = nil, nil, nil
}

// subscribeShards subscribes to the missing shard channels, and records redirects as messages. It is called only after commands, when both
// sides have processed every packet.
func (e *subscriber) subscribeShards() error {
	var b []byte
	for _, c := range busgen.ShardChannels {
		if !e.shard[c] {
			b = resp.AppendCommandStrings(b, "SSUBSCRIBE", c)
		}
	}
	if len(b) == 0 || e.noShards || e.conn == nil {
		return nil
	}
	if err := e.conn.Write(b); err != nil {
		return err
	}
	return e.read()
}

// read collects every message published so far. The PING marks the end, because the node answers in order.
func (e *subscriber) read() error {
	if e.conn == nil {
		return nil
	}
	if err := e.conn.Write(resp.AppendCommandStrings(nil, "PING")); err != nil {
		return err
	}
	for {
		v, err := e.conn.Read(e.conn.Timeout)
		if err != nil {
			return fmt.Errorf("messages: %w", err)
		}
		if len(v.Elems) == 2 || string(v.Str) == "PONG" { // some servers answer a subscriber as they do any client
			return nil
		}
		if len(v.Elems) == 3 {
			e.subscribed(string(v.Elems[0].Str), string(v.Elems[1].Str))
		}
		e.messages = append(e.messages, e.fold(string(v.AppendText(nil))))
	}
}

// subscribed records a change of subscription.
func (e *subscriber) subscribed(kind, channel string) {
	switch kind {
	case "ssubscribe":
		if e.shard == nil {
			e.shard = map[string]bool{}
		}
		e.shard[channel] = true
	case "sunsubscribe":
		delete(e.shard, channel)
	}
}

// forget drops the messages of the previous run.
func (e *subscriber) forget() error {
	err := e.read()
	e.messages = nil
	return err
}
