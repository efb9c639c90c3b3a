package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/transport"
	"github.com/slotdiff/slotdiff/oracle/probe"
)

// controller is a [control] without the types of go-redis. A package that can reach redis.Client, even through a private field of ours, compiles
// about 1,500 of its wrappers again.
type controller interface {
	ping(ctx context.Context) error
	hasDirective(name string) bool
	setDirective(ctx context.Context, name, value string) error
	// clusterNodes returns the reply to CLUSTER NODES, or "" if the command fails.
	clusterNodes(ctx context.Context) string
	wipe(ctx context.Context) error
	resetStats(ctx context.Context)
	reset(ctx context.Context) error
	rejoin(stop <-chan struct{})
	giveBack(ctx context.Context) error
	close() error
}

// control is a connection that stays open while a case runs on an external server, with a copy of the settings that the case may change. A
// case may set a password or revoke permissions, after which only an existing connection works.
type control struct {
	addr   netip.AddrPort
	fixed  bool // the server's topology must stay as it is
	tls    *transport.TLS
	client *redis.Client
	conn   *redis.Conn
	config map[string]string // all directives; nil if the server has no CONFIG GET
	users  []string          // ACL LIST; nil if the server has no ACLs
}

func takeOver(ctx context.Context, addr netip.AddrPort, fixed bool) (controller, error) {
	c := &control{addr: addr, fixed: fixed, tls: transport.In(ctx), client: probe.ClientOver(transport.In(ctx), addr)}
	c.conn = c.client.Conn()
	var err error
	if c.config, err = c.conn.ConfigGet(ctx, "*").Result(); err != nil && !refused(err) {
		return nil, errors.Join(fmt.Errorf("CONFIG GET *: %w", err), c.close())
	}
	c.users, _ = c.conn.ACLList(ctx).Result() // a server without ACL has nothing to restore
	return c, nil
}

// refused reports whether err is a server's error reply.
func refused(err error) bool {
	_, ok := errors.AsType[redis.Error](err)
	return ok
}

func (c *control) ping(ctx context.Context) error { return c.conn.Ping(ctx).Err() }

func (c *control) hasDirective(name string) bool {
	_, has := c.config[name]
	return has
}

func (c *control) setDirective(ctx context.Context, name, value string) error {
	return c.conn.ConfigSet(ctx, name, value).Err()
}

func (c *control) clusterNodes(ctx context.Context) string { return c.conn.ClusterNodes(ctx).Val() }

func (c *control) close() error { return errors.Join(c.conn.Close(), c.client.Close()) }

// giveBack resets the server and closes the connection.
func (c *control) giveBack(ctx context.Context) error {
	c.reconnect(ctx)
	return errors.Join(c.reset(ctx), c.close())
}

// reconnect replaces the connection if it no longer works. A case may have closed it, and go-redis gives it up after a replica's -READONLY.
func (c *control) reconnect(ctx context.Context) {
	if c.ping(ctx) != nil {
		_ = c.close() // it is broken
		c.client = probe.ClientOver(c.tls, c.addr)
		c.conn = c.client.Conn()
	}
}

// reset restores the server. Users and directives come first, because it may reject the other commands until then.
func (c *control) reset(ctx context.Context) error {
	return errors.Join(c.restoreUsers(ctx), c.restoreConfig(ctx), c.wipe(ctx))
}

// restoreUsers restores the saved ACL users.
func (c *control) restoreUsers(ctx context.Context) error {
	now, err := c.conn.ACLList(ctx).Result()
	if c.users == nil || err == nil && slices.Equal(now, c.users) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("ACL LIST: %w", err)
	}
	var errs []error
	had := map[string]bool{}
	for _, line := range c.users {
		f := strings.Fields(line) // "user NAME RULE ..."
		had[f[1]] = true
		if slices.Contains(now, line) {
			continue
		}
		args := []any{"ACL", "SETUSER", f[1], "reset"}
		for _, rule := range f[2:] {
			args = append(args, rule)
		}
		if err := c.conn.Do(ctx, args...).Err(); err != nil {
			errs = append(errs, fmt.Errorf("ACL SETUSER %s: %w", f[1], err))
		}
	}
	for _, line := range now {
		if name := strings.Fields(line)[1]; !had[name] {
			if err := c.conn.ACLDelUser(ctx, name).Err(); err != nil {
				errs = append(errs, fmt.Errorf("ACL DELUSER %s: %w", name, err))
			}
		}
	}
	return errors.Join(errs...)
}

