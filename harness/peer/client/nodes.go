package client

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// NodeColumns is a line of CLUSTER NODES or nodes.conf, cut into its columns. None of them has been checked.
type NodeColumns struct {
	ID string
	// Address is "ip:port@cport,hostname,key=value,...".
	Address string
	Flags   []string
	// ReplicaOf is the id of the node that this one replicates, or "-".
	ReplicaOf string
	// PongTime is when the node last answered a PING, or "0".
	PongTime string
	// Link is "connected" or "disconnected".
	Link string
	// Ranges are the slots and the open slots, as they are printed.
	Ranges []string
}

// nodeColumns name the columns that every line has.
var nodeColumns = [...]string{"node id", "address", "flags", "master", "ping time", "pong time", "config epoch", "link state"}

const epochColumn = 6

func columnsOf(f []string) (c NodeColumns, ok bool) {
	if len(f) < len(nodeColumns) {
		return NodeColumns{}, false
	}
	return NodeColumns{ID: f[0], Address: f[1], Flags: strings.Split(f[2], ","), ReplicaOf: f[3], PongTime: f[5], Link: f[7], Ranges: f[8:]}, true
}

// SplitNodeLine cuts a line at every space, so that a damaged line keeps its empty columns. ok is false if it has too few.
func SplitNodeLine(text string) (c NodeColumns, ok bool) {
	return columnsOf(strings.Split(strings.TrimSuffix(text, "\n"), " "))
}

// Has reports whether the node has any of the flags.
func (c *NodeColumns) Has(flags ...string) bool {
	return slices.ContainsFunc(c.Flags, func(f string) bool { return slices.Contains(flags, f) })
}

// Hostname returns the host name that the node announces, or "".
func (c *NodeColumns) Hostname() string {
	_, rest, _ := strings.Cut(c.Address, ",")
	name, _, _ := strings.Cut(rest, ",")
	return name
}

// Aux returns the value of an auxiliary field of the address, such as shard-id, or "".
func (c *NodeColumns) Aux(key string) string {
	_, rest, _ := strings.Cut(c.Address, key+"=")
	value, _, _ := strings.Cut(rest, ",")
	return value
}

// NodeLine is a line of CLUSTER NODES or nodes.conf with its numbers read.
type NodeLine struct {
	NodeColumns
	// Master is ReplicaOf, or empty for a master.
	Master string
	// Epoch is the config epoch.
	Epoch uint64
	Slots slot.Set
	// Migrating and Importing map an open slot to the id of the node at the other end.
	Migrating, Importing map[uint16]string
}

// ParseNodeLine reads a line that describes a node. ok is false for any other line. It accepts any spacing, ids, addresses and flags,
// because servers other than Redis have their own; [ReadNodes] is the one that demands Redis's.
func ParseNodeLine(text string) (l NodeLine, ok bool) {
	f := strings.Fields(text)
	if l.NodeColumns, ok = columnsOf(f); !ok {
		return NodeLine{}, false
	}
	var err error
	if l.Epoch, err = strconv.ParseUint(f[epochColumn], 10, 64); err != nil {
		return NodeLine{}, false
	}
	if l.ReplicaOf != "-" {
		l.Master = l.ReplicaOf
	}
	l.Migrating, l.Importing = map[uint16]string{}, map[uint16]string{}
	for _, field := range l.Ranges {
		var open map[uint16]string
		var peer string
		if number, id, found := strings.Cut(strings.Trim(field, "[]"), "->-"); found {
			field, open, peer = number, l.Migrating, id
		} else if number, id, found := strings.Cut(strings.Trim(field, "[]"), "-<-"); found {
			field, open, peer = number, l.Importing, id
		}
		lo, hi, err := slot.ParseRange(field)
		switch {
		case err != nil:
			return NodeLine{}, false
		case open != nil:
			open[lo] = peer
		default:
			l.Slots.AddRange(lo, hi)
		}
	}
	return l, true
}

// NodeLines returns the lines of a text that [ParseNodeLine] can read.
func NodeLines(text string) (lines []NodeLine) {
	for text := range strings.Lines(text) {
		if l, ok := ParseNodeLine(text); ok {
			lines = append(lines, l)
		}
	}
	return lines
}

// UnreadableColumn says which column of a line of CLUSTER NODES cannot be read, without its value. It is empty for a good line.
func UnreadableColumn(line string) string {
	f := strings.Fields(line)
	for i, name := range nodeColumns {
		const address, firstNumber, link = 1, 4, 7
		isNumber := i >= firstNumber && i <= epochColumn
		switch {
		case i == len(f), i == link && strings.ContainsAny(f[i], "0123456789"): // the slots have taken the place of the link state
			return fmt.Sprintf("column %d, the %s, is missing", i+1, name)
		case i == address && !strings.Contains(f[i], ":"), isNumber && strings.Trim(f[i], "-0123456789") != "":
			return fmt.Sprintf("column %d is not the %s", i+1, name)
		}
	}
	if _, ok := ParseNodeLine(line); !ok {
		return "the columns after the link state are not slots"
	}
	return ""
}

// Broken is a violation of an invariant that every cluster node must keep, whatever its input. Its texts become causes in users' baselines,
// so they must not change.
type Broken struct {
	What string
	// Announced is set if a node only shows the port 0 or the non-address that a peer announced, as Redis does.
	Announced bool
}

func (b *Broken) Error() string { return b.What }

func broken(format string, args ...any) error { return &Broken{What: fmt.Sprintf(format, args...)} }

