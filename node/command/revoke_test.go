package command

import (
	"strings"
	"testing"
)

// ReadUsers implements UserFile.
func (h *testHost) ReadUsers() (string, error) { return h.users, nil }

// WriteUsers implements UserFile.
func (h *testHost) WriteUsers(text string) error {
	h.users = text
	return nil
}

// Each way in which a client loses its user inside a transaction leaves it without any permission, even if another user has the name of that state.
func TestTransactionOfADisconnectedUserIsRefused(t *testing.T) {
	const users = "user default on nopass ~* &* +@all\nuser (unpriv) on nopass ~* &* +@all\n"
	for _, losses := range [][]string{
		{"ACL DELUSER u"}, {"ACL LOAD"}, {"ACL SETUSER u resetchannels"}, {"ACL DELUSER u", "ACL LOAD"},
	} {
		r := newRig(t, "aclfile users.acl")
		r.host.users = users
		r.run("b ACL SETUSER u on nopass &c +@all => +OK")
		r.expect("HELLO 3 AUTH u x", "proto")
		r.expect("SUBSCRIBE c", "subscribe")
		r.expect("MULTI", "+OK")
		for _, command := range losses {
			r.expect(command, "+QUEUED")
		}
		r.eval("EVAL", "return redis.call('SET', 'b', 'x')", "0")
		r.eval("EXEC")
		if !r.client("a").conn().Closing() {
			t.Errorf("%v: the client stays connected", losses)
		}
		r.run("b EXISTS b => :0")
	}
}

func TestSubscriptionEndsWithThePermissionOfItsUser(t *testing.T) {
	const others = "user default on nopass ~* &* +@all\nuser second on nopass +@all\n"
	for _, tc := range []struct {
		file     string
		commands []string
		closed   bool
	}{
		{"", []string{"ACL DELUSER first"}, true},
		{"", []string{"ACL SETUSER first resetchannels"}, true},
		{"", []string{"ACL SETUSER first &more"}, false},
		{others, []string{"ACL LOAD"}, true},
		{others + "user first on nopass +@all\n", []string{"ACL LOAD"}, true},
		{others + "user first on nopass &c +@all\n", []string{"ACL LOAD"}, false},
		{others + "user first on nopass &c +@all\n", []string{"ACL LOAD", "ACL DELUSER first"}, true},
	} {
		for _, subscribe := range []string{"SUBSCRIBE c", "PSUBSCRIBE c", "SSUBSCRIBE c"} {
			r := newRig(t, "aclfile users.acl")
			r.host.users = tc.file
			r.run(`
				b ACL SETUSER first on nopass &c +@all => +OK
				b ACL SETUSER second on nopass +@all => +OK
			`)
			r.expect("HELLO 3 AUTH first x", "proto")
			r.expect(subscribe, "subscribe")
			r.expect("AUTH second x", "+OK")
			for _, command := range tc.commands {
				r.execute("b", bytesOf(strings.Fields(command)))
			}
			if got := r.client("a").conn().Closing(); got != tc.closed {
				t.Errorf("%s, %v with the file %q: closed is %t", subscribe, tc.commands, tc.file, got)
			}
		}
	}
}

// A key that changed while the client could read it is invalidated, although the permission is gone by the end of the iteration.
func TestBroadcastFollowsThePermissionsOfItsTime(t *testing.T) {
	for _, change := range []struct{ who, command string }{{"b", "ACL SETUSER u resetkeys"}, {"b", "ACL LOAD"}, {"a", "AUTH blind x"}} {
		r := newRig(t, "aclfile users.acl")
		r.host.users = "user default on nopass ~* &* +@all\nuser u on nopass +@all\n"
		r.run(`
			b ACL SETUSER u on nopass %R~{b}read* %W~{b}written +@all => +OK
			b ACL SETUSER blind on nopass +@all => +OK
		`)
		r.expect("HELLO 3 AUTH u x", "proto")
		r.expect("CLIENT TRACKING ON BCAST", "+OK")
		r.run("b MSET {b}read-before 1 {b}written 1 => +OK")
		r.execute(change.who, bytesOf(strings.Fields(change.command)))
		r.execute("b", bytesOf([]string{"SET", "{b}read-after", "1"}))
		r.e.tracking.Broadcast()
		if got := r.take("a"); !strings.Contains(got, "read-before") || strings.Contains(got, "written") || strings.Contains(got, "read-after") {
			t.Errorf("%s: the client gets %q", change.command, got)
		}
	}
}
