// Package pubsub keeps the subscriptions of this node's clients and delivers messages to them. The engine forwards messages to other nodes.
package pubsub

import (
	"cmp"
	"maps"
	"slices"

	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/glob"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/slot"
)

// Hub maps each channel, pattern and shard channel to its subscribers. A name without subscribers has no entry.
type Hub struct {
	*env.Env
	Channels, Patterns, ShardChannels map[string]subscribers
	stats                             *stats.Stats
}

// New returns a hub without subscriptions.
func New(e *env.Env, s *stats.Stats) *Hub {
	return &Hub{Env: e, stats: s, Channels: map[string]subscribers{}, Patterns: map[string]subscribers{}, ShardChannels: map[string]subscribers{}}
}

type handler = func(h *Hub, c *client.Conn)

// subscribers are in the order in which they subscribed.
type subscribers = []*client.Conn

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Hub, *client.Conn) {
	return map[string]handler{
		"subscribe":            subscribeTo(channelSpace),
		"psubscribe":           subscribeTo(patternSpace),
		"ssubscribe":           subscribeTo(shardSpace),
		"unsubscribe":          unsubscribeFrom(channelSpace),
		"punsubscribe":         unsubscribeFrom(patternSpace),
		"sunsubscribe":         unsubscribeFrom(shardSpace),
		"pubsub|channels":      func(h *Hub, c *client.Conn) { pubsubChannels(c, h.Channels) },
		"pubsub|shardchannels": func(h *Hub, c *client.Conn) { pubsubChannels(c, h.ShardChannels) },
		"pubsub|numsub":        func(h *Hub, c *client.Conn) { pubsubNumSub(c, h.Channels) },
		"pubsub|shardnumsub":   func(h *Hub, c *client.Conn) { pubsubNumSub(c, h.ShardChannels) },
		"pubsub|numpat":        func(h *Hub, c *client.Conn) { c.Int(int64(len(h.Patterns))) },
	}
}

// space is one of the three pub/sub namespaces.
type space struct {
	subscribe, unsubscribe string
	index                  func(h *Hub) map[string]subscribers
	own                    func(c *client.Conn) *map[string]*acl.User
	count                  func(c *client.Conn) int // the count in a (un)subscribe reply
}

func global(c *client.Conn) int { return len(c.Channels) + len(c.Patterns) }

func shardCount(c *client.Conn) int { return len(c.ShardChannels) }

var (
	channelSpace = &space{
		"subscribe", "unsubscribe",
		func(h *Hub) map[string]subscribers { return h.Channels },
		func(c *client.Conn) *map[string]*acl.User { return &c.Channels }, global,
	}
	patternSpace = &space{
		"psubscribe", "punsubscribe",
		func(h *Hub) map[string]subscribers { return h.Patterns },
		func(c *client.Conn) *map[string]*acl.User { return &c.Patterns }, global,
	}
	shardSpace = &space{
		"ssubscribe", "sunsubscribe",
		func(h *Hub) map[string]subscribers { return h.ShardChannels },
		func(c *client.Conn) *map[string]*acl.User { return &c.ShardChannels }, shardCount,
	}
)

func subscribeTo(s *space) handler {
	return func(h *Hub, c *client.Conn) {
		// SUBSCRIBE and PSUBSCRIBE are allowed in a transaction for backward compatibility.
		if s == shardSpace && c.Has(client.DenyBlocking) {
			c.Err("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client")
			return
		}
		for _, ch := range c.Argv[1:] {
			h.subscribe(c, s, string(ch))
		}
	}
}

func unsubscribeFrom(s *space) handler {
	return func(h *Hub, c *client.Conn) {
		if len(c.Argv) == 1 {
			h.unsubscribeSpace(c, s, true)
			return
		}
		for _, ch := range c.Argv[1:] {
			h.unsubscribe(c, s, string(ch), true)
		}
	}
}

func (h *Hub) subscribe(c *client.Conn, s *space, name string) {
	own := s.own(c)
	if *own == nil {
		*own = map[string]*acl.User{}
	}
	if (*own)[name] == nil {
		idx := s.index(h)
		idx[name] = append(idx[name], c)
	}
	(*own)[name] = c.User
	h.notifySubscription(c, s, s.subscribe, &name)
}

