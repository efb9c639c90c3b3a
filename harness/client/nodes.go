package client

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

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

// ReadNodes reads the text of CLUSTER NODES. The error is a *Broken.
func ReadNodes(text string) (self Self, err error) {
	slots := map[string]string{} // by node id, as they are printed
	noAddr := map[string]bool{}
	owner := ""
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		f := strings.Split(line, " ")
		if len(f) < 8 {
			return Self{}, broken("CLUSTER NODES: %q has %d fields, want at least 8", line, len(f))
		}
		if strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			return Self{}, broken("CLUSTER NODES: control character in %q", line)
		}
		if !isID(f[0]) {
			return Self{}, broken("CLUSTER NODES: %q is not an id of 40 digits and small letters", f[0])
		}
		flags := strings.Split(f[2], ",")
		if err := checkAddress(f[1], flags); err != nil {
			return Self{}, err
		}
		slots[f[0]] = strings.Join(f[8:], " ")
		noAddr[f[0]] = slices.Contains(flags, "noaddr")
		if !slices.Contains(flags, "myself") {
			continue
		}
		if self.ID != "" {
			return Self{}, broken("CLUSTER NODES: myself stands twice")
		}
		self.ID = f[0]
		if owner = f[0]; f[3] != "-" {
			owner = f[3]
		}
		switch {
		case slices.Contains(flags, "master"):
			self.Role = "master"
		case slices.Contains(flags, "slave"):
			self.Role = "slave"
		default:
			return Self{}, broken("CLUSTER NODES: myself is neither master nor slave: %q", line)
		}
	}
	if self.ID == "" {
		return Self{}, broken("CLUSTER NODES: no line is myself")
	}
	self.Whole = slots[owner] == "0-16383"
	self.MasterNoAddr = self.Role == "slave" && noAddr[owner]
	return self, nil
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
	i := strings.LastIndexByte(hostport, ':')
	if i < 0 {
		return broken("CLUSTER NODES: %q is not ip:port@cport", field)
	}
	ip, port := hostport[:i], hostport[i+1:]
	if p, err := strconv.ParseUint(port, 10, 16); err != nil || p == 0 {
		return badAddress(port == "0", "CLUSTER NODES: %q is not a port that can be dialled", port)
	}
	if ip == "" && slices.Contains(flags, "myself") {
		return nil
	}
	if _, err := netip.ParseAddr(ip); err != nil {
		return badAddress(true, "CLUSTER NODES: %q is not an address that can be dialled", ip)
	}
	return nil
}

// isID reports whether Redis accepts s as a node id (cluster_legacy.c:verifyClusterNodeId). It need not be hex.
func isID(s string) bool {
	return len(s) == 40 && strings.Trim(s, "0123456789abcdefghijklmnopqrstuvwxyz") == ""
}
