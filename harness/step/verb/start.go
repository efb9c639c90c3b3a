package verb

import (
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/loopback"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/names"
)

// StartNode is a parsed "node" step, which starts a server.
type StartNode struct {
	Name       string
	FromOracle bool // it runs the oracle's server on both sides
	Directives []Directive
	Lines      []string // the contents of its files; see nodeFiles
}

func (*StartNode) isOp() {}

// Directive is a setting in a node's redis.conf.
type Directive struct {
	Key   string
	Value scenario.Word
}

var verbNode = &Verb{
	Name: "node", Where: OnLine,
	Usage: "node NAME [make=oracle] [directive=value ...]\n[nodes.conf lines]\n[file NAME [commands|torn|quoted], then its lines ...]",
	Doc: "Starts a server in cluster mode with these configuration directives and waits until it accepts connections; the target's " +
		"node starts after the reference's. Input lines are the nodes.conf that it finds, up to a line `file NAME`: the lines after that " +
		"one are a file in its directory. With `commands` each line is a command that the file contains in RESP, as in an append-only " +
		"file; with `torn` the last line is cut off; with `quoted` each line is a Go string literal, written without an added newline. " +
		"`cluster-port=free` picks an unused port. `cluster-enabled=no` starts it without cluster mode. With `make=oracle` the node is " +
		"the reference's server on the target side, too; see Mixed clusters. If the server refuses to start, the answer is its error and " +
		"the last line of its log.",
	read: func(r *reader) Op {
		if len(r.words) == 0 {
			r.fail("a name is missing")
			return nil
		}
		op := &StartNode{Name: r.words[0].String(), Lines: r.step.Input}
		for _, w := range r.words[1:] {
			key, value, isPair := w.KeyValue()
			switch {
			case !isPair || strings.TrimSpace(key) == "":
				r.fail("%q is not directive=value", w.String())
			case key != scenario.MakeKey:
				op.Directives = append(op.Directives, Directive{key, value})
			case value.String() != scenario.MakeOracle:
				r.fail("%s: want %s=%s", w, scenario.MakeKey, scenario.MakeOracle)
			default:
				op.FromOracle = true
			}
		}
		return op
	},
	lines: true, fixed: 1,
}

func (op *StartNode) names() []string { return []string{op.Name} }

func (op *StartNode) check(r *dryRun, _ string) error {
	_, err := op.Files(r.names)
	return err
}

func (op *StartNode) allowed(r *dryRun, _ string, g loopback.Guard) error {
	conf, _ := op.Config(r.names) // a node with invalid arguments is never started
	files, _ := op.Files(r.names)
	return g.Start(conf, files)
}

// Files returns the contents of the node's files, by name, with their references expanded.
func (op *StartNode) Files(n *names.Table) (map[string][]byte, error) {
	return nodeFiles(op.Lines, n.Lookup)
}

// Config returns the node's directives with their references expanded.
func (op *StartNode) Config(n *names.Table) (out [][2]string, err error) {
	for _, d := range op.Directives {
		v, err := d.Value.Expand(n.Lookup)
		if err != nil {
			return nil, err
		}
		out = append(out, [2]string{d.Key, v})
	}
	return out, nil
}
