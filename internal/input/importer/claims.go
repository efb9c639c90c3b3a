package importer

import (
	"regexp"
	"strings"

	"github.com/slotdiff/slotdiff/internal/input/reported"
)

// claim is what one reply says about the cluster at that time.
type claim struct {
	kind claimKind
	host *host
	peer *host // nil if the reply does not name it
	slot uint16
}

type claimKind uint8

const (
	owns       claimKind = iota + 1 // the host is the master of the slot
	disowns                         // it is not, and the redirect was shortened
	mayOwn                          // it got a command for the slot, and the reply is not shown
	reads                           // it served the slot after READONLY, as a replica or as the master
	migrates                        // it is moving the slot to the peer
	imports                         // it served the slot after ASKING
	unassigned                      // no node has the slot
	replicates                      // it is a replica of the peer
	leads                           // it is a master
	isDown                          // the host finds the cluster down
)

// witness reads the claims of a session's replies, in order.
type witness struct {
	*directory
	readOnly, asking map[source]bool
}

func newWitness(d *directory) *witness {
	return &witness{d, map[source]bool{}, map[source]bool{}}
}

// beforeRouting matches the errors that a node gives whether or not it has the slot.
var beforeRouting = regexp.MustCompile(`^(NOAUTH|NOPERM|CROSSSLOT|LOADING|MASTERDOWN|ERR (unknown|wrong number|Can't execute))`)

// claim returns what an action says. Its kind is zero if that is nothing.
func (w *witness) claim(a *action) claim {
	if a.event != nil {
		return claim{}
	}
	h := w.at(a.addr)
	conn := source{h, a.conn}
	asking := w.asking[conn]
	if !a.is("MULTI") && (len(a.reply) == 0 || a.reply[0] != "QUEUED") {
		delete(w.asking, conn)
	}
	s, hasKeys := a.slot()
	failure := a.failure()
	switch kind, named, to := a.redirect(); {
	case kind != "":
		c := claim{kind: owns, host: w.target(to), slot: named}
		if hasKeys { // a report may have changed the key's name
			c.slot = s
		}
		if kind == "ASK" {
			c.kind, c.host, c.peer = migrates, h, c.host
		} else if to == "" {
			c.kind, c.host = disowns, h
		}
		return c
	case strings.Contains(failure, "Hash slot not served"):
		return claim{kind: unassigned, host: h, slot: s}
	case strings.HasPrefix(failure, "CLUSTERDOWN"), a.is("CLUSTER INFO") && reported.Fields(a.reply)["cluster_state"] == "fail":
		return claim{kind: isDown, host: h}
	case strings.HasPrefix(failure, "READONLY"):
		return claim{kind: replicates, host: h}
	case a.is("READONLY", "READWRITE", "RESET"):
		w.readOnly[conn] = a.is("READONLY")
	case a.is("ASKING"):
		w.asking[conn] = true
	case a.is("INFO", "ROLE"):
		return w.role(a, h)
	case !hasKeys, a.follows, a.redirected, beforeRouting.MatchString(failure), a.lostConnection():
	case strings.HasPrefix(failure, "TRYAGAIN") && !asking:
		return claim{kind: migrates, host: h, slot: s}
	case len(a.reply) == 0 && (asking || w.readOnly[conn]):
	case asking:
		return claim{kind: imports, host: h, slot: s}
	case len(a.reply) == 0, a.is("MIGRATE", "SSUBSCRIBE", "SUNSUBSCRIBE", "SPUBLISH"):
		return claim{kind: mayOwn, host: h, slot: s}
	case w.readOnly[conn] && (!a.writes() || a.callsScript()):
		return claim{kind: reads, host: h, slot: s}
	default:
		return claim{kind: owns, host: h, slot: s}
	}
	return claim{}
}

// target returns the host that a reply names, or nil.
func (w *witness) target(addr string) *host {
	if addr == "" {
		return nil
	}
	return w.at(addr)
}

func (w *witness) role(a *action, h *host) claim {
	role, master := a.role()
	switch role {
	case "master":
		return claim{kind: leads, host: h}
	case "slave":
		return claim{kind: replicates, host: h, peer: w.target(master)}
	}
	return claim{}
}

// role returns the role that a reply to INFO or ROLE shows, and the address of the master. Either may be empty.
func (a *action) role() (role, master string) {
	var ip, port string
	if a.is("INFO") {
		fields := reported.Fields(a.reply)
		role, ip, port = fields["role"], fields["master_host"], fields["master_port"]
	} else if a.is("ROLE") {
		values := append(reported.Scalars(a.tokens()), make([]reported.Token, 3)...)
		role, ip, port = values[0].Text, values[1].Text, values[2].Text
	}
	if role == "slave" && ip != "" && port != "" {
		master = ip + ":" + port
	}
	return role, master
}

func (a *action) lostConnection() bool {
	return len(a.reply) > 0 && lostConnection.MatchString(a.reply[0])
}

// clusterError matches the errors that only a node in cluster mode gives.
var clusterError = regexp.MustCompile(`^(ERR )?(MOVED|ASK|CROSSSLOT|CLUSTERDOWN|TRYAGAIN)\b|in cluster mode`)

// detectStandalone sets standalone if an action could not have happened in a cluster, and nothing else speaks for one.
func (s *session) detectStandalone() {
	isCluster := s.aboutCluster || len(s.listings) > 0
	var first *action
	servedBy := map[uint16]address{}
	for _, a := range s.actions {
		failure, fields := a.failure(), reported.Fields(a.reply)
		disabled := strings.Contains(failure, "cluster support disabled") || fields["cluster_enabled"] == "0" ||
			fields["redis_mode"] == "standalone"
		isCluster = isCluster || clusterError.MatchString(failure) || fields["cluster_enabled"] == "1" || fields["redis_mode"] == "cluster" ||
			!disabled && (strings.HasPrefix(a.name(), "CLUSTER ") || a.is("READONLY", "ASKING")) || a.event != nil && a.event.kind > stop
		keySlot, oneSlot := a.slot()
		addr, served := servedBy[keySlot]
		if oneSlot && a.succeeded() && !served {
			servedBy[keySlot] = parseAddress(a.addr)
		}
		if first == nil && (disabled || a.db != 0 || strings.HasPrefix(failure, "READONLY") || a.succeeded() && (!oneSlot && len(a.keys()) > 1 ||
			oneSlot && served && addr.port != parseAddress(a.addr).port && s.hinted[failsOver]+s.hinted[moves] == "" ||
			a.is("SELECT") && a.arg(1) != "0" || a.is("REPLICAOF", "SLAVEOF", "FAILOVER", "SWAPDB", "MOVE"))) {
			first = a
		}
	}
	if first != nil && !isCluster && !s.standalone {
		s.standalone = true
		s.note(first.where, "a cluster would not answer so, and nothing shows one, so the nodes are not in cluster mode")
	}
}
