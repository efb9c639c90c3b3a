package commands

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"github.com/slotdiff/slotdiff/slot"
)

// place is the role of a slot in the topology.
type place uint8

const (
	placeOwned     place = iota // always owned by the node under test
	placeForeign                // always owned by p or q
	placeMigrating              // owned, and migrating to p
	placeImporting              // owned by p, and being imported
	placeUncovered              // unassigned
	placeFree                   // changed by the stream's CLUSTER commands
	places
)

// topology is the cluster of an episode, as the node "a" sees it. The peers p and q own the slots that it does not. Puppets claim their
// slots only once, so that no later packet changes the slot table at a random time.
type topology struct {
	fullCoverage  bool // cluster-require-full-coverage
	readsWhenDown bool // cluster-allow-reads-when-down
	replica       bool // a replicates p, which sends no data
	alone         bool // there are no peers, and a owns every slot
	mine          slot.Set
	ofP, ofQ      slot.Set
	migrating     []uint16
	importing     []uint16
	groups        [places][]group
	layout        layout
	// config holds the directives that the episode has drawn.
	config [][2]string
	// base is the topology of which this one is a copy with another config. It is nil for an original.
	base *topology
}

// group holds the keys of one slot.
type group struct {
	slot uint16
	tag  string
	keys [families + 1][][]byte // by family; famAny has option keywords and near misses of hash tags
}

// groupsWanted is the minimum number of slots with keys in each place.
var groupsWanted = [places]int{placeOwned: 4, placeForeign: 3, placeMigrating: 2, placeImporting: 2, placeUncovered: 1, placeFree: 3}

// optionWords are key names that an argument parser could mistake for keywords.
var optionWords = []string{
	"KEYS", "STREAMS", "COUNT", "STORE", "LIMIT", "GET", "BY", "BLOCK", "GROUP", "WEIGHTS", "AGGREGATE", "WITHSCORES",
	"NX", "XX", "EX", "PX", "MATCH", "FIELDS", "IDS", "REPLACE", "ASC", "ALPHA", "MIN", "MAX", "LEFT", "1", "0", "-1", "2",
	"", "{}", "{}a", "{a", "a}", "}a{", "{}{a}", "{{a}}", "{a}{b}", "a{}b", "{\x00}", "\r\n", "{a}\xff", "*", "(1", "[a",
}

// newTopology draws a topology. Without puppets only the keys and the open slots vary, so that no slot ever changes its owner.
func newTopology(r *rand.Rand, l layout) *topology {
	t := &topology{fullCoverage: r.IntN(12) == 0, readsWhenDown: r.IntN(2) == 0, replica: r.IntN(8) == 0}
	// The three boundaries are far enough apart for every place to find its slots.
	cut := [3]int{3000 + r.IntN(2500), 8000 + r.IntN(2500), 13500 + r.IntN(1500)}
	if l != layoutPuppets {
		t, cut = &topology{layout: l, fullCoverage: true}, [3]int{5460, 10922, 15000}
	}
	t.mine.AddRange(0, uint16(cut[0]))
	t.ofP.AddRange(uint16(cut[0]+1), uint16(cut[1]))
	t.ofQ.AddRange(uint16(cut[1]+1), uint16(cut[2]))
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
	if t.replica {
		t.ofP = t.ofP.Union(&t.mine)
		t.mine = slot.Set{}
		t.migrating, t.importing = nil, nil
	}
	if l != layoutPuppets {
		t.ofQ.AddRange(uint16(cut[2]), slot.Count-1)
	}
	if l >= layoutPeers {
		t.migrating, t.importing = nil, nil
	}
	if l == layoutSingle {
		t.alone, t.mine, t.ofP, t.ofQ = true, slot.Full(), slot.Set{}, slot.Set{}
	}
	return t
}

// withConfig returns a copy of the topology with other directives.
func (t *topology) withConfig(config [][2]string) *topology {
	out := *t
	out.config, out.base = config, cmp.Or(t.base, t)
	return &out
}

// sameCluster reports whether two topologies differ in their config at most.
func (t *topology) sameCluster(other *topology) bool {
	return cmp.Or(t.base, t) == cmp.Or(other.base, other)
}

