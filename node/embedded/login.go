package embedded

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/command/table"
)

// This file chooses among the caller's users. It adds none, because a test may list them.

const defaultUser = "default"

var (
	// adminCommands are what this package sends to a node.
	adminCommands = []string{"INFO", "CLUSTER INFO", "CLUSTER SHARDS", "CONFIG GET", "CONFIG SET"}
	// replicaCommands are what a replica sends to its master once it has logged in.
	replicaCommands = []string{"PSYNC", "REPLCONF"}
)

// login holds the arguments of AUTH. The user is empty for the default one, and the password if no AUTH is needed.
type login struct{ user, password string }

// accounts are the users of a configuration, and the passwords that it has in plain text.
type accounts struct {
	users     map[string]*acl.User
	passwords []string
}

// chooseLogins sets the login with which the node is queried, and completes the one with which it replicates.
func (n *node) chooseLogins(cfg *config.Config) error {
	a, err := readAccounts(cfg)
	if err != nil {
		return err
	}
	a.passwords = append(a.passwords, n.admin.password, n.replica.password) // ACL SAVE may have replaced them with hashes
	admin, err := a.find(n.admin.user, adminCommands)
	if err != nil {
		return err
	}
	replica := login{cfg.Text("masteruser"), cfg.Text("masterauth")}
	if replica.password == "" {
		replica, err = a.find(replica.user, replicaCommands)
	} else if !a.allows(replica, replicaCommands) {
		err = fmt.Errorf("masteruser and masterauth do not log in a user who may run %s; correct them, or leave them out",
			strings.Join(replicaCommands, ", "))
	}
	if err != nil && n.replicated {
		return err
	}
	n.admin, n.replica = admin, replica
	cfg.Force("masteruser", replica.user)
	cfg.Force("masterauth", replica.password)
	return nil
}

// readAccounts reads the users as a node does at its start.
func readAccounts(cfg *config.Config) (*accounts, error) {
	a := &accounts{
		users:     map[string]*acl.User{defaultUser: acl.Default()},
		passwords: []string{"", cfg.Text("requirepass"), cfg.Text("masterauth"), "any"}, // a user with nopass takes any
	}
	a.users[defaultUser].SetPassword(cfg.Text("requirepass"))
	for _, line := range cfg.Users() {
		u, err := acl.FromLine(line, false)
		if err != nil {
			return nil, err
		}
		a.users[u.Name] = u
		a.addPasswords(line)
	}
	file := cfg.Text("aclfile")
	if file == "" {
		return a, nil
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(cfg.Text("dir"), file)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("aclfile: %w", err)
	}
	users, wrong := acl.ParseFile(file, string(text), false)
	if wrong != "" {
		return nil, errors.New(wrong)
	}
	a.users = users
	a.addPasswords(strings.Fields(string(text)))
	return a, nil
}

func (a *accounts) addPasswords(rules []string) {
	for _, rule := range rules {
		if password, ok := strings.CutPrefix(rule, ">"); ok {
			a.passwords = append(a.passwords, password)
		}
	}
}

// find returns a login that may run the commands. It tries the preferred user first, and then the default one.
func (a *accounts) find(preferred string, commands []string) (login, error) {
	for _, user := range append([]string{preferred, ""}, slices.Sorted(maps.Keys(a.users))...) {
		for _, password := range a.passwords {
			if l := (login{user, password}); a.allows(l, commands) {
				return l, nil
			}
		}
	}
	return login{}, fmt.Errorf(`the cluster needs a user who may run %s, and whose password is not given as a hash; `+
		`add one, such as "user admin on >secret +@all"`, strings.Join(commands, ", "))
}

// allows reports whether a node accepts a login, and then the commands.
func (a *accounts) allows(l login, commands []string) bool {
	u := a.userOf(l)
	return u != nil && !slices.ContainsFunc(commands, func(command string) bool {
		argv := bytes.Fields([]byte(command))
		why, _ := u.Check(table.Lookup(argv), argv)
		return why != acl.Allowed
	})
}

// userOf returns the user of a connection after a login, or nil if that fails.
func (a *accounts) userOf(l login) *acl.User {
	u := a.users[cmp.Or(l.user, defaultUser)]
	if u == nil || !u.Admits(l.password) {
		return nil
	}
	// Only an open default user does without AUTH, and for that user AUTH with a password alone is an error.
	if open := l.user == "" && u.NoPass; open != (l.password == "") {
		return nil
	}
	return u
}
