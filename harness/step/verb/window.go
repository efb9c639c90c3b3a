package verb

// Window is a parsed "window" step, which sends the commands of the next steps as one pipeline.
type Window struct {
	// Steps are the following steps, whose commands the window sends as one pipeline.
	Steps []*Reading
}

func (*Window) isOp() {}

var verbWindow = &Verb{
	Name: "window", Where: OnNode, Usage: "NODE[/CONN] window", fixed: -1,
	Doc: "Sends the commands of the next steps as one pipeline, in a single write. Each of those steps then only reads its reply. The " +
		"window ends at the first step that is no command on this connection, or that has a condition. Invariants are checked after its last reply.",
	read: func(r *reader) Op {
		r.end()
		return &Window{}
	},
}

// fillWindows sets the Steps of each [Window] to the unconditional commands that directly follow it on the same
// connection.
func fillWindows(steps []*Reading) {
	var open *Reading
	for _, st := range steps {
		switch {
		case Has[*Window](st):
			open = st
		case open != nil && Has[*Command](st) && st.Actor == open.Actor && st.Conn == open.Conn && len(st.Step.Conds) == 0:
			w := open.Op.(*Window)
			w.Steps = append(w.Steps, st)
		default:
			open = nil
		}
	}
}
