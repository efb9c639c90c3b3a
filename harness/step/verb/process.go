package verb

import "github.com/slotdiff/slotdiff/harness/scenario"

// Kill is a parsed "kill" step, which kills a node as SIGKILL does.
type Kill struct {
	Node       string
	OnlyParent bool
}

func (*Kill) isOp() {}

var verbKill = &Verb{
	Name: "kill", Where: OnLine, Usage: "kill NODE [only=parent]", fixed: -1,
	Doc: "Kills a node as SIGKILL does. Its connections are lost; its files and ports are kept for `restart`. " +
		"With `only=parent`, a child that it has forked to save runs on. A container cannot do that, so there the case is skipped.",
	read: func(r *reader) Op {
		r.options("only")
		only, given := r.text("only")
		if given && only != "parent" {
			r.fail("only=%s: want only=parent", only)
		}
		return &Kill{r.node(), given}
	},
}

// Restart is a parsed "restart" step, which starts a node again with its ports, configuration and files.
type Restart struct {
	Node string
	// Other (make=other) replaces the node with the other server of a cluster that mixes the target and the reference.
	Other bool
	// Unaided (hook=no) leaves the node with the topology that it has saved, even if the server otherwise gets its
	// topology from the user's hook.
	Unaided bool
	// KeepsFiles gives the other server all files of the node, and not only nodes.conf.
	KeepsFiles bool
}

func (*Restart) isOp() {}

// makeOther is the value of make= that selects the other server.
const makeOther = "other"

// RestartName is the keyword of a [Restart] step.
const RestartName = "restart"

var verbRestart = &Verb{
	Name: RestartName, Where: OnLine, Usage: "restart NODE [make=other [keep=files]] [hook=no]", fixed: -1,
	Doc: "Starts a node again with its ports, configuration and files, killing it first if it runs, and waits until it accepts " +
		"connections. The target's node starts after the reference's. With `make=other` the other server of a mixed cluster takes its " +
		"place, with the same ports, directives and nodes.conf; on the reference's side that is real Redis again. With `keep=files` " +
		"it gets every file and the rewritten configuration, and a refusal to start is the answer. With `hook=no` " +
		"a [topology hook](../reference/porting.md#the-topology-hook) is not called afterwards.",
	read: func(r *reader) Op {
		r.options(scenario.MakeKey, "hook", "keep")
		text, other := r.text(scenario.MakeKey)
		if other && text != makeOther {
			r.fail("%s=%s: want %s=%s", scenario.MakeKey, text, scenario.MakeKey, makeOther)
		}
		hook, unaided := r.text("hook")
		if unaided && hook != "no" {
			r.fail("hook=%s: want hook=no", hook)
		}
		keep, keeps := r.text("keep")
		if keeps && (keep != "files" || !other) {
			r.fail("keep=%s: want make=other keep=files", keep)
		}
		return &Restart{r.node(), other, unaided, keeps}
	},
}

// Pause is a parsed "pause" step, which freezes a node as SIGSTOP does.
type Pause struct{ Node string }

func (*Pause) isOp() {}

var verbPause = &Verb{
	Name: "pause", Where: OnLine, Usage: "pause NODE", fixed: -1,
	Doc:  "Freezes a node as SIGSTOP does: its connections stay open and it does not answer.",
	read: func(r *reader) Op { return &Pause{r.node()} },
}

// Resume is a parsed "resume" step, which lets a paused node run again.
type Resume struct{ Node string }

func (*Resume) isOp() {}

var verbResume = &Verb{
	Name: "resume", Where: OnLine, Usage: "resume NODE", fixed: -1,
	Doc:  "Resumes a paused node.",
	read: func(r *reader) Op { return &Resume{r.node()} },
}

func (op *Kill) names() []string { return []string{op.Node} }

func (op *Restart) names() []string { return []string{op.Node} }

func (op *Pause) names() []string { return []string{op.Node} }

func (op *Resume) names() []string { return []string{op.Node} }
