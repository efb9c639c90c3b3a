package acl

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// Reason is why a command is denied. If several apply, the highest is reported (acl.c:ACL_DENIED_*).
type Reason int

// The reasons.
const (
	Allowed Reason = iota
	DeniedCommand
	DeniedKey
	DeniedAuth // a failed login
	DeniedChannel
)

// String returns the reason as ACL LOG shows it.
func (r Reason) String() string { return [...]string{"", "command", "key", "auth", "channel"}[r] }

// Check returns Allowed, or why the command is denied and the index of the offending argument. Mirrors acl.c:ACLCheckAllUserCommandPerm.
func (u *User) Check(cmd *table.Command, argv [][]byte) (why Reason, arg int) {
	if r := u.root(); r.all && r.allKeys && r.allChannels {
		return Allowed, 0
	}
	why = DeniedCommand
	for _, s := range u.selectors {
		r, at := s.check(cmd, argv)
		if r == Allowed {
			return Allowed, 0
		}
		if r > why || r == why && at > arg {
			why, arg = r, at
		}
	}
	return why, arg
}

// Refusal returns the error text for a denial, without the error code. If named is set, the text includes the key or channel. Mirrors
// acl.c:getAclErrorMessage.
func (u *User) Refusal(why Reason, cmd *table.Command, object []byte, named bool) string {
	kind := " key"
	switch why {
	case DeniedCommand:
		return "User " + u.Name + " has no permissions to run the '" + cmd.Name + "' command"
	case DeniedChannel:
		kind = " channel"
	}
	if named {
		return "User " + u.Name + " has no permissions to access the '" + string(object) + "'" + kind
	}
	return "No permissions to access a" + kind
}

// Reads reports whether some selector lets the user read a key. Mirrors acl.c:ACLUserCheckKeyPerm.
func (u *User) Reads(key string) bool {
	return slices.ContainsFunc(u.selectors, func(s *selector) bool { return s.allKeys || s.mayUse(key, table.KeyAccess) })
}

// ReadsAll reports whether the user may run the command and read any key with it. Mirrors acl.c:ACLUserCheckCmdWithUnrestrictedKeyAccess.
func (u *User) ReadsAll(cmd *table.Command, argv [][]byte) bool {
	return slices.ContainsFunc(u.selectors, func(s *selector) bool {
		if !s.allKeys && !slices.ContainsFunc(s.keys, func(p keyPattern) bool { return p.read && p.pattern == "*" }) {
			return false
		}
		why, _ := s.check(cmd, argv)
		return why == Allowed
	})
}

// Narrowed reports whether the user has lost a channel permission that its previous version old had, and returns the channels that remain
// allowed. Mirrors acl.c:getUpcomingChannelList.
func (u *User) Narrowed(old *User) (channels []string, yes bool) {
	for _, s := range u.selectors {
		if s.allChannels {
			return nil, false
		}
		channels = append(channels, s.channels...)
	}
	yes = slices.ContainsFunc(old.selectors, func(s *selector) bool {
		return s.allChannels || slices.ContainsFunc(s.channels, func(c string) bool { return !slices.Contains(channels, c) })
	})
	return channels, yes
}
