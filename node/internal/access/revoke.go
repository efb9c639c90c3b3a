package access

import (
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/internal/client"
)

// This file applies a change of the users to the connected clients. A client depends on its present user, and on each user under which it has made
// a subscription that it still holds.

// nobody is the user of a client that is being disconnected. It is not in the ACL and may do nothing, so the rest of the client's transaction is
// refused. Mirrors acl.c:UnprivUser.
var nobody = acl.New("(unpriv)", false)

// disconnect closes a client whose user was deleted or lost a permission. The current client gets its reply first. Mirrors
// networking.c:deauthenticateAndCloseClient.
func (us *Users) disconnect(c *client.Conn) {
	c.User = nobody
	c.Authenticated = false
	if c == us.Clients.Current {
		c.Flags |= client.CloseAfterReply
		return
	}
	us.Clients.Close(c)
}

// revoke disconnects the clients that need a permission which the user old is about to lose. changed is the user's next version, or nil if the user
// is deleted. Mirrors acl.c:ACLFreeUserAndKillClients and ACLKillPubsubClientsIfNeeded.
func (us *Users) revoke(old, changed *acl.User) {
	us.beforeChange(func(c *client.Conn) bool { return c.User == old })
	for _, c := range us.Clients.All {
		if losesAccess(c, old, changed) {
			us.disconnect(c)
		}
	}
}

// losesAccess reports whether a client cannot stay connected when the user old becomes changed, which is nil for a deleted user.
func losesAccess(c *client.Conn, old, changed *acl.User) bool {
	if changed == nil && c.User == old {
		return true
	}
	if c.Subscriptions() == 0 {
		return false
	}
	var allowed []string
	if changed != nil {
		var narrowed bool
		if allowed, narrowed = changed.Narrowed(old); !narrowed {
			return false
		}
	}
	for i, owners := range subscriptions(c) {
		for name, owner := range owners {
			if (owner == old || c.User == old) && !acl.AllowsChannel(allowed, name, i == 0) {
				return true
			}
		}
	}
	return false
}

// subscriptions returns a client's patterns, and then its channels of both kinds.
func subscriptions(c *client.Conn) [3]map[string]*acl.User {
	return [...]map[string]*acl.User{c.Patterns, c.Channels, c.ShardChannels}
}

// replaceUsers gives the clients and their subscriptions the new users of the same names. Mirrors the end of acl.c:ACLLoadFromFile.
func (us *Users) replaceUsers(users map[string]*acl.User) {
	us.beforeChange(func(*client.Conn) bool { return true })
	for _, c := range us.Clients.All {
		if !us.adopt(c, users) {
			us.disconnect(c)
		}
	}
}

// adopt is replaceUsers for one client. It returns false if the client must be disconnected.
func (us *Users) adopt(c *client.Conn, users map[string]*acl.User) bool {
	successors := map[*acl.User]*acl.User{c.User: nil}
	for _, owners := range subscriptions(c) {
		for _, owner := range owners {
			successors[owner] = nil
		}
	}
	for old := range successors {
		successors[old] = old
		if us.ByName[old.Name] != old { // it is Superuser or nobody, whose names a real user may have too
			continue
		}
		successors[old] = users[old.Name]
		if losesAccess(c, old, users[old.Name]) {
			return false
		}
	}
	c.User = successors[c.User]
	for _, owners := range subscriptions(c) {
		for name, owner := range owners {
			owners[name] = successors[owner]
		}
	}
	return true
}
