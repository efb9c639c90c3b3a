package access

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/cstr"
)

// Commands returns the handlers of this package, by full command name.
func Commands() map[string]func(*Users, *client.Conn) {
	return map[string]func(*Users, *client.Conn){
		"acl|setuser": aclSetUser,
		"acl|deluser": aclDelUser,
		"acl|getuser": aclGetUser,
		"acl|list":    func(us *Users, c *client.Conn) { c.Texts(acl.Lines(us.ByName)) },
		"acl|users":   func(us *Users, c *client.Conn) { c.Texts(slices.Sorted(maps.Keys(us.ByName))) },
		"acl|whoami":  aclWhoAmI,
		"acl|cat":     aclCat,
		"acl|genpass": aclGenPass,
		"acl|dryrun":  aclDryRun,
		"acl|log":     aclLog,
		"acl|load":    aclLoad,
		"acl|save":    aclSave,

		"auth": auth,
	}
}

func aclSetUser(us *Users, c *client.Conn) {
	name := string(c.Argv[2])
	if acl.HasSpaces(name) {
		c.Err("ERR Usernames can't contain spaces or null characters")
		return
	}
	u := us.ByName[name]
	if u == nil {
		u = acl.New(name, us.Settings.AllChannelsByDefault)
	}
	changed, wrong := u.With(client.Strings(c.Argv[3:]), us.Settings.AllChannelsByDefault)
	if wrong != "" {
		c.Err("ERR " + table.NoNewlines(wrong))
		return
	}
	if us.ByName[name] != nil {
		us.revoke(u, changed)
	}
	*u = *changed // connections keep their user
	us.ByName[name] = u
	c.OK()
}

func aclDelUser(us *Users, c *client.Conn) {
	for _, a := range c.Argv[2:] {
		if string(a) == "default" {
			c.Err("ERR The 'default' user cannot be removed")
			return
		}
	}
	n := 0
	for _, a := range c.Argv[2:] {
		u := us.ByName[string(a)]
		if u == nil {
			continue
		}
		n++
		delete(us.ByName, u.Name)
		us.revoke(u, nil)
	}
	c.Int(int64(n))
}

func aclGetUser(us *Users, c *client.Conn) {
	u := us.ByName[string(c.Argv[2])]
	if u == nil {
		c.Null()
		return
	}
	c.Map(6)
	c.Text("flags")
	c.TextSet(u.Flags())
	c.Text("passwords")
	c.Texts(u.Passwords())
	permissions := func(p acl.Permissions) {
		c.TextField("commands", p.Commands)
		c.TextField("keys", p.Keys)
		c.TextField("channels", p.Channels)
	}
	all := u.Permissions()
	permissions(all[0])
	c.Text("selectors")
	c.Array(len(all) - 1)
	for _, p := range all[1:] {
		c.Map(3)
		permissions(p)
	}
}

// aclWhoAmI replies with null for an internal connection, which has no user.
func aclWhoAmI(_ *Users, c *client.Conn) {
	if c.User == Superuser {
		c.Null()
		return
	}
	c.Text(c.User.Name)
}

// aclCat lists the categories in the order of acl.c:ACLDefaultCommandCategories, or the commands in one category.
func aclCat(_ *Users, c *client.Conn) {
	if len(c.Argv) > 3 {
		c.SubcommandSyntaxError()
		return
	}
	if len(c.Argv) == 2 {
		c.Texts(aclCategories)
		return
	}
	cat := table.Option(c.Argv[2])
	if !slices.Contains(aclCategories, cat) {
		c.Err("ERR Unknown category '" + cstr.String(c.Argv[2]) + "'")
		return
	}
	var names []string
	for _, cmd := range table.All() {
		for _, x := range append([]*table.Command{cmd}, cmd.SubCommands()...) {
			if slices.Contains(x.Categories, "@"+cat) {
				names = append(names, x.Name)
			}
		}
	}
	c.Texts(names)
}

// aclCategories are those of acl.c:ACLDefaultCommandCategories of 8.6.3.
var aclCategories = []string{
	"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo", "stream",
	"pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting",
}

// maxPassBits bounds ACL GENPASS.
const maxPassBits = 4096

func aclGenPass(us *Users, c *client.Conn) {
	if len(c.Argv) > 3 {
		c.SubcommandSyntaxError()
		return
	}
	bits := int64(256)
	if len(c.Argv) == 3 {
		var ok bool
		if bits, ok = c.IntArg(c.Argv[2]); !ok {
			return
		}
	}
	if bits <= 0 || bits > maxPassBits {
		c.Err(fmt.Sprintf("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to %d", maxPassBits))
		return
	}
	var random []byte
	for range maxPassBits / 64 {
		random = fmt.Appendf(random, "%016x", us.Rand.Uint64())
	}
	c.Bulk(random[:(bits+3)/4])
}

// aclDryRun mirrors the DRYRUN part of acl.c:aclCommand.
func aclDryRun(us *Users, c *client.Conn) {
	argv := c.Argv[3:]
	u, cmd := us.ByName[string(c.Argv[2])], us.Command(argv)
	switch {
	case u == nil:
		c.Err("ERR User '" + cstr.String(c.Argv[2]) + "' not found")
	case cmd == nil:
		c.Err("ERR Command '" + cstr.String(argv[0]) + "' not found")
	case !cmd.ArityOK(len(argv)):
		c.Err("ERR " + cmd.WrongArity())
	default:
		if why, arg := u.Check(cmd, argv); why != acl.Allowed {
			c.Text(u.Refusal(why, cmd, argv[arg], true))
			return
		}
		c.OK()
	}
}

func aclLog(us *Users, c *client.Conn) {
	count := int64(10)
	switch {
	case len(c.Argv) > 3:
		c.SubcommandSyntaxError()
		return
	case len(c.Argv) == 3 && table.IsOption(c.Argv[2], "reset"):
		us.aclLog.Entries = nil
		c.OK()
		return
	case len(c.Argv) == 3:
		var ok bool
		if count, ok = c.IntArg(c.Argv[2]); !ok {
			return
		}
	}
	shown := us.aclLog.Entries
	shown = shown[:min(max(count, 0), int64(len(shown)))]
	c.Array(len(shown))
	for _, en := range shown {
		c.Map(10)
		c.IntField("count", en.Count)
		c.TextField("reason", en.Reason.String())
		c.TextField("context", en.Context)
		c.TextField("object", en.Object)
		c.TextField("username", en.User)
		c.Text("age-seconds")
		c.Double(float64(us.Clock.Now.Sub(clock.Real(en.Latest))) / 1000)
		c.TextField("client-info", en.Client)
		c.IntField("entry-id", en.ID)
		c.IntField("timestamp-created", en.Created)
		c.IntField("timestamp-last-updated", en.Latest)
	}
}

const noACLFile = "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration."

func aclLoad(us *Users, c *client.Conn) {
	if us.Settings.ACLFile == "" {
		c.Err(noACLFile)
		return
	}
	if err := us.Load(); err != nil {
		c.Err("ERR " + table.NoNewlines(err.Error()))
		return
	}
	c.OK()
}

func aclSave(us *Users, c *client.Conn) {
	if us.Settings.ACLFile == "" {
		c.Err(noACLFile)
		return
	}
	if err := us.file.WriteUsers(strings.Join(acl.Lines(us.ByName), "\n") + "\n"); err != nil {
		us.Logf(cluster.LevelWarning, "Writing ACL file for ACL SAVE: %v", err)
		c.Err("ERR There was an error trying to save the ACLs. Please check the server logs for more information")
		return
	}
	c.OK()
}
