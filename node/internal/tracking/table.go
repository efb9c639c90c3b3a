// Package tracking implements client-side caching: it remembers which clients may hold which keys, and sends them invalidations.
package tracking

import (
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
)

// Table is Redis's tracking table. Its maps are nil until a client first turns tracking on.
type Table struct {
	*env.Env
	// Trackers is how many clients have tracking on.
	Trackers int
	// Keys holds the IDs of the clients that have read each key, and Items is the number of IDs in it.
	Keys     map[string]map[uint64]bool
	Items    int
	Prefixes map[string]*prefix
}

// Used reports whether any client has ever turned tracking on.
func (t *Table) Used() bool { return t.Keys != nil }

// prefix is a key prefix that clients track in BCAST mode.
type prefix struct {
	clients []*client.Conn
	changed map[string]*client.Conn // the keys changed since the last broadcast, with the last writer or nil
}

const invalidateChannel = "__redis__:invalidate"

// enable begins tracking, or changes what is tracked. Mirrors tracking.c:enableTracking.
func (t *Table) enable(c *client.Conn, want *client.Tracking, prefixes []string) {
	if t.Keys == nil {
		t.Keys, t.Prefixes = map[string]map[uint64]bool{}, map[string]*prefix{}
	}
	if c.Tracking == nil {
		t.Trackers++
	} else {
		want.Prefixes, want.Caching = c.Tracking.Prefixes, c.Tracking.Caching
	}
	c.Tracking = want
	if !want.Broadcast {
		return
	}
	if len(prefixes) == 0 {
		prefixes = []string{""}
	}
	if want.Prefixes == nil {
		want.Prefixes = map[string]bool{}
	}
	for _, p := range prefixes {
		if want.Prefixes[p] {
			continue
		}
		want.Prefixes[p] = true
		if t.Prefixes[p] == nil {
			t.Prefixes[p] = &prefix{changed: map[string]*client.Conn{}}
		}
		t.Prefixes[p].clients = append(t.Prefixes[p].clients, c)
	}
}

// Disable turns tracking off. The client's entries in Keys are removed lazily, when the keys change. Mirrors tracking.c:disableTracking.
func (t *Table) Disable(c *client.Conn) {
	if c.Tracking == nil {
		return
	}
	for name := range c.Tracking.Prefixes {
		p := t.Prefixes[name]
		if p.clients = client.Without(p.clients, c); len(p.clients) == 0 {
			delete(t.Prefixes, name)
		}
	}
	c.Tracking = nil
	t.Trackers--
}

// RememberKeys records that reader has read the keys of a command, which its script may have run. Mirrors tracking.c:trackingRememberKeys.
func (t *Table) RememberKeys(reader, executing *client.Conn) {
	w := reader.Tracking
	if w.Broadcast || w.OptIn && !w.Caching || w.OptOut && w.Caching || executing.Cmd.Has(table.PubSub) {
		return
	}
	for _, k := range executing.Cmd.Keys(executing.Argv, nil) {
		key := string(executing.Argv[k.Pos])
		ids := t.Keys[key]
		if ids == nil {
			ids = map[uint64]bool{}
			t.Keys[key] = ids
		}
		if !ids[reader.ID] {
			ids[reader.ID] = true
			t.Items++
		}
	}
}

// Invalidate notifies the clients that may cache a key. by is the client that changed it, or nil. Mirrors tracking.c:trackingInvalidateKey.
func (t *Table) Invalidate(key []byte, by *client.Conn) {
	for name, p := range t.Prefixes {
		if strings.HasPrefix(string(key), name) {
			p.changed[string(key)] = by
		}
	}
	t.forgetReaders(key)
}

// forgetReaders sends an invalidation to the clients that have read a key, and removes the key from the table.
func (t *Table) forgetReaders(key []byte) {
	ids := t.Keys[string(key)]
	if ids == nil {
		return
	}
	t.Items -= len(ids)
	delete(t.Keys, string(key))
	for id := range ids { // each client gets one message: any order will do
		to := t.Clients.ByID(int64(id))
		if to == nil || to.Tracking == nil || to.Tracking.Broadcast || to.Tracking.NoLoop && to == t.Clients.Current {
			continue
		}
		t.sendInvalidation(to, func(to *client.Conn) { to.Array(1); to.Bulk(key) })
	}
}

// InvalidateAll notifies every tracking client of a flush. Mirrors tracking.c:trackingInvalidateKeysOnFlush.
func (t *Table) InvalidateAll() {
	if t.Trackers > 0 {
		for _, c := range t.Clients.All {
			if c.Tracking != nil {
				t.sendInvalidation(c, (*client.Conn).Null)
			}
		}
	}
	clear(t.Keys)
	t.Items = 0
}

// sendInvalidation sends an invalidation message. In RESP2 it can only go to a subscribed redirect connection. Mirrors
// tracking.c:sendTrackingMessage.
func (t *Table) sendInvalidation(c *client.Conn, keys func(to *client.Conn)) {
	to := c
	if id := c.Tracking.Redirect; id != 0 {
		if to = t.Clients.ByID(int64(id)); to == nil {
			c.Tracking.RedirectBroken = true
			if c.Proto > 2 {
				defer t.Clients.PushTo(c)()
				c.Push(2)
				c.Text("tracking-redir-broken")
				c.Int(int64(id))
			}
			return
		}
	}
	defer t.Clients.PushTo(to)()
	switch {
	case to.Proto > 2:
		to.Push(2)
		to.Text("invalidate")
	case to != c && to.Subscriptions() > 0:
		to.Array(3)
		to.Text("message")
		to.Text(invalidateChannel)
	default:
		return
	}
	keys(to)
}

// Broadcast sends the clients in broadcasting mode the keys that changed in this iteration of the event loop. Mirrors
// tracking.c:trackingBroadcastInvalidationMessages.
func (t *Table) Broadcast() { t.BroadcastTo(func(*client.Conn) bool { return true }) }

// BroadcastTo is [Table.Broadcast] for the prefixes that one of some clients tracks. A client only learns of the keys that it may read, so this must
// come before its permissions change.
func (t *Table) BroadcastTo(some func(c *client.Conn) bool) {
	if len(t.Prefixes) == 0 {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(t.Prefixes)) {
		p := t.Prefixes[name]
		if len(p.changed) == 0 || !slices.ContainsFunc(p.clients, some) {
			continue
		}
		names := slices.Sorted(maps.Keys(p.changed))
		for _, c := range p.clients {
			if keys := p.reportedTo(c, names); len(keys) > 0 {
				t.sendInvalidation(c, func(to *client.Conn) { to.Texts(keys) })
			}
		}
		clear(p.changed)
	}
}

// reportedTo returns those of the changed keys that a client is notified of.
func (p *prefix) reportedTo(c *client.Conn, keys []string) []string {
	if c.Tracking.NoLoop {
		keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return p.changed[key] == c })
	}
	if hidden := func(key string) bool { return !c.User.Reads(key) }; slices.ContainsFunc(keys, hidden) {
		keys = slices.DeleteFunc(slices.Clone(keys), hidden)
	}
	return keys
}

// Limit invalidates keys until at most tracking-table-max-keys are tracked; 0 means no limit. Mirrors tracking.c:trackingLimitUsedSlots.
func (t *Table) Limit() {
	most := t.Settings.TrackingTableMaxKeys
	if most == 0 || int64(len(t.Keys)) <= most {
		return
	}
	for key := range t.Keys { // in random order, as in Redis
		if int64(len(t.Keys)) <= most {
			return
		}
		t.forgetReaders([]byte(key))
	}
}
