package client

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// Check is [Conn.Invariants] for a server that is missing some commands: they are not sent, and the invariants that rest on them are
// not checked. locked is set if the node asks for a password. id is empty without CLUSTER NODES.
//
// A violation does not end the check. The error has the text of the first, and wraps them all.
func (c *Conn) Check(missing Missing) (id string, locked bool, err error) {
	id, locked, found := c.check(missing, roleChanges)
	switch found = slices.DeleteFunc(found, func(err error) bool { return err == nil }); len(found) {
	case 0:
		return id, locked, nil
	case 1:
		return id, locked, found[0]
	}
	return id, locked, found
}

// violations are the errors of one check.
type violations []error

func (v violations) Error() string { return v[0].Error() }

func (v violations) Unwrap() []error { return v }

// roleChanges is how often a node may change its role during one check. Two allow for a failover that is undone at once.
const roleChanges = 2

// check starts over if the node changes its role between two queries, because a pipeline is not atomic.
func (c *Conn) check(missing Missing, changesLeft int) (id string, locked bool, found violations) {
	unless := func(m Missing, command ...string) []string {
		if missing&m != 0 {
			return []string{"PING"}
		}
		return command
	}
	r, err := c.query([]string{"PING"}, unless(NoClusterNodes, "CLUSTER", "NODES"), unless(NoRole, "ROLE"),
		unless(NoInfoReplication, "INFO", "replication"), unless(NoDBSize, "DBSIZE"))
	for i, m := range []Missing{NoClusterNodes, NoRole, NoInfoReplication} {
		if err == nil && c.denies(r[i+1]) {
			missing, c.Denied = missing|m, true
		}
	}
	c.Refusal = ""
	if err == nil && r[0].IsError() {
		c.Refusal = string(r[0].Str)
		return "", true, nil
	}
	if err != nil || missing&NoClusterNodes != 0 {
		return "", false, violations{err}
	}
	if nodes := r[1]; nodes.IsError() {
		if c.Refusal = string(nodes.Str); strings.HasPrefix(c.Refusal, "LOADING") { // it may have begun to load after the PING
			return "", true, nil
		}
		return "", false, violations{broken("CLUSTER NODES is refused: -%s", nodes.Str)}
	}
	self, found := readNodes(string(r[1].Str))
	if wrong := checkRole(self, missing, r[2], string(r[3].Str)); wrong != nil {
		if changesLeft > 0 && c.hasLeftRole(self.Role) {
			return c.check(missing, changesLeft-1)
		}
		found = append(found, wrong...)
	}
	if r[4].Int > 0 && missing&(NoKeys|NoCountKeysInSlot|NoGetKeysInSlot) == 0 {
		found = append(found, c.checkKeys(self.Whole))
	}
	return self.ID, false, found
}

// hasLeftRole reports whether CLUSTER NODES now gives the node another role.
func (c *Conn) hasLeftRole(role string) bool {
	nodes, err := c.Text("CLUSTER", "NODES")
	if err != nil {
		return false
	}
	self, _ := readNodes(nodes)
	return self.Role != "" && self.Role != role
}

func (c *Conn) denies(reply resp.Value) bool {
	return c.Restricted && reply.IsError() && bytes.HasPrefix(reply.Str, []byte("NOPERM "))
}

// excusable matches the generic errors that a case can bring about: by renaming a command, or by limiting clients. Other states, such as
// loading or a password, have error codes of their own.
var excusable = lazyre.New(`(?i)unknown|max number of clients`)

// errorCode matches the code at the start of an error.
var errorCode = lazyre.New(`^[A-Z_]+( |$)`)

// isGeneric reports whether an error has the code ERR, or none.
func isGeneric(text []byte) bool {
	return bytes.HasPrefix(text, []byte("ERR ")) || !errorCode.Match(text)
}

// refusedQuery is a violation that asking again does not end.
type refusedQuery struct{ error }

func (r refusedQuery) Unwrap() error { return r.error }

// query is [Conn.Pipeline] for the queries of the invariants. A server must not escape a check by refusing its query.
func (c *Conn) query(cmds ...[]string) ([]resp.Value, error) {
	replies, err := c.Pipeline(cmds...)
	for i, r := range replies {
		if c.Strict && err == nil && r.IsError() && isGeneric(r.Str) && !excusable.Match(r.Str) {
			return nil, refusedQuery{broken("%s is refused: -%s", strings.Join(cmds[i][:min(2, len(cmds[i]))], " "), r.Str)}
		}
	}
	return replies, err
}

// checkRole compares the role in CLUSTER NODES, if it has one, with the replies to ROLE and INFO replication.
func checkRole(self Self, missing Missing, role resp.Value, info string) (found violations) {
	if self.Role == "" {
		return nil
	}
	reported := ""
	if len(role.Elems) > 0 {
		reported = string(role.Elems[0].Str)
	}
	infoSays := func(role string) bool { return strings.Contains("\n"+info, "\nrole:"+role+"\r\n") }
	// A restarted replica starts replication only once its master has an address (cluster_legacy.c:clusterCron).
	// Until then, ROLE and INFO call it a master.
	if self.MasterNoAddr && (reported == "master" || missing&NoRole != 0 && infoSays("master")) {
		self.Role = "master"
	}
	if missing&NoRole == 0 && reported != self.Role {
		found = violations{broken("ROLE says %q, CLUSTER NODES says %s", resp.Text(role), self.Role)}
	}
	switch {
	case missing&NoInfoReplication != 0 || infoSays(self.Role):
		return found
	case missing&NoRole != 0 || found != nil:
		return append(found, broken("INFO replication does not say role:%s, CLUSTER NODES does", self.Role))
	default:
		return violations{broken("INFO replication does not say role:%s, ROLE does", self.Role)}
	}
}

