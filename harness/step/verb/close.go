package verb

import "github.com/slotdiff/slotdiff/harness/scenario"

// reset reports whether a step that closes a connection has the option how=reset, which asks for a TCP reset.
func (r *reader) reset() bool {
	how, given := r.text("how")
	if given && how != "reset" {
		r.fail("how=%s: want how=reset", how)
	}
	return given
}

// CloseConn is a parsed "close" step that closes a client's connection to a node.
type CloseConn struct{ Reset bool }

func (*CloseConn) isOp() {}

var verbCloseConn = &Verb{
	Name: "close", Where: OnNode, Usage: "NODE[/CONN] close [how=reset]", fixed: 1,
	Doc: "Closes a client's connection, with `how=reset` by a TCP reset. The next step that names it opens a new one. " +
		"Between `pause` and `resume`, the node finds the connection gone before it has read what was sent.",
	read: func(r *reader) Op {
		r.options("how")
		r.end()
		return &CloseConn{r.reset()}
	},
}

// CloseLink is a parsed "close" step that closes one of a puppet's bus links.
type CloseLink struct {
	Link  scenario.Word
	Reset bool
}

func (*CloseLink) isOp() {}

var verbClose = &Verb{
	Name: "close", Where: OnPuppet,
	Usage: "PUPPET close [link=NAME] [how=reset]",
	Doc: "Closes a link from the puppet's end, with `how=reset` by a TCP reset. " +
		"Between `pause` and `resume`, the node finds the link gone before it has read what was sent.",
	read: func(r *reader) Op {
		r.options("link", "how")
		return &CloseLink{r.opts["link"], r.reset()}
	},
	fixed: 1,
}
