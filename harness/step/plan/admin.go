package plan

import (
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/observe/topology"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/slot"
)

// command applies to the model a command that a node has answered with +OK. The returned role is RoleNone unless the model can tell what the
// command does to the topology.
func (m *model) command(node string, words []scenario.Word) (role Role, meets string) {
	if len(words) < 2 || !strings.EqualFold(words[0].String(), "CLUSTER") || m.current.Node(node) == nil {
		return RoleNone, ""
	}
	args := verb.Spell(words[2:])
	m.current = m.current.Clone()
	self, followed := m.current.Node(node), false
	switch sub := strings.ToUpper(words[1].String()); sub {
	case "ADDSLOTS", "ADDSLOTSRANGE":
		var slots slot.Set
		if slots, followed = SlotArguments(args, sub == "ADDSLOTSRANGE"); followed {
			m.assign(slots, self)
		}
	case "DELSLOTS", "DELSLOTSRANGE":
		var slots slot.Set
		slots, followed = SlotArguments(args, sub == "DELSLOTSRANGE")
		foreign := slots.Minus(&self.Slots)
		if !foreign.Empty() && len(m.peers) > 0 {
			m.needsExact("a real owner would claim the deleted slots again")
		}
		followed = followed && foreign.Empty()
		self.Slots = self.Slots.Minus(&slots)
		for s := range self.Migrating {
			followed = followed && !slots.Has(s) // Redis still marks a deleted slot as migrating, which no topology can express
		}
	case "SET-CONFIG-EPOCH":
		epoch, err := strconv.ParseUint(strings.Join(args, " "), 10, 32)
		self.Epoch, followed = epoch, err == nil
	case "SETSLOT":
		followed = m.setSlot(self, args)
	case "REPLICATE":
		if followed = len(args) == 1 && m.current.Node(m.actor(args[0])) != nil; followed {
			self.Master, self.Migrating, self.Importing = m.actor(args[0]), nil, nil
		}
	case "MEET":
		meets, followed = m.meet(node, args)
	}
	if !followed {
		return RoleNone, ""
	}
	return RoleAdmin, meets
}

// SlotArguments parses arguments that are slots or, if ranges is set, pairs of a first and a last slot.
func SlotArguments(args []string, ranges bool) (slots slot.Set, ok bool) {
	for len(args) > 0 {
		text, rest := args[0], args[1:]
		if ranges && len(rest) > 0 {
			text, rest = text+"-"+rest[0], rest[1:]
		}
		lo, hi, err := slot.ParseRange(text)
		if err != nil {
			return slots, false
		}
		slots.AddRange(lo, hi)
		args = rest
	}
	return slots, true
}

func (m *model) setSlot(self *topology.Node, args []string) (followed bool) {
	if len(args) < 2 {
		return false
	}
	slots, isSlot := SlotArguments(args[:1], false)
	if !isSlot {
		return false
	}
	s, state := uint16(slots.Next(0)), strings.ToUpper(args[1])
	if state == "STABLE" {
		delete(self.Migrating, s)
		delete(self.Importing, s)
		return true
	}
	if len(args) != 3 {
		return false
	}
	other := m.current.Node(m.actor(args[2]))
	switch {
	case other == nil:
		return false
	case state == "MIGRATING":
		self.Migrating = with(self.Migrating, s, other.Name)
	case state == "IMPORTING":
		self.Importing = with(self.Importing, s, other.Name)
	case state == "NODE":
		owner := m.current.Owner(s)
		imported := other == self && self.Importing[s] != ""
		if owner != other && m.announces(owner, s) && !imported {
			m.needsExact("a real owner would claim the assigned slot again")
		}
		if imported {
			delete(self.Importing, s)
			for _, n := range m.current {
				self.Epoch = max(self.Epoch, n.Epoch+1)
			}
		}
		m.assign(slots, other)
	default:
		return false
	}
	return true
}

// announces reports whether a member is a puppet that claims a slot, as opposed to a member to which a command has merely assigned the slot. n may be
// nil.
func (m *model) announces(n *topology.Node, s uint16) bool {
	return n != nil && m.peers[n.Name] != nil && m.peers[n.Name].slots.Has(s)
}

func with(open map[uint16]string, s uint16, peer string) map[uint16]string {
	if open == nil {
		open = map[uint16]string{}
	}
	open[s] = peer
	return open
}

// meet applies CLUSTER MEET to the model: it joins a node with the node or puppet whose address is in args. The result puppet is the name of that
// peer, if it is a puppet that was not known yet.
func (m *model) meet(node string, args []string) (puppet string, followed bool) {
	if len(args) < 2 || !strings.HasPrefix(args[1], "$") {
		if strings.Contains(strings.Join(args, " "), "$") {
			m.needsExact("CLUSTER MEET names an actor without its port")
		}
		return "", false
	}
	name := strings.TrimSuffix(args[1][1:], ".port")
	plain := args[0] == "$"+name+".ip" || args[0] == names.RecordedHost
	plain = plain && (len(args) == 2 || len(args) == 3 && args[2] == "$"+name+".cport") && name != node
	a := m.peers[name]
	switch {
	case !plain:
		if len(m.peers) > 0 {
			m.needsExact("CLUSTER MEET has an unusual address in a case with puppets")
		}
		return "", false
	case a == nil:
		delete(m.apart, name)
		delete(m.apart, node)
		return "", true
	case !a.answers || m.current.Node(name) != nil || len(m.apart) > 0:
		m.needsExact("a puppet is met that is silent or known, or while the nodes are apart")
		return "", false
	case a.replica && (m.adminOnly || m.current.Node(m.actor(a.master)) == nil):
		m.needsExact("a puppet is met whose master the model does not know")
		return "", false
	case a.replica:
		m.current = append(m.current, topology.Node{Name: name, Master: m.actor(a.master), Hostname: a.hostname})
		return name, true
	}
	for _, n := range m.current {
		if n.Slots.Intersects(&a.slots) {
			m.needsExact("a puppet is met that claims slots of a member")
		}
	}
	m.current = append(m.current, topology.Node{Name: name, Slots: a.slots, Epoch: a.epoch, Hostname: a.hostname})
	return name, true
}