// notifySubscription confirms a subscription or its end, even under CLIENT REPLY OFF. A nil name means that the client had none. Mirrors
// pubsub.c:addReplyPubsubSubscribed and addReplyPubsubUnsubscribed.
func (h *Hub) notifySubscription(c *client.Conn, s *space, what string, name *string) {
	if c.Has(client.ReplyOff | client.ReplySkip) {
		defer h.Clients.PushTo(c)()
	}
	c.Push(3)
	c.Text(what)
	if name != nil {
		c.Text(*name)
	} else {
		c.Null()
	}
	c.Int(int64(s.count(c)))
}

func (h *Hub) unsubscribe(c *client.Conn, s *space, name string, notify bool) {
	own := *s.own(c)
	if own[name] != nil {
		delete(own, name)
		h.stats.Heap.Live -= stats.SubscriptionSize(name)
		idx := s.index(h)
		if idx[name] = client.Without(idx[name], c); len(idx[name]) == 0 {
			delete(idx, name)
		}
	}
	if notify {
		h.notifySubscription(c, s, s.unsubscribe, &name)
	}
}

// unsubscribeSpace leaves every channel, in the order of their names.
func (h *Hub) unsubscribeSpace(c *client.Conn, s *space, notify bool) {
	names := slices.Sorted(maps.Keys(*s.own(c)))
	for _, n := range names {
		h.unsubscribe(c, s, n, notify)
	}
	if notify && len(names) == 0 {
		h.notifySubscription(c, s, s.unsubscribe, nil)
	}
}

// UnsubscribeAll ends a client's subscriptions without notifying it.
func (h *Hub) UnsubscribeAll(c *client.Conn) {
	for _, s := range []*space{channelSpace, patternSpace, shardSpace} {
		h.unsubscribeSpace(c, s, false)
	}
}

// Deliver gives a message to the local subscribers and returns their number.
func (h *Hub) Deliver(ch, msg []byte, shard bool) int {
	n, sharded := 0, client.NoSlot // sharded is the slot charged for the message
	send := func(to *client.Conn, kind string, pattern string) {
		words := 3
		if kind == "pmessage" {
			words = 4
		}
		defer h.Clients.PushTo(to)()
		if n := h.stats.Slots.Of(sharded); n != nil && h.Settings.SlotStats.Net && to != h.Clients.Current { // its own count with its reply
			start := len(to.Out)
			defer func() { n.Out += int64(len(to.Out) - start) }()
		}
		to.Push(words)
		to.Text(kind)
		if words == 4 {
			to.Text(pattern)
		}
		to.Bulk(ch)
		to.Bulk(msg)
		n++
	}
	if shard {
		if h.Settings.SlotStats.Net {
			sharded = int(slot.Of(ch))
		}
		for _, to := range h.ShardChannels[string(ch)] {
			send(to, "smessage", "")
		}
		return n
	}
	if h.Settings.SlotStats.Net {
		sharded = 0 // as in pubsub.c:pubsubPublishMessageInternal
	}
	for _, to := range h.Channels[string(ch)] {
		send(to, "message", "")
	}
	sharded = client.NoSlot
	for _, p := range slices.Sorted(maps.Keys(h.Patterns)) {
		if glob.Match(p, string(ch), false) {
			for _, to := range h.Patterns[p] {
				send(to, "pmessage", p)
			}
		}
	}
	return n
}

// DropShardChannels unsubscribes every client from the shard channels of slots
// that changed hands, slot by slot. Mirrors pubsub.c:removeChannelsInSlot.
func (h *Hub) DropShardChannels(slots slot.Set) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(h.ShardChannels)), func(name string) bool { return !slots.Has(slot.Of([]byte(name))) })
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(slot.Of([]byte(a)), slot.Of([]byte(b))) })
	for _, name := range names {
		for _, c := range slices.Clone(h.ShardChannels[name]) {
			end := h.Clients.PushTo(c)
			h.unsubscribe(c, shardSpace, name, true)
			end()
		}
	}
}

func pubsubChannels(c *client.Conn, idx map[string]subscribers) {
	if len(c.Argv) > 3 {
		c.SubcommandSyntaxError()
		return
	}
	var names []string
	for _, n := range slices.Sorted(maps.Keys(idx)) {
		if len(c.Argv) < 3 || glob.Match(string(c.Argv[2]), n, false) {
			names = append(names, n)
		}
	}
	c.Texts(names)
}

func pubsubNumSub(c *client.Conn, idx map[string]subscribers) {
	names := c.Argv[2:]
	c.Array(2 * len(names))
	for _, n := range names {
		c.Bulk(n)
		c.Int(int64(len(idx[string(n)])))
	}
}
