package importer

import (
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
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
	disowns                         // the host is not the slot's master; the report has cut the address from the redirect
	mayOwn                          // the host got a command for the slot, but the reply is not shown or proves nothing
	reads                           // the host served the slot after READONLY, as a replica or as the master
	migrates                        // the host is migrating the slot to the peer
	imports                         // the host served the slot after ASKING
	unassigned                      // no node has the slot
	replicates                      // the host is a replica of the peer
	leads                           // the host is a master
	isDown                          // the host finds the cluster down
)

// witness derives a [claim] from each reply of a session, in order. It tracks which connections have sent READONLY or ASKING, because that changes what a
// reply proves.
type witness struct {
	*directory
	readOnly, asking map[source]bool
}

func newWitness(d *directory) *witness {
	return &witness{d, map[source]bool{}, map[source]bool{}}
}

// beforeRouting matches the errors that a node gives whether or not it has the slot.
var beforeRouting = lazyre.New(`^(NOAUTH|NOPERM|CROSSSLOT|LOADING|MASTERDOWN|ERR (unknown|wrong number|Can't execute))`)

// claim returns what an action's reply says about the cluster. The claim's kind is zero if the reply says nothing.
func (w *witness) claim(a *session.Action) claim {
	if a.Event != nil {
		return claim{}
	}
	h := w.at(a.Addr)
	conn := source{h, a.Conn}
	asking := w.asking[conn]
	if !a.Is("MULTI") && (len(a.Reply) == 0 || a.Reply[0] != "QUEUED") {
		delete(w.asking, conn)
	}
	s, hasKeys := a.Slot()
	failure := a.Failure()
	switch kind, named, to := a.Redirect(); {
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
	case strings.HasPrefix(failure, "CLUSTERDOWN"), a.Is("CLUSTER INFO") && reported.Fields(a.Reply)["cluster_state"] == "fail":
		return claim{kind: isDown, host: h}
	case strings.HasPrefix(failure, "READONLY"):
		return claim{kind: replicates, host: h}
	case a.Is("READONLY", "READWRITE", "RESET"):
		w.readOnly[conn] = a.Is("READONLY")
	case a.Is("ASKING"):
		w.asking[conn] = true
	case a.Is("INFO", "ROLE"):
		return w.role(a, h)
	case !hasKeys, a.Follows, a.Redirected, beforeRouting.MatchString(failure), connectionWasLost(a):
	case strings.HasPrefix(failure, "TRYAGAIN") && !asking:
		return claim{kind: migrates, host: h, slot: s}
	case len(a.Reply) == 0 && (asking || w.readOnly[conn]):
	case asking:
		return claim{kind: imports, host: h, slot: s}
	case len(a.Reply) == 0, a.Is("MIGRATE", "SSUBSCRIBE", "SUNSUBSCRIBE", "SPUBLISH"):
		return claim{kind: mayOwn, host: h, slot: s}
	case w.readOnly[conn] && (!a.Writes() || a.CallsScript()):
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

func (w *witness) role(a *session.Action, h *host) claim {
	role, master := shownRole(a)
	switch role {
	case "master":
		return claim{kind: leads, host: h}
	case "slave":
		return claim{kind: replicates, host: h, peer: w.target(master)}
	}
	return claim{}
}

// clusterError matches the errors that only a node in cluster mode gives.
var clusterError = lazyre.New(`^(ERR )?(MOVED|ASK|CROSSSLOT|CLUSTERDOWN|TRYAGAIN)\b|in cluster mode`)

// detectStandalone sets s.Standalone if an action could not have happened in a cluster, such as a successful SELECT 1, and nothing else in the input
// indicates a cluster.
func detectStandalone(s *session.Session) {
	isCluster := s.AboutCluster || len(s.Listings) > 0
	var first *session.Action
	servedBy := map[uint16]session.Address{}
	for _, a := range s.Actions {
		failure, fields := a.Failure(), reported.Fields(a.Reply)
		disabled := strings.Contains(failure, "cluster support disabled") || fields["cluster_enabled"] == "0" ||
			fields["redis_mode"] == "standalone"
		isCluster = isCluster || clusterError.MatchString(failure) || fields["cluster_enabled"] == "1" || fields["redis_mode"] == "cluster" ||
			!disabled && (strings.HasPrefix(a.Name(), "CLUSTER ") || a.Is("READONLY", "ASKING")) || a.Event != nil && a.Event.Kind > session.EventStop
		keySlot, oneSlot := a.Slot()
		addr, served := servedBy[keySlot]
		if oneSlot && a.Succeeded() && !served {
			servedBy[keySlot] = session.ParseAddress(a.Addr)
		}
		mayHaveMoved := s.Hinted[session.HintFailOver]+s.Hinted[session.HintMove] != ""
		hasTwoOwners := oneSlot && served && addr.IsOtherThan(session.ParseAddress(a.Addr)) && !mayHaveMoved
		if first == nil && (disabled || a.DB != 0 || strings.HasPrefix(failure, "READONLY") || a.Succeeded() && (!oneSlot && len(a.Keys()) > 1 ||
			hasTwoOwners || a.Is("SELECT") && a.Arg(1) != "0" || a.Is("REPLICAOF", "SLAVEOF", "FAILOVER", "SWAPDB", "MOVE") || showsChain(a))) {
			first = a
		}
	}
	if first != nil && !isCluster && !s.Standalone {
		s.Standalone = true
		s.Note(first.Where, "a cluster would not answer so, and nothing shows one, so the nodes are not in cluster mode")
	}
}