// keyNames returns every key that streams use on purpose.
func (t *topology) keyNames() (names []string) {
	for _, groups := range t.groups {
		for i := range groups {
			for _, key := range slices.Concat(groups[i].keys[:]...) {
				names = append(names, string(key))
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ownsAll returns a topology of one node with every slot. A case that uses it is shorter and faster.
func ownsAll() *topology { return &topology{alone: true, fullCoverage: true, mine: slot.Full()} }

// peers returns the names of the other members.
func (t *topology) peers() []string {
	if t.alone {
		return nil
	}
	return puppetNames[:]
}

func (t *topology) complete() bool {
	for p, want := range groupsWanted {
		if len(t.groups[p]) < want {
			return false
		}
	}
	return true
}

// placeSlot adds a group for a slot to the first place that needs one.
func (t *topology) placeSlot(tag string, s uint16) {
	var wanted []place
	switch {
	case t.mine.Has(s):
		wanted = []place{placeOwned, placeMigrating, placeFree}
	case t.ofP.Has(s):
		wanted = []place{placeForeign, placeImporting}
	case t.ofQ.Has(s):
		wanted = []place{placeForeign}
	default:
		wanted = []place{placeUncovered, placeFree}
	}
	for _, p := range wanted {
		if len(t.groups[p]) >= groupsWanted[p] || p == placeFree && len(t.groups[p]) == 2 && t.mine.Has(s) {
			continue
		}
		switch p {
		case placeMigrating:
			t.migrating = append(t.migrating, s)
		case placeImporting:
			t.importing = append(t.importing, s)
		}
		t.groups[p] = append(t.groups[p], newGroup(tag, s))
		return
	}
}

func newGroup(tag string, s uint16) group {
	g := group{slot: s, tag: tag}
	for f := range g.keys {
		n := family(f).String()
		if family(f) == famAny {
			g.keys[f] = [][]byte{[]byte(tag), []byte("{" + tag + "}"), []byte("x{" + tag + "}{y}"), []byte("{" + tag + "}}")}
			continue
		}
		g.keys[f] = [][]byte{[]byte("{" + tag + "}" + n), []byte("{" + tag + "}" + n + "2"), []byte(n + "{" + tag + "}")}
	}
	return g
}

// addWord makes an option word a key in the group of its slot, which is created if necessary.
func (t *topology) addWord(w string) {
	s := slot.Of([]byte(w))
	p := placeUncovered
	switch {
	case t.mine.Has(s):
		p = placeOwned
	case t.ofP.Has(s), t.ofQ.Has(s):
		p = placeForeign
	}
	for place := range t.groups {
		for i := range t.groups[place] {
			if g := &t.groups[place][i]; g.slot == s {
				g.keys[famAny] = append(g.keys[famAny], []byte(w))
				return
			}
		}
	}
	g := group{slot: s}
	for f := range g.keys {
		g.keys[f] = [][]byte{[]byte(w)}
	}
	t.groups[p] = append(t.groups[p], g)
}

// nodeName is the actor name of the node under test.
const nodeName = "a"

var puppetNames = [...]string{"p", "q"}

// noActiveExpiry keeps an expired key, which SET with a past time creates, until it is accessed. Active expiry would delete it at a random
// time.
var noActiveExpiry = []string{"DEBUG", "SET-ACTIVE-EXPIRE", "0"}

// firstTimeout is cluster-node-timeout, in milliseconds, while a case builds its topology. A node without slots is in a minority, and
// afterward waits that long before it serves; a new master waits two seconds anyway. settledTimeout replaces it, so that no node is ever
// suspected.
const (
	firstTimeout   = "2000"
	settledTimeout = "60000"
)

// directives returns the node's cluster directives.
func (t *topology) directives() [][2]string {
	return [][2]string{
		{"cluster-node-timeout", firstTimeout},
		{"cluster-require-full-coverage", yesNo(t.fullCoverage)},
		{"cluster-allow-reads-when-down", yesNo(t.readsWhenDown)},
	}
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func (t *topology) slotsOf(puppet string) *slot.Set {
	if puppet == "p" {
		return &t.ofP
	}
	return &t.ofQ
}

// claimedBy returns what a puppet claims once the topology is built: only the slots that are imported from it. Valkey takes over an
// importing slot as soon as its source stops claiming it.
func (t *topology) claimedBy(puppet string) *slot.Set {
	var out slot.Set
	if puppet == "p" {
		for _, s := range t.importing {
			out.Add(s)
		}
	}
	return &out
}

// commands returns the set-up commands that follow the puppets' claims.
func (t *topology) commands(pID string) [][]string {
	var out [][]string
	if t.replica {
		return [][]string{{"CLUSTER", "REPLICATE", pID}}
	}
	for _, s := range t.migrating {
		out = append(out, []string{"CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "MIGRATING", pID})
	}
	for _, s := range t.importing {
		out = append(out, []string{"CLUSTER", "SETSLOT", strconv.Itoa(int(s)), "IMPORTING", pID})
	}
	return out
}

// addMine returns the command that gives the node its slots, or nil if it has none.
func (t *topology) addMine() []string {
	if t.mine.Empty() {
		return nil
	}
	return append([]string{"CLUSTER", "ADDSLOTSRANGE"}, t.mineAsRanges()...)
}

// mineAsRanges returns the first and the last slot of each range that the node owns.
func (t *topology) mineAsRanges() (words []string) {
	for lo, hi := range t.mine.Ranges() {
		words = append(words, itoa16(lo), itoa16(hi))
	}
	return words
}

// covered returns the number of slots that have an owner.
func (t *topology) covered() int { return t.mine.Len() + t.ofP.Len() + t.ofQ.Len() }

// size returns the number of masters with slots.
func (t *topology) size() (n int) {
	for _, s := range []*slot.Set{&t.mine, &t.ofP, &t.ofQ} {
		if !s.Empty() {
			n++
		}
	}
	return n
}

// state returns the cluster_state of the topology.
func (t *topology) state() string {
	if t.fullCoverage && t.covered() < slot.Count || t.covered() == 0 {
		return "fail"
	}
	return "ok"
}

// puppetFields returns the fields with which the i-th puppet starts.
func (t *topology) puppetFields(i int) []string {
	return []string{
		"role=master", "slots=" + t.slotsOf(puppetNames[i]).String(), "currentEpoch=2",
		fmt.Sprintf("configEpoch=%d", i+1), "auto=pong",
	}
}
