package importer

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// host is a node of the input, which becomes a real node or a puppet in the case. The builder updates its fields as it writes steps.
type host struct {
	name   string
	addr   session.Address
	ports  []string // the client ports that listings show: with TLS, a node may have two
	hasID  bool
	puppet bool
	// listed is set if a listing shows the host. aliased is set once an address that is not in the listing, such as a prompt's, has been matched with the
	// host.
	listed, aliased bool
	failsLater      bool            // a listing shows it as failed
	stopped         *session.Action // the first action that stops the host, or nil
	last            *session.Action // the latest command for it so far, or nil

	slots                slot.Set
	master               *host // nil for a master
	migrating, importing map[uint16]*host
	group                int // hosts that have met are in one group
	directives           [][2]string
	down, noticed        bool     // noticed is set once the case has waited for the others to mark the host as failing
	handled              slot.Set // the slots for which the input itself has sent the host CLUSTER SETSLOT
	// awaited is the size of the host's group when the case last waited for the host to report cluster_state:ok, or 0 if the case must wait again.
	awaited int
}

func (h *host) ref(field string) scenario.Word {
	return scenario.Word{Parts: []scenario.Part{{Ref: scenario.Ref{Name: h.name, Field: field}}}}
}

func (h *host) listensOn(port string) bool {
	return port == h.addr.Port || slices.Contains(h.ports, port)
}

// directive returns the value that the host is started with, or "".
func (h *host) directive(name string) string {
	if i := slices.IndexFunc(h.directives, func(d [2]string) bool { return d[0] == name }); i >= 0 {
		return h.directives[i][1]
	}
	return ""
}

// directory finds the host behind an address or an id.
type directory struct {
	hosts  []*host
	byAddr map[session.Address]*host
	byID   map[string]*host
	// myself is the host that a listing flags as "myself". It is reset to nil once a prompt's address has been matched with that host.
	myself *host
	// portsDiffer is set if the input has several ports. A port alone then identifies a node, even if the input spells its host in several ways, such as
	// 127.0.0.1 and 10.0.0.5.
	portsDiffer bool
}

func newDirectory() directory {
	return directory{byAddr: map[session.Address]*host{}, byID: map[string]*host{}}
}

func (d *directory) newHost(a session.Address) *host {
	h := &host{addr: a, migrating: map[uint16]*host{}, importing: map[uint16]*host{}}
	d.hosts = append(d.hosts, h)
	if a != (session.Address{}) && d.byAddr[a] == nil {
		d.byAddr[a] = h
	}
	return h
}

// addPorts notes the client ports that a listing shows for a host. It skips empty ones.
func (d *directory) addPorts(h *host, ports ...string) {
	for _, port := range ports {
		if port == "" || h.listensOn(port) {
			continue
		}
		h.ports = append(h.ports, port)
		if a := (session.Address{IP: h.addr.IP, Port: port}); d.byAddr[a] == nil {
			d.byAddr[a] = h
		}
	}
}

// at returns the host with an address, and adds it if there is none. The empty address is the node that the input was taken from.
func (d *directory) at(text string) *host {
	var a session.Address
	if text != "" {
		a = session.ParseAddress(text)
	}
	if h := d.byAddr[a]; h != nil {
		return h
	}
	samePort := slices.DeleteFunc(slices.Clone(d.hosts), func(h *host) bool { return !h.listensOn(a.Port) || !h.addr.MayBe(a) })
	unaliased := slices.IndexFunc(samePort, func(h *host) bool { return h.listed && !h.aliased })
	var h *host
	switch {
	case d.myself != nil && (a.Port == "" || slices.Contains(samePort, d.myself)):
		h, d.myself = d.myself, nil
	case text == "" && len(d.hosts) > 0:
		h = d.hosts[0]
	case d.portsDiffer && len(samePort) == 1 && a.Port != "":
		h = samePort[0]
	case unaliased >= 0:
		h = samePort[unaliased]
		h.aliased = true
	default:
		h = d.newHost(a)
	}
	d.byAddr[a] = h
	return h
}

func (d *directory) setID(h *host, id string) { d.byID[id], h.hasID = h, true }

// minIDPrefix is the length from which the start of an id identifies a node.
const minIDPrefix = 6

// withID returns the host with an id, or nil. People shorten ids, as in "07c37d...".
func (d *directory) withID(id string) *host {
	if h := d.byID[id]; h != nil {
		return h
	}
	for _, known := range slices.Sorted(maps.Keys(d.byID)) {
		short, long := strings.TrimRight(id, ".…"), strings.TrimRight(known, ".…")
		if len(short) > len(long) {
			short, long = long, short
		}
		if len(short) >= minIDPrefix && len(long) == idLength && strings.HasPrefix(long, short) {
			return d.byID[known]
		}
	}
	return nil
}

// nameHosts calls the nodes a, b, c and the puppets p, q, r.
func (d *directory) nameHosts() {
	count := map[bool]int{}
	for _, h := range d.hosts {
		letters := "abcdefghijklmno"
		if h.puppet {
			letters = "pqrstuvwxyz"
		}
		n := count[h.puppet]
		if h.name = string(letters[n%len(letters)]); n >= len(letters) {
			h.name += strconv.Itoa(n/len(letters) + 1)
		}
		count[h.puppet]++
	}
}

// idOrAddress matches what may be a node's id or address within a text.
var idOrAddress = lazyre.New(`\b[0-9a-f]{40}\b|[\w.-]*:\d{1,5}\b`)

// fold replaces the IDs and addresses of hosts in a text with references such as $a.id and $a.addr.
func (d *directory) fold(text string) (w scenario.Word) {
	from := 0
	for _, m := range idOrAddress.FindAllStringIndex(text, -1) {
		found := text[m[0]:m[1]]
		h, field := d.byID[found], "id"
		if strings.Contains(found, ":") { // byID also has addresses, from listings without ids
			field = "addr"
		}
		if h == nil && field == "addr" && found[0] != ':' {
			h = d.byAddr[session.ParseAddress(found)]
		}
		if h != nil && h.name != "" {
			w.Parts = slices.Concat(w.Parts, scenario.Lit(text[from:m[0]]).Parts, h.ref(field).Parts)
			from = m[1]
		}
	}
	w.Parts = append(w.Parts, scenario.Lit(text[from:]).Parts...)
	return w
}

func (d *directory) group(of *host) []*host {
	return slices.DeleteFunc(slices.Clone(d.hosts), func(h *host) bool { return h.group != of.group })
}

// owner returns the host that has a slot, or nil.
func (d *directory) owner(s uint16) *host {
	if i := slices.IndexFunc(d.hosts, func(h *host) bool { return h.slots.Has(s) }); i >= 0 {
		return d.hosts[i]
	}
	return nil
}

func (d *directory) assigned() (slots slot.Set) {
	for _, h := range d.hosts {
		slots = slots.Union(&h.slots)
	}
	return slots
}

func (d *directory) mastersWithSlots() []*host {
	return slices.DeleteFunc(slices.Clone(d.hosts), func(h *host) bool { return h.slots.Empty() })
}

func (d *directory) assign(slots slot.Set, owner *host) {
	for _, h := range d.hosts {
		h.slots = h.slots.Minus(&slots)
	}
	if owner != nil {
		owner.slots = owner.slots.Union(&slots)
	}
}

// promote swaps a replica with its master.
func (d *directory) promote(h *host) {
	old := h.master
	for _, other := range d.hosts {
		if other == old || other.master == old {
			other.master = h
		}
	}
	h.master = nil
	d.assign(old.slots, h)
}