// restoreConfig restores every directive that has changed.
func (c *control) restoreConfig(ctx context.Context) error {
	if len(c.config) == 0 {
		return nil
	}
	now, err := c.conn.ConfigGet(ctx, "*").Result()
	if err != nil {
		return fmt.Errorf("CONFIG GET *: %w", err)
	}
	var errs []error
	for name, value := range c.config {
		if now[name] == value || name == "replicaof" || name == "slaveof" { // these two cannot be set, and wipe ends a replication
			continue
		}
		if err := c.setDirective(ctx, name, value); err != nil {
			errs = append(errs, fmt.Errorf("CONFIG SET %s: %w", name, err))
		}
	}
	return errors.Join(errs...)
}

// wipe empties a server and, if it has CLUSTER RESET, makes it a single-node cluster that is as close to new as a running server can be.
func (c *control) wipe(ctx context.Context) error {
	err := c.empty(ctx)
	if err != nil && ctx.Err() == nil { // a peer may have made the server a replica meanwhile
		c.reconnect(ctx)
		err = c.empty(ctx)
	}
	if err != nil {
		return err
	}
	// The rest makes the server look new; errors from servers that lack the commands are ignored. Changing the announced address makes
	// Redis forget the one that it learned from its peers.
	c.conn.FunctionFlush(ctx)
	if !c.fixed {
		announced := c.conn.ConfigGet(ctx, "cluster-announce-ip").Val()["cluster-announce-ip"]
		c.conn.ConfigSet(ctx, "cluster-announce-ip", "127.0.0.1")
		c.conn.ConfigSet(ctx, "cluster-announce-ip", announced)
	}
	c.resetStats(ctx)
	return nil
}

// resetStats clears the counters of commands and packets, if the server can.
func (c *control) resetStats(ctx context.Context) { c.conn.ConfigResetStat(ctx) }

// empty deletes a server's keys and its topology. A replica rejects a flush, and a master with keys rejects a reset, so the role decides the order.
func (c *control) empty(ctx context.Context) error {
	if !c.isReplica(ctx) {
		if err := flush(ctx, c.conn); err != nil && !refused(err) {
			return err
		}
		c.reconnect(ctx)
	} else if c.fixed {
		return nil // it is emptied with its master
	}
	if !c.fixed {
		if err := c.leave(ctx); err != nil {
			return err
		}
	}
	return flush(ctx, c.conn)
}

// leave makes a server forget the other nodes and its slots, with the commands that it has.
func (c *control) leave(ctx context.Context) error {
	if err := c.conn.Do(ctx, "CLUSTER", "RESET", "HARD").Err(); err != nil && (!refused(err) || !lacksCommand.MatchString(err.Error())) {
		return fmt.Errorf("CLUSTER RESET HARD: %w", err)
	}
	if !c.isReplica(ctx) {
		return nil
	}
	if err := c.conn.Do(ctx, "REPLICAOF", "NO", "ONE").Err(); err != nil {
		return fmt.Errorf("REPLICAOF NO ONE: %w", err)
	}
	return nil
}

func (c *control) isReplica(ctx context.Context) bool {
	return isReplica(c.conn.Info(ctx, "replication").Val())
}

// lacksCommand matches the errors of a server that does not have a command. Any other error means that the command failed.
var lacksCommand = lazyre.New(
	`(?i)unknown|unsupported|not (supported|implemented|allowed)|disabled|invalid|syntax|wrong number|^NOPERM`,
)

// flush deletes all keys with the first of FLUSHALL, FLUSHDB and DEL that the server has.
func flush(ctx context.Context, c *redis.Conn) error {
	err := c.FlushAll(ctx).Err()
	if err == nil {
		return nil
	}
	err = fmt.Errorf("FLUSHALL: %w", err)
	if !refused(err) || !lacksCommand.MatchString(err.Error()) {
		return err
	}
	if c.FlushDB(ctx).Err() == nil {
		return nil
	}
	keys, keysErr := c.Keys(ctx, "*").Result()
	for _, key := range keys {
		keysErr = cmp.Or(keysErr, c.Del(ctx, key).Err())
	}
	if keysErr != nil {
		return fmt.Errorf("%w; KEYS and DEL: %w", err, keysErr)
	}
	return nil
}
