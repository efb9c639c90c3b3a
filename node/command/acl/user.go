// Package acl implements ACL users, their rules and the permission checks. It knows no connections and does no I/O.
package acl

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/table"
)

// User is one user. The zero User is not usable; use New.
type User struct {
	Name         string
	On           bool
	NoPass       bool
	SkipSanitize bool     // skip-sanitize-payload
	passwords    []string // SHA-256, hex
	selectors    []*selector
}

// New returns a user who may do nothing. allChannels is the directive acl-pubsub-default.
func New(name string, allChannels bool) *User {
	return &User{Name: name, selectors: []*selector{newSelector(allChannels)}}
}

// Default returns a user who may do everything and needs no password.
func Default() *User {
	u := New("default", true)
	u.On, u.NoPass = true, true
	u.root().setAll(true)
	u.root().allKeys = true
	return u
}

// root is the selector that rules without parentheses change.
func (u *User) root() *selector { return u.selectors[0] }

// Clone returns a copy that shares nothing with u.
func (u *User) Clone() *User {
	c := *u
	c.passwords = slices.Clone(u.passwords)
	c.selectors = make([]*selector, len(u.selectors))
	for i, s := range u.selectors {
		c.selectors[i] = s.clone()
	}
	return &c
}

// Fault is the error text for an invalid rule, as in acl.c:ACLSetUserStringError. It is empty for a valid rule.
type Fault string

const (
	badSyntax        Fault = "Syntax error"
	unknown          Fault = "Unknown command or category name in ACL"
	afterAllKeys     Fault = "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns"
	afterAllChannels Fault = "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels"
	noSuchPassword   Fault = "The password you are trying to remove from the user does not exist"
	badHash          Fault = "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"
	firstArgOfSub    Fault = "Allowing first-arg of a subcommand is not supported"
)

// apply applies one rule to the user. Mirrors acl.c:ACLSetUser.
func (u *User) apply(rule string, allChannels bool) Fault {
	if rule == "" {
		return ""
	}
	switch table.Option([]byte(rule)) {
	case "on":
		u.On = true
	case "off":
		u.On = false
	case "nopass":
		u.NoPass, u.passwords = true, nil
	case "resetpass":
		u.NoPass, u.passwords = false, nil
	case "skip-sanitize-payload":
		u.SkipSanitize = true
	case "sanitize-payload":
		u.SkipSanitize = false
	case "clearselectors":
		u.selectors = u.selectors[:1]
	case "reset":
		*u = *New(u.Name, allChannels)
	default:
		switch {
		case strings.IndexByte("><#!", rule[0]) >= 0:
			return u.applyPassword(rule[0], rule[1:])
		case rule[0] == '(' && rule[len(rule)-1] == ')' && len(rule) > 1:
			s, wrong := parseSelector(rule, allChannels)
			if wrong == "" {
				u.selectors = append(u.selectors, s)
			}
			return wrong
		}
		return u.root().apply(rule)
	}
	return ""
}

func (u *User) applyPassword(op byte, arg string) Fault {
	hash := arg
	if op == '>' || op == '<' {
		hash = digest(arg)
	} else if b, err := hex.DecodeString(arg); err != nil || len(b) != sha256.Size || strings.ToLower(arg) != arg {
		return badHash
	}
	i := slices.Index(u.passwords, hash)
	switch {
	case op == '>' || op == '#':
		if i < 0 {
			u.passwords = append(u.passwords, hash)
		}
		u.NoPass = false
	case i < 0:
		return noSuchPassword
	default:
		u.passwords = slices.Delete(u.passwords, i, i+1)
	}
	return ""
}

func digest(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

// SetPassword replaces all of the user's passwords with one; "" sets nopass. Mirrors acl.c:ACLUpdateDefaultUserPassword.
func (u *User) SetPassword(password string) {
	u.NoPass, u.passwords = password == "", nil
	if password != "" {
		u.passwords = []string{digest(password)}
	}
}

// Admits reports whether the user may log in with the password. Mirrors acl.c:ACLCheckUserCredentials.
func (u *User) Admits(password string) bool {
	if !u.On {
		return false
	}
	ok, hash := u.NoPass, []byte(digest(password))
	for _, p := range u.passwords {
		ok = subtle.ConstantTimeCompare([]byte(p), hash) == 1 || ok
	}
	return ok
}

// Flags returns the flags that ACL GETUSER shows.
func (u *User) Flags() []string {
	flags := []string{"off"}
	if u.On {
		flags[0] = "on"
	}
	if u.NoPass {
		flags = append(flags, "nopass")
	}
	if u.SkipSanitize {
		return append(flags, "skip-sanitize-payload")
	}
	return append(flags, "sanitize-payload")
}

// Passwords returns the password hashes.
func (u *User) Passwords() []string { return u.passwords }

// Permissions are a selector's rules, grouped by kind.
type Permissions struct{ Commands, Keys, Channels string }

// Permissions returns the permissions of each selector, the root selector first.
func (u *User) Permissions() []Permissions {
	var out []Permissions
	for _, s := range u.selectors {
		out = append(out, Permissions{s.commandRules(), s.keyRules(), s.channelRules()})
	}
	return out
}

// String returns the user's ACL file line. Mirrors acl.c:ACLDescribeUser.
func (u *User) String() string {
	out := append([]string{"user", u.Name}, u.Flags()...)
	for _, p := range u.passwords {
		out = append(out, "#"+p)
	}
	for i, s := range u.selectors {
		if i == 0 {
			out = append(out, s.describe())
		} else {
			out = append(out, "("+s.describe()+")")
		}
	}
	return strings.Join(out, " ")
}

// HasSpaces mirrors acl.c:ACLStringHasSpaces, which counts NUL as a space.
func HasSpaces(s string) bool { return strings.ContainsAny(s, " \t\n\v\f\r\x00") }
