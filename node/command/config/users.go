package config

import "github.com/slotdiff/slotdiff/node/command/acl"

// WriteUsers sets the "user" lines that Rewrite writes. lines is empty if the users are in an ACL file.
func (c *Config) WriteUsers(lines []string) { c.userLines = append([]string{}, lines...) }

// WriteAll sets whether Rewrite also adds directives that have their default value.
func (c *Config) WriteAll(yes bool) { c.writeAll = yes }

// addUser records a "user" line. Mirrors acl.c:ACLAppendUserForLoading.
func (c *Config) addUser(words []string) (wrong string) {
	for _, u := range c.users {
		if u[0] == words[0] {
			return "Error in user declaration '" + words[0] + "': Duplicate user found. A user can only be defined once in config files"
		}
	}
	if wrong = acl.CheckLine(words); wrong == "" {
		c.users = append(c.users, words)
	}
	return wrong
}
