package cmdgen

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/slot"
)

// Place is the role of a slot in the topology.
type Place uint8

// The places of a slot.
const (
	PlaceOwned     Place = iota // always owned by the node under test
	PlaceForeign                // always owned by p or q
	placeMigrating              // owned, and migrating to p
	placeImporting              // owned by p, and being imported
	placeUncovered              // unassigned
	placeFree                   // changed by the stream's CLUSTER commands
	places
)

// Layout is the way in which the cluster around the node under test is made. The first one that the target allows is used.
type Layout uint8

// The layouts, in order of preference.
const (
	LayoutPuppets   Layout = iota // two puppets own the other slots; it needs Redis's bus and CLUSTER commands
	LayoutOpenSlots               // two real nodes own them, and some slots are migrating or importing
	LayoutPeers                   // the same without open slots
	LayoutSingle                  // the node owns every slot
)

// Topology is the cluster of an episode, as the node "a" sees it. The peers p and q own the slots that it does not. Puppets claim their
// slots only once, so that no later packet changes the slot table at a random time.
type Topology struct {
	FullCoverage  bool // cluster-require-full-coverage
	readsWhenDown bool // cluster-allow-reads-when-down
	Replica       bool // a replicates p, which sends no data
	Alone         bool // there are no peers, and a owns every slot
	Mine          slot.Set
	OfP, OfQ      slot.Set
	Migrating     []uint16
	Importing     []uint16
	Groups        [places][]Group
	Layout        Layout
	// Config holds the directives that the episode has drawn.
	Config [][2]string
	// base is the topology of which this one is a copy with another config. It is nil for an original.
	base *Topology
}

// Group holds the keys of one slot.
type Group struct {
	Slot uint16
	Tag  string
	Keys [families + 1][][]byte // by family; FamAny has option keywords and near misses of hash tags
}

// groupsWanted is the minimum number of slots with keys in each place.
var groupsWanted = [places]int{PlaceOwned: 4, PlaceForeign: 3, placeMigrating: 2, placeImporting: 2, placeUncovered: 1, placeFree: 3}

// optionWords are key names that an argument parser could mistake for keywords.
var optionWords = []string{
	"KEYS", "STREAMS", "COUNT", "STORE", "LIMIT", "GET", "BY", "BLOCK", "GROUP", "WEIGHTS", "AGGREGATE", "WITHSCORES",
	"NX", "XX", "EX", "PX", "MATCH", "FIELDS", "IDS", "REPLACE", "ASC", "ALPHA", "MIN", "MAX", "LEFT", "1", "0", "-1", "2",
	"", "{}", "{}a", "{a", "a}", "}a{", "{}{a}", "{{a}}", "{a}{b}", "a{}b", "{\x00}", "\r\n", "{a}\xff", "*", "(1", "[a",
}

// NewTopology draws a topology. Without puppets only the keys and the open slots vary, so that no slot ever changes its owner.
func NewTopology(r *rand.Rand, l Layout) *Topology {
	t := &Topology{FullCoverage: r.IntN(12) == 0, readsWhenDown: r.IntN(2) == 0, Replica: r.IntN(8) == 0}
	// The three boundaries are far enough apart for every place to find its slots.
	cut := [3]int{3000 + r.IntN(2500), 8000 + r.IntN(2500), 13500 + r.IntN(1500)}
	if l != LayoutPuppets {
		t, cut = &Topology{Layout: l, FullCoverage: true}, [3]int{5460, 10922, 15000}
	}
	t.Mine.AddRange(0, uint16(cut[0]))
	t.OfP.AddRange(uint16(cut[0]+1), uint16(cut[1]))
	t.OfQ.AddRange(uint16(cut[1]+1), uint16(cut[2]))
	used := map[uint16]bool{}
	for i := r.IntN(1000); !t.complete(); i++ {
		tag := "k" + strconv.Itoa(i)
		s := slot.Of([]byte(tag))
		if used[s] {
			continue
		}
		used[s] = true
		t.placeSlot(tag, s)
	}
	for _, w := range optionWords {
		t.addWord(w)
	}
	if t.Replica {
		t.OfP = t.OfP.Union(&t.Mine)
		t.Mine = slot.Set{}
		t.Migrating, t.Importing = nil, nil
	}
	if l != LayoutPuppets {
		t.OfQ.AddRange(uint16(cut[2]), slot.Count-1)
	}
	if l >= LayoutPeers {
		t.Migrating, t.Importing = nil, nil
	}
	if l == LayoutSingle {
		t.Alone, t.Mine, t.OfP, t.OfQ = true, slot.Full(), slot.Set{}, slot.Set{}
	}
	return t
}

