package verb

import "slices"

// Dataset is a parsed "dataset" step. If Notes is set, the step remembers the node's data. Otherwise it compares the
// node's data with what was remembered.
type Dataset struct{ Notes bool }

func (*Dataset) isOp() {}

var verbDataset = &Verb{
	Name: "dataset", Where: OnNode, Usage: "NODE dataset note\nNODE dataset same", fixed: -1,
	Doc: "`note` remembers all the node's keys, with their values, expiry times and consumer groups. `same` waits up to two seconds for " +
		"this node to have the data that was noted last, on any node. Other data is a broken invariant. Keys that expire within two minutes " +
		"are not compared.",
	read: func(r *reader) Op {
		words := Spell(r.words)
		notes := slices.Equal(words, []string{"note"})
		if !notes && !slices.Equal(words, []string{"same"}) {
			r.fail("want note or same")
		}
		return &Dataset{notes}
	},
}
