package command

import (
	"strconv"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// Client is one connection. A driver uses its methods and the fields ID, Peer, Local, FD, Unix, Out, Inline, BytesIn and BytesOut, which
// node/internal/client documents. All other fields belong to the engine and may change.
type Client client.Conn

func (c *Client) conn() *client.Conn { return (*client.Conn)(c) }

// driverClients converts a list of clients for the driver, and clears it so that it keeps none of them alive.
func driverClients(conns []*client.Conn) []*Client {
	if len(conns) == 0 {
		return nil
	}
	out := make([]*Client, len(conns))
	for i, c := range conns {
		out[i] = (*Client)(c)
	}
	clear(conns)
	return out
}

// Blocked reports whether the client is blocked, in which case its next command must wait.
func (c *Client) Blocked() bool { return c.Wait != nil }

// Closing reports whether the driver must close the connection after it has written Out.
func (c *Client) Closing() bool { return c.conn().Closing() }

// ClosingNow reports whether the connection closes without writing Out.
func (c *Client) ClosingNow() bool { return c.conn().Has(client.CloseNow) }

// OutputClass returns the client's class in client-output-buffer-limit.
func (c *Client) OutputClass() string { return c.conn().OutputClass() }

// Subscribed reports whether the client has any subscription.
func (c *Client) Subscribed() bool { return c.conn().Subscriptions() > 0 }

// Replica reports whether the client gets the replication stream.
func (c *Client) Replica() bool { return c.conn().IsReplica() }

// Recycle offers the memory of a former Out, which has been written, for the next large reply.
func (c *Client) Recycle(out []byte) {
	if !c.Replica() { // replicas may share their output
		c.conn().Recycle(out)
	}
}

// Pending returns how many bytes of the replication stream are held back until the replica has its snapshot.
func (c *Client) Pending() int64 { return c.conn().Pending() }

// Held returns the size of the client's queued commands, in bytes.
func (c *Client) Held() int64 { return c.QueuedBytes }

// Evictable reports whether maxmemory-clients may disconnect the client. Mirrors server.c:clientEvictionAllowed.
func (c *Client) Evictable() bool {
	return !c.conn().Has(client.NoEvict) && c.OutputClass() != "replica"
}

// TakeDirty returns the clients that got output or began to close since the last call. The driver takes Out and leaves it empty.
func (e *Engine) TakeDirty() []*Client { return driverClients(e.clients.TakeTouched()) }

// TakeUnblocked returns the clients that were unblocked and may run their next command.
func (e *Engine) TakeUnblocked() []*Client {
	taken := driverClients(e.clients.Unblocked)
	e.clients.Unblocked = e.clients.Unblocked[:0]
	return taken
}

// Unauthenticated reports whether the stricter protocol limits apply.
func (e *Engine) Unauthenticated(c *Client) bool {
	return e.users.NeedsAuth(c.conn())
}

// Connect adds a client. Peer and local are ip:port.
func (e *Engine) Connect(peer, local string) *Client {
	c := &client.Conn{
		Peer: peer, Local: local, FD: -1, Proto: int(e.settings.ClientDefaultRESP), Created: e.clock.Now, LastActive: e.clock.Now,
		Authenticated: e.users.DefaultIsOpen(), User: e.users.Default(),
	}
	e.clients.Add(c)
	e.stats.Connections++
	return (*Client)(c)
}

// Disconnect removes a client whose connection is closed or about to be.
func (e *Engine) Disconnect(cl *Client) {
	c := cl.conn()
	if c.Gone {
		return
	}
	c.Gone = true
	if c == e.upstream.Conn {
		e.upstream.Conn = nil
	}
	e.migration.Gone(e.clock.Mono.Ms(), c.ID)
	defer e.performMigration()
	if c.Wait != nil {
		e.blocking.release(c)
	}
	e.watchers.remove(c)
	e.pubsub.UnsubscribeAll(c)
	e.tracking.Disable(c)
	e.downstream.Remove(c)
	e.monitors = client.Without(e.monitors, c)
	e.clients.Remove(c)
}

// Clients returns how many clients are connected.
func (e *Engine) Clients() int { return len(e.clients.All) }

// Rejected counts a rejected connection.
func (e *Engine) Rejected() { e.stats.Rejected++ }

// Connections returns the number of client and cluster bus connections, which maxclients limits.
func (e *Engine) Connections() int { return len(e.clients.All) + e.clusterConnections() }

// ProtocolError sends reply to a client that sent malformed input, and then closes it. Mirrors networking.c:setProtocolError.
func (e *Engine) ProtocolError(cl *Client, reply []byte) {
	c := cl.conn()
	c.Out = append(c.Out, reply...)
	c.Flags |= client.CloseAfterReply
	e.stats.CountError(reply)
	e.clients.Touch(c)
}

// MemoryOf returns a client's memory usage in bytes, as maxmemory-clients counts it.
func (e *Engine) MemoryOf(c *Client) int64 { return e.clients.Buffers(c.conn()).Total }

// OutputLimitReached logs and counts a client that the driver closes for exceeding client-output-buffer-limit.
func (e *Engine) OutputLimitReached(c *Client) {
	e.stats.OutputLimitDisconnects++
	e.env.Logf(cluster.LevelWarning, "Client %s scheduled to be closed ASAP for overcoming of output buffer limits.", e.clients.Describe(c.conn()))
}

// QueryLimitReached logs and counts a client that the driver closes for exceeding client-query-buffer-limit. start is the beginning of its
// query buffer.
func (e *Engine) QueryLimitReached(c *Client, start []byte) {
	e.stats.QueryLimitDisconnects++
	e.env.Logf(cluster.LevelWarning, "Closing client that reached max query buffer length: %s (qbuf initial bytes: %s)",
		e.clients.Describe(c.conn()), e.env.Redact(strconv.Quote(string(start[:min(len(start), 64)]))))
}

// Evicted logs and counts a client that the driver closes because of maxmemory-clients.
func (e *Engine) Evicted(c *Client) {
	e.stats.EvictedClients++
	e.env.Logf(cluster.LevelNotice, "Evicting client: %s", e.clients.Describe(c.conn()))
}