// ID returns the node's id as [Conn.Invariants] does, without checking anything.
func (c *Conn) ID() (string, error) {
	r, err := c.Pipeline([]string{"PING"}, []string{"CLUSTER", "MYID"})
	if err != nil || r[0].IsError() || r[1].IsError() {
		return "", err
	}
	return string(r[1].Str), nil
}

// Key is a key and the slot it hashes to.
type Key struct {
	Slot uint16
	Name string
}

// Keys returns every key, sorted by slot and name, because the order of KEYS is unspecified.
func (c *Conn) Keys() ([]Key, error) {
	r, err := c.query([]string{"KEYS", "*"})
	if err != nil {
		return nil, err
	}
	out := make([]Key, len(r[0].Elems))
	for i, e := range r[0].Elems {
		out[i] = Key{slot.Of(e.Str), string(e.Str)}
	}
	slices.SortFunc(out, func(a, b Key) int { return cmp.Or(cmp.Compare(a.Slot, b.Slot), strings.Compare(a.Name, b.Name)) })
	return out, nil
}

// slotsWithKeys returns the slots of all keys, in ascending order. It runs after each step of a case, so it copies and sorts no names.
func (c *Conn) slotsWithKeys() ([]uint16, error) {
	r, err := c.query([]string{"KEYS", "*"})
	if err != nil {
		return nil, err
	}
	var used slot.Set
	for _, e := range r[0].Elems {
		used.Add(slot.Of(e.Str))
	}
	return slices.Collect(used.All()), nil
}

// checkKeys compares the per-slot index with the keyspace: each slot lists exactly the keys that hash to it, and the counts add up to
// DBSIZE. Redis 8.6 lists and counts only the keys of slots that it or its master owns or that it imports
// (cluster.c:clusterCanAccessKeysInSlot), while DBSIZE counts all. So DBSIZE may be larger unless allSlots is set.
//
// A replica can receive keys between two queries, so only a mismatch that persists is a fault.
func (c *Conn) checkKeys(allSlots bool) error {
	err := c.compareKeys(allSlots)
	for try := 1; try < 4 && errors.As(err, new(*Broken)) && !errors.As(err, new(refusedQuery)); try++ {
		err = c.compareKeys(allSlots)
	}
	return err
}

func (c *Conn) compareKeys(allSlots bool) error {
	slots, err := c.slotsWithKeys()
	if err != nil {
		return err
	}
	cmds := [][]string{{"DBSIZE"}, {"INFO", "keyspace"}}
	for _, s := range slots {
		arg := strconv.Itoa(int(s))
		cmds = append(cmds, []string{"CLUSTER", "COUNTKEYSINSLOT", arg}, []string{"CLUSTER", "GETKEYSINSLOT", arg, "1000000"})
	}
	if c.Restricted && len(slots) == 0 { // KEYS may have been denied
		cmds = append(cmds, []string{"KEYS", CheckKey})
	}
	r, err := c.query(cmds...)
	if err != nil || slices.ContainsFunc(r, c.denies) {
		return err
	}
	sum := int64(0)
	for i, s := range slots {
		count, list := r[2+2*i], r[3+2*i]
		sum += count.Int
		for _, e := range list.Elems {
			if got := slot.Of(e.Str); got != s {
				return broken("GETKEYSINSLOT %d lists %q, which hashes to %d", s, e.Str, got)
			}
		}
		if count.Int != int64(len(list.Elems)) {
			return broken("COUNTKEYSINSLOT %d is %d, GETKEYSINSLOT lists %d", s, count.Int, len(list.Elems))
		}
	}
	// Keys that expired between the two pipelines are gone from both counts. An expired key that is not yet deleted is hidden from KEYS,
	// and so is its slot here, unless the slot has another key.
	if r[0].Int < sum || allSlots && r[0].Int > sum+volatileKeys(string(r[1].Str)) {
		return broken("DBSIZE is %d, the slots of all keys hold %d", r[0].Int, sum)
	}
	return nil
}

// volatileKeys returns the number of keys with an expiry, from INFO keyspace.
func volatileKeys(keyspace string) (n int64) {
	for line := range strings.Lines(keyspace) {
		_, after, _ := strings.Cut(line, "expires=")
		digits, _, _ := strings.Cut(after, ",")
		if more, err := strconv.ParseInt(digits, 10, 64); err == nil {
			n += more
		}
	}
	return n
}

// CheckKey is the key that [Conn.Serves] reads.
const CheckKey = "slotdiff:invariant"

// Serves checks that the connection gets answers to PING, GET and a script. The script is read-only, because writes block while a manual
// failover pauses clients.
func (c *Conn) Serves() error {
	_, err := c.Pipeline([]string{"PING"}, []string{"GET", CheckKey}, []string{"EVAL_RO", "return 1", "0"})
	return err
}