// WithConfig returns a copy of the topology with other directives.
func (t *Topology) WithConfig(config [][2]string) *Topology {
	out := *t
	out.Config, out.base = config, cmp.Or(t.base, t)
	return &out
}

// SameCluster reports whether two topologies differ in their config at most.
func (t *Topology) SameCluster(other *Topology) bool {
	return cmp.Or(t.base, t) == cmp.Or(other.base, other)
}

// KeyNames returns every key that streams use on purpose.
func (t *Topology) KeyNames() (names []string) {
	for _, groups := range t.Groups {
		for i := range groups {
			for _, key := range slices.Concat(groups[i].Keys[:]...) {
				names = append(names, string(key))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// OwnsAll returns a topology of one node with every slot. A case that uses it is shorter and faster.
func OwnsAll() *Topology { return &Topology{Alone: true, FullCoverage: true, Mine: slot.Full()} }

// Peers returns the names of the other members.
func (t *Topology) Peers() []string {
	if t.Alone {
		return nil
	}
	return PuppetNames[:]
}

func (t *Topology) complete() bool {
	for p, want := range groupsWanted {
		if len(t.Groups[p]) < want {
			return false
		}
	}
	return true
}

// placeSlot adds a group for a slot to the first place that needs one.
func (t *Topology) placeSlot(tag string, s uint16) {
	var wanted []Place
	switch {
	case t.Mine.Has(s):
		wanted = []Place{PlaceOwned, placeMigrating, placeFree}
	case t.OfP.Has(s):
		wanted = []Place{PlaceForeign, placeImporting}
	case t.OfQ.Has(s):
		wanted = []Place{PlaceForeign}
	default:
		wanted = []Place{placeUncovered, placeFree}
	}
	for _, p := range wanted {
		needsUnassigned := p == placeFree && len(t.Groups[p]) == 2
		if len(t.Groups[p]) >= groupsWanted[p] || needsUnassigned && t.Mine.Has(s) {
			continue
		}
		switch p {
		case placeMigrating:
			t.Migrating = append(t.Migrating, s)
		case placeImporting:
			t.Importing = append(t.Importing, s)
		}
		t.Groups[p] = append(t.Groups[p], newGroup(tag, s))
		return
	}
}

func newGroup(tag string, s uint16) Group {
	g := Group{Slot: s, Tag: tag}
	for f := range g.Keys {
		n := Family(f).String()
		if Family(f) == FamAny {
			g.Keys[f] = [][]byte{[]byte(tag), []byte("{" + tag + "}"), []byte("x{" + tag + "}{y}"), []byte("{" + tag + "}}")}
			continue
		}
		g.Keys[f] = [][]byte{[]byte("{" + tag + "}" + n), []byte("{" + tag + "}" + n + "2"), []byte(n + "{" + tag + "}")}
	}
	return g
}

// addWord makes an option word a key in the group of its slot, which is created if necessary.
func (t *Topology) addWord(w string) {
	s := slot.Of([]byte(w))
	p := placeUncovered
	switch {
	case t.Mine.Has(s):
		p = PlaceOwned
	case t.OfP.Has(s), t.OfQ.Has(s):
		p = PlaceForeign
	}
	for place := range t.Groups {
		for i := range t.Groups[place] {
			if g := &t.Groups[place][i]; g.Slot == s {
				g.Keys[FamAny] = append(g.Keys[FamAny], []byte(w))
				return
			}
		}
	}
	g := Group{Slot: s}
	for f := range g.Keys {
		g.Keys[f] = [][]byte{[]byte(w)}
	}
	t.Groups[p] = append(t.Groups[p], g)
}

// NodeName is the actor name of the node under test.
const NodeName = "a"

// PuppetNames are the actor names of the peers.
var PuppetNames = [...]string{"p", "q"}

// NoActiveExpiry keeps an expired key, which SET with a past time creates, until it is accessed. Active expiry would delete it at a random
// time.
var NoActiveExpiry = []string{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}

// firstTimeout is cluster-node-timeout, in milliseconds, while a case builds its topology. A node without slots is in a minority, and
// afterward waits that long before it serves; a new master waits two seconds anyway. SettledTimeout replaces it, so that no node is ever
// suspected.
const (
	firstTimeout   = "2000"
	SettledTimeout = "3600000"
)

// Silent is the field that a puppet gets once the topology is built. PONGs answer the node's timer-driven PINGs, so they would reach each side at
// a different point in the stream, and Valkey changes a slot's owner according to what a PONG claims.
const Silent = "auto=off"

// Directives returns the node's cluster directives.
func (t *Topology) Directives() [][2]string {
	return [][2]string{
		{"cluster-node-timeout", firstTimeout},
		{"cluster-require-full-coverage", yesNo(t.FullCoverage)},
		{"cluster-allow-reads-when-down", yesNo(t.readsWhenDown)},
	}
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// SlotsOf returns the slots of a peer.
func (t *Topology) SlotsOf(puppet string) *slot.Set {
	if puppet == "p" {
		return &t.OfP
	}
	return &t.OfQ
}

// ClaimedBy returns what a puppet claims once the topology is built: only the slots that are imported from it. Valkey takes over an
// importing slot as soon as its source stops claiming it.
func (t *Topology) ClaimedBy(puppet string) *slot.Set {
	var out slot.Set
	if puppet == "p" {
		for _, s := range t.Importing {
			out.Add(s)
		}
	}
	return &out
}

// Commands returns the set-up commands that follow the puppets' claims.
func (t *Topology) Commands(pID string) [][]string {
	var out [][]string
	if t.Replica {
		return [][]string{{"CLUSTER", "REPLICATE", pID}}
	}
	for _, s := range t.Migrating {
		out = append(out, []string{"CLUSTER", "SETSLOT", slotWord(s), "MIGRATING", pID})
	}
	for _, s := range t.Importing {
		out = append(out, []string{"CLUSTER", "SETSLOT", slotWord(s), "IMPORTING", pID})
	}
	return out
}

// AddMine returns the command that gives the node its slots, or nil if it has none.
func (t *Topology) AddMine() []string {
	if t.Mine.Empty() {
		return nil
	}
	return append([]string{"CLUSTER", "ADDSLOTSRANGE"}, t.mineAsRanges()...)
}

// mineAsRanges returns the first and the last slot of each range that the node owns.
func (t *Topology) mineAsRanges() (words []string) {
	for lo, hi := range t.Mine.Ranges() {
		words = append(words, slotWord(lo), slotWord(hi))
	}
	return words
}

// Covered returns the number of slots that have an owner.
func (t *Topology) Covered() int { return t.Mine.Len() + t.OfP.Len() + t.OfQ.Len() }

// Size returns the number of masters with slots.
func (t *Topology) Size() (n int) {
	for _, s := range []*slot.Set{&t.Mine, &t.OfP, &t.OfQ} {
		if !s.Empty() {
			n++
		}
	}
	return n
}

// State returns the cluster_state of the topology.
func (t *Topology) State() string {
	if t.FullCoverage && t.Covered() < slot.Count || t.Covered() == 0 {
		return "fail"
	}
	return "ok"
}

// PuppetFields returns the fields with which the i-th puppet starts.
func (t *Topology) PuppetFields(i int) []string {
	return []string{
		"role=master", "slots=" + t.SlotsOf(PuppetNames[i]).String(), "currentEpoch=2",
		fmt.Sprintf("configEpoch=%d", i+1), "auto=pong",
	}
}

func slotWord(s uint16) string { return strconv.Itoa(int(s)) }
