// Package access authenticates clients and enforces ACL rules: the users of a node, its ACL log, and the commands AUTH and ACL. The rules
// themselves are in node/command/acl.
package access

import (
	"errors"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/stats"
)

// File reads and writes the aclfile.
type File interface {
	ReadUsers() (string, error)
	WriteUsers(text string) error
}

// Users are the users of one node.
type Users struct {
	*env.Env
	// ByName always has the user "default".
	ByName map[string]*acl.User
	aclLog acl.Log
	file   File
	stats  *stats.Counters
	// beforeChange is called with the clients whose permissions are about to change.
	beforeChange func(affected func(c *client.Conn) bool)
}

// New returns a set that holds only the default user, with the password of requirepass. beforeChange must deliver what the affected clients are
// owed under their present permissions.
func New(e *env.Env, file File, counters *stats.Counters, beforeChange func(affected func(c *client.Conn) bool)) *Users {
	us := &Users{Env: e, ByName: map[string]*acl.User{"default": acl.Default()}, file: file, stats: counters, beforeChange: beforeChange}
	us.SetRequirePass()
	return us
}

// Default returns the user of new connections.
func (us *Users) Default() *acl.User { return us.ByName["default"] }

// NeedsAuth reports whether a client must authenticate before it may run most commands.
func (us *Users) NeedsAuth(c *client.Conn) bool { return !c.Authenticated && !us.DefaultIsOpen() }

// Context returns the ACL LOG context of a client's command.
func Context(c *client.Conn) string {
	if c.Has(client.InMulti) {
		return "multi"
	}
	return "toplevel"
}

// Check returns the error text if the client's user may not run its command, or "". It counts and logs denials.
func (us *Users) Check(c *client.Conn, context string) string {
	why, arg := c.User.Check(c.Cmd, c.Argv)
	if why == acl.Allowed {
		return ""
	}
	us.LogDenial(c, why, context, arg)
	return c.User.Refusal(why, c.Cmd, c.Argv[arg], false)
}

// LogDenial mirrors acl.c:addACLLogEntry.
func (us *Users) LogDenial(c *client.Conn, why acl.Reason, context string, arg int) {
	object, user := string(c.Argv[arg]), c.User.Name
	if why == acl.DeniedCommand {
		object = c.Cmd.Name
	}
	us.log(c, why, context, object, user)
}

func (us *Users) log(c *client.Conn, why acl.Reason, context, object, user string) {
	us.stats.ACLDenied[why]++
	if us.Clients.Current != nil {
		c = us.Clients.Current
	}
	us.aclLog.Add(acl.Entry{
		Reason: why, Context: context, Object: object, User: user, Created: us.Clock.Now.Ms(), Latest: us.Clock.Now.Ms(),
		Client: us.Clients.Describe(c),
	}, us.Settings.ACLLogMaxLen)
}

// loadConfiguredUsers creates the users of the configuration's "user" lines. Mirrors acl.c:ACLLoadConfiguredUsers.
func (us *Users) loadConfiguredUsers() error {
	for _, line := range us.Config.Users() {
		u, err := acl.FromLine(line, us.Settings.AllChannelsByDefault)
		if err != nil {
			return err
		}
		if !u.On {
			us.Logf(cluster.LevelNotice, "The user '%s' is disabled (there is no 'on' modifier in the user description). Make sure this is not a configuration error.", u.Name)
		}
		if old := us.ByName[u.Name]; old != nil {
			*old = *u // the default user already exists
		} else {
			us.ByName[u.Name] = u
		}
	}
	return nil
}

// Start creates the users from the configuration or the ACL file. Mirrors acl.c:ACLLoadUsersAtStartup.
func (us *Users) Start() error {
	file := us.Settings.ACLFile != ""
	if file && len(us.Config.Users()) > 0 {
		return errors.New("the configuration has users, and an ACL file, too: define either an ACL file or users in the configuration, but not both")
	}
	if err := us.loadConfiguredUsers(); err != nil || !file {
		return err
	}
	return us.Load()
}

// Load atomically replaces the users with those in the ACL file. A client whose user only changed permissions stays connected. Mirrors
// acl.c:ACLLoadFromFile.
func (us *Users) Load() error {
	text, err := us.file.ReadUsers()
	if err != nil {
		return err
	}
	users, wrong := acl.ParseFile(us.Settings.ACLFile, text, us.Settings.AllChannelsByDefault)
	if wrong != "" {
		return errors.New(wrong)
	}
	us.replaceUsers(users)
	us.ByName = users
	return nil
}
