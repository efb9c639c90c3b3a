package verb

import "strings"

// Preload is a parsed "preload" step, which gives a node the state of a server that has been in use: keys of every
// type, a script, a function and a user.
type Preload struct {
	// Without has the names of the commands that are left out, in upper case.
	Without []string
}

func (*Preload) isOp() {}

var verbPreload = &Verb{
	Name: "preload", Where: OnNode,
	Usage: "NODE preload [without=COMMAND,...]",
	Doc: "Gives a node that owns slot 3300 the state of a server that has been in use: every type in every encoding, names and values with " +
		"awkward bytes, a script, the function `kept` and a restricted user. The commands are in harness/step/matrix/used/state.txt. Their " +
		"replies are not compared; what a server refuses shows in the later steps.",
	read: func(r *reader) Op {
		r.options("without")
		without, _ := r.text("without")
		return &Preload{strings.Split(strings.ToUpper(without), ",")}
	},
}