func badAddress(announced bool, format string, args ...any) error {
	return &Broken{What: fmt.Sprintf(format, args...), Announced: announced}
}

// Self is what CLUSTER NODES says about the node that was asked.
type Self struct {
	ID   string
	Role string // "master" or "slave"
	// Whole is set if the node, or the master that it follows, owns every slot.
	Whole bool
	// MasterNoAddr is set if the node is a replica whose master has the noaddr flag.
	MasterNoAddr bool
}

// ReadNodes reads the text of CLUSTER NODES and checks its invariants. The error is a *Broken.
func ReadNodes(text string) (self Self, err error) {
	self, found := readNodes(text)
	if found != nil {
		return Self{}, found[0]
	}
	return self, nil
}

// readNodes returns every violation, and as much of Self as the text has in a valid form.
func readNodes(text string) (self Self, found violations) {
	slots := map[string]string{} // by node id, as they are printed
	noAddr := map[string]bool{}
	owner, hasSelf := "", false
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		c, ok := SplitNodeLine(line)
		if !ok {
			found = append(found, broken("CLUSTER NODES: %q has %d fields, want at least 8", line, strings.Count(line, " ")+1))
			hasSelf = hasSelf || strings.Contains(line, "myself")
			continue
		}
		if strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			found = append(found, broken("CLUSTER NODES: control character in %q", line))
		}
		if !isID(c.ID) {
			found = append(found, broken("CLUSTER NODES: %q is not an id of 40 digits and small letters", c.ID))
		}
		if err := checkAddress(c.Address, c.Flags); err != nil {
			found = append(found, err)
		}
		slots[c.ID] = strings.Join(c.Ranges, " ")
		noAddr[c.ID] = c.Has("noaddr")
		if !c.Has("myself") {
			continue
		}
		if self.ID != "" {
			found = append(found, broken("CLUSTER NODES: myself stands twice"))
			continue
		}
		owner, hasSelf = c.ID, true
		if isID(c.ID) {
			self.ID = c.ID
		}
		if c.ReplicaOf != "-" {
			owner = c.ReplicaOf
		}
		switch {
		case c.Has("master"):
			self.Role = "master"
		case c.Has("slave"):
			self.Role = "slave"
		default:
			found = append(found, broken("CLUSTER NODES: myself is neither master nor slave: %q", line))
		}
	}
	if !hasSelf {
		found = append(found, broken("CLUSTER NODES: no line is myself"))
	}
	self.Whole = slots[owner] == "0-16383"
	self.MasterNoAddr = self.Role == "slave" && noAddr[owner]
	return self, found
}

// checkAddress validates "ip:port@cport[,hostname...]". The address may be absent for a node with the noaddr flag, for one that nodes.conf
// only mentions and that has no role (noflags, later fail? or fail), and for myself before the first MEET.
func checkAddress(field string, flags []string) error {
	addr, _, _ := strings.Cut(field, ",")
	if named := []string{"noflags", "fail?", "fail"}; addr == ":0@0" &&
		!slices.ContainsFunc(flags, func(f string) bool { return !slices.Contains(named, f) }) {
		return nil
	}
	hostport, cport, ok := strings.Cut(addr, "@")
	if p, err := strconv.ParseUint(cport, 10, 16); !ok || err != nil || p == 0 && !slices.Contains(flags, "noaddr") {
		return badAddress(cport == "0", "CLUSTER NODES: bus port of %q is not a port", field)
	}
	if slices.Contains(flags, "noaddr") {
		return nil
	}
	ip, port, ok := strings.CutLast(hostport, ":")
	if !ok {
		return broken("CLUSTER NODES: %q is not ip:port@cport", field)
	}
	if p, err := strconv.ParseUint(port, 10, 16); err != nil || p == 0 {
		return badAddress(port == "0", "CLUSTER NODES: %q is not a port that can be dialled", port)
	}
	if ip == "" && slices.Contains(flags, "myself") {
		return nil
	}
	if _, err := netip.ParseAddr(ip); err != nil && !announcedName.MatchString(ip) {
		return badAddress(true, "CLUSTER NODES: %q is not an address that can be dialled", ip)
	}
	return nil
}

// announcedName matches a host name as cluster-announce-ip takes it. Its last label begins with a letter, which tells it from a malformed address.
var announcedName = lazyre.New(`^([a-zA-Z0-9-]+\.)*[a-zA-Z][a-zA-Z0-9-]*\.?$`)

// isID reports whether Redis accepts s as a node id (cluster_legacy.c:verifyClusterNodeId). It need not be hex.
func isID(s string) bool {
	return len(s) == 40 && strings.Trim(s, "0123456789abcdefghijklmnopqrstuvwxyz") == ""
}

// Listing returns the text of a reply such as that to CLUSTER NODES or INFO. It is empty for an error, whose words are no data.
func Listing(reply resp.Value) string {
	if reply.IsError() {
		return ""
	}
	return string(reply.Str)
}

// OwnID returns the id under which a node lists itself in CLUSTER NODES, or "". A server without the flag myself is found by its port.
func OwnID(listing string, port uint16) (id string) {
	suffix := ":" + strconv.Itoa(int(port))
	for _, l := range NodeLines(listing) {
		if l.Has("myself") {
			return l.ID
		}
		if addr, _, _ := strings.Cut(l.Address, "@"); strings.HasSuffix(addr, suffix) {
			id = l.ID
		}
	}
	return id
}
