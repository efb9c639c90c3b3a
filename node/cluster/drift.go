package cluster

// Drift names a sign, seen while serving clients, that routing has gone wrong. Redis survives all of them, and the node replies as Redis
// does; hardened mode takes them as evidence. The zero value is no drift.
type Drift string

// The signs of drift.
const (
	// DriftCrossSlotWrite is a write to keys of several slots that ran during an atomic slot migration.
	DriftCrossSlotWrite Drift = "cross-slot-write"
	// DriftRedirectToSelf is a redirect to this node's own address, which sends the client in a circle.
	DriftRedirectToSelf Drift = "redirect-to-self"
	// DriftRedirectToNoAddress is a redirect to a node whose address is unknown.
	DriftRedirectToNoAddress Drift = "redirect-to-no-address"
)

// RedirectDrift says why a MOVED or ASK cannot lead the client to the node that it is meant for. It is zero for any other route.
func (n *Node) RedirectDrift(r Route) Drift {
	if r.Kind != RouteMoved && r.Kind != RouteAsk {
		return ""
	}
	switch to := n.lookup(r.Node); {
	case to.ip == "":
		return DriftRedirectToNoAddress
	case to.ip == n.myself.ip && to.clientPort(false) == n.myself.clientPort(false):
		return DriftRedirectToSelf
	}
	return ""
}
