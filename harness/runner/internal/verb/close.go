package verb

// reset reads the option how= of the verbs that close a connection.
func (r *reader) reset() bool {
	how, given := r.text("how")
	if given && how != "reset" {
		r.fail("how=%s: want how=reset", how)
	}
	return given
}

// CloseConn is the op of close on a node.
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

// CloseLink is the op of close on a puppet.
type CloseLink struct {
	Link  word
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
