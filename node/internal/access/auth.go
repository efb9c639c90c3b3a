package access

import (
	"crypto/subtle"

	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// Superuser is the user of internal connections. It is not in the ACL and may do everything. Redis uses a NULL user instead.
var Superuser = func() *acl.User {
	u := acl.Default()
	u.Name = "(superuser)"
	return u
}()

// DefaultIsOpen reports whether the default user needs no password.
func (us *Users) DefaultIsOpen() bool {
	u := us.Default()
	return u.On && u.NoPass
}

// SetRequirePass gives the default user the password of the requirepass directive, or none. Mirrors acl.c:ACLUpdateDefaultUserPassword.
func (us *Users) SetRequirePass() {
	us.Default().SetPassword(us.Settings.RequirePass)
}

// Authenticate checks a user and password or replies. Mirrors acl.c:ACLAuthenticateUser.
func (us *Users) Authenticate(c *client.Conn, name, password string) bool {
	u := us.ByName[name]
	if u == nil || !u.Admits(password) {
		us.log(c, acl.DeniedAuth, Context(c), string(c.Argv[0]), name)
		c.Err("WRONGPASS invalid username-password pair or user is disabled.")
		return false
	}
	us.logIn(c, u)
	return true
}

func (us *Users) logIn(c *client.Conn, u *acl.User) {
	if c.Tracking != nil && c.User != u {
		us.beforeChange(func(other *client.Conn) bool { return other == c })
	}
	c.User = u
	c.Authenticated = true
}

func auth(us *Users, c *client.Conn) {
	switch len(c.Argv) {
	case 2:
		if us.Default().NoPass {
			c.Err("ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?")
			return
		}
		if us.Authenticate(c, "default", string(c.Argv[1])) {
			c.OK()
		}
	case 3:
		if cstr.String(c.Argv[1]) == internalUser {
			authInternal(us, c)
			return
		}
		if us.Authenticate(c, string(c.Argv[1]), string(c.Argv[2])) {
			c.OK()
		}
	default:
		c.SyntaxError()
	}
}

// authInternal mirrors acl.c:internalAuth.
func authInternal(us *Users, c *client.Conn) {
	if us.Standalone {
		c.Err("ERR Cannot authenticate as an internal connection on non-cluster instances")
		return
	}
	secret := us.Cluster.Secret()
	if subtle.ConstantTimeCompare(c.Argv[2], secret[:]) != 1 {
		c.Err("WRONGPASS invalid internal password")
		return
	}
	c.Flags |= client.Internal
	us.logIn(c, Superuser)
	c.OK()
}

// internalUser is the name with which a node of the same cluster authenticates; the password is the cluster secret. It cannot clash with a
// real user, because user names have no spaces.
const internalUser = "internal connection"
