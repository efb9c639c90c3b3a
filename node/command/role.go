package command

import (
	"math"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/access"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
	"github.com/slotdiff/slotdiff/node/internal/replication"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// ConnectMaster is Connect for the link to the master, so that CLIENT LIST shows it and CLIENT KILL can close it. What the master sends
// goes to Apply.
func (e *Engine) ConnectMaster(peer, local string) *Client {
	c := e.Connect(peer, local).conn()
	e.stats.Connections-- // an outgoing connection is not counted
	c.Flags |= client.Master
	c.User = access.Superuser
	e.upstream.Conn = c
	e.downstream.CreateBacklog() // a partial resync may begin without one
	return (*Client)(c)
}

// follow makes this node a replica. It keeps its replication ID and offset, which may allow a partial resync. Mirrors replicationSetMaster.
func (e *Engine) follow(host string, port int) {
	e.disconnectBlocked()
	if e.upstream.Master == nil {
		e.cancelMigration("switching to replica")
		e.migration.pendingTask = nil
		e.upstream.Link.Demoted = true
	}
	e.upstream.Master, e.upstream.Promoted = &replication.Addr{Host: host, Port: port}, false
	e.keepExpired()
	e.upstream.CutStream()
	e.upstream.Link.Follow(e.clock.Mono.Ms(), host, port, e.upstream.LinkSettings())
}

// unfollow makes this node a master that continues its former master's replication stream. Mirrors replicationUnsetMaster.
func (e *Engine) unfollow() {
	e.upstream.Master, e.localExpiries = nil, nil

	e.keepExpired()
	e.upstream.CutStream()
	e.upstream.Link.Uncached, e.upstream.Link.OtherShard = false, false // a master has its own position
	e.upstream.Link.Unfollow()
	e.downstream.Lead()
	e.migration.Promoted(e.clock.Mono.Ms())
	e.performMigration()
	e.downstream.DisconnectAll()
}

// promote makes a replica a master at the request of PSYNC FAILOVER. In a cluster that lasts until the next tick of the core.
// Mirrors cluster_legacy.c:clusterPromoteSelfToMaster.
func (e *Engine) promote() {
	if e.env.Standalone {
		e.setMaster(nil)
		return
	}
	e.request(cluster.Unfollowed{})
	e.propagation.Commit()
	e.upstream.Promoted = true
	e.unfollow()
}

// Replace replaces the keyspace with one loaded from a master's snapshot.
func (e *Engine) Replace(db *store.DB, h rdb.Head) {
	e.beforeFlush()
	e.migration.CancelTrims()
	db.KeepExpired, db.OnExpire = e.DB.KeepExpired, e.DB.OnExpire
	e.DB, e.env.DB = db, db
	e.stats.Slots.Reset()
	e.localExpiries = nil
	e.persistence.aofSynced, e.upstream.Link.Synced = -1, -1 // the AOF on disk has the old keys
	e.LoadHead(h)
	e.performMigration()
	e.propagation.Changed = false
	e.upstream.CutStream()
	e.downstream.DisconnectAll()
	e.downstream.CreateBacklog()
}

// replicaOf mirrors replication.c:replicaofCommand.
func replicaOf(e *Engine, c *client.Conn) {
	host := cstr.String(c.Argv[1])
	port, isNumber := resp.ParseInt(c.Argv[2])
	switch {
	case e.downstream.FailingOver():
		c.Err("ERR REPLICAOF not allowed while failing over.")
	case table.IsOption(c.Argv[1], "no") && table.IsOption(c.Argv[2], "one"):
		if e.upstream.Master != nil {
			e.setMaster(nil)
			e.env.Logf(cluster.LevelNotice, "MASTER MODE enabled (user request from 'id=%d addr=%s')", c.ID, c.Peer)
		}
		c.OK()
	case c.IsReplica():
		c.Err("ERR Command is not valid when client is a replica.")
	case !isNumber || port < 0 || port > math.MaxUint16:
		c.Err("ERR Invalid master port")
	case e.upstream.Master != nil && strings.EqualFold(e.upstream.Master.Host, host) && e.upstream.Master.Port == int(port):
		c.Status("OK Already connected to specified master")
	default:
		e.setMaster(&replication.Addr{Host: host, Port: int(port)})
		e.env.Logf(cluster.LevelNotice, "REPLICAOF %s:%d enabled (user request from 'id=%d addr=%s')", host, port, c.ID, c.Peer)
		c.OK()
	}
}

// setMaster changes the master of a standalone node; nil promotes the node.
func (e *Engine) setMaster(m *replication.Addr) {
	e.propagation.Commit() // earlier writes of a transaction belong to the old role
	if m == nil {
		e.unfollow()
		e.Config.Force("replicaof", "")
	} else {
		e.follow(m.Host, m.Port)
		e.Config.Force("replicaof", m.Host+" "+strconv.Itoa(m.Port))
	}
}

// FollowConfigured applies the replicaof directive. The driver calls it before it loads the data.
func (e *Engine) FollowConfigured() {
	if host, port, ok := strings.Cut(e.settings.ReplicaOf, " "); ok {
		n, _ := strconv.Atoi(port) // checked when the directive was read
		e.follow(host, n)
		e.upstream.Link.Demoted = false // it has never been a master
	}
}

// PromotionPending reports whether the core has made this node a master while the data plane still follows the old one. A write in that
// state would not be propagated, so the driver must perform the core's effects before the next command.
func (e *Engine) PromotionPending() bool { return e.upstream.Master != nil && !e.upstream.IsReplica() }
