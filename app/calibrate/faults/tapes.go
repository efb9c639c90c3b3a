package faults

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// taped are the edits that make a node record the inputs of its core: see package tape.
var taped = []Edit{
	note("node/cluster/node.go", "func New(cfg Config) (*Node, error) {", "if planted.Start != nil { planted.Start(&cfg) }"),
	note("node/cluster/node.go", "func (n *Node) Step(now Time, ev Event) error {", "planted.Note(n.rand, ev, now)"),
	note("node/cluster/node.go", "func (n *Node) Do(now Time, req Request) (Answer, error) {", "planted.Note(n.rand, req, now)"),
	note("node/cluster/node.go", "func (n *Node) HasReady() bool {", `planted.Note(n.rand, "turn", 0)`),
	note("node/cluster/route.go", "func (n *Node) Route(q Query) Route {", "planted.Note(n.rand, &q, 0)"),
	note("node/cluster/route.go", "func (n *Node) RouteBlocked(q BlockedQuery) Route {", "planted.Note(n.rand, &q, 0)"),
	note("node/cluster/decisions.go", "func (n *Node) SetRemember(on bool) {", "planted.Note(n.rand, on, 0)"),
	note("node/cluster/view.go", "func (n *Node) View() View {", `planted.Note(n.rand, "view", 0)`),
	note("node/cluster/save.go", "func (n *Node) AppendNodes(b []byte, tls bool) []byte {", `planted.Note(n.rand, "nodes", 0)`),
	note("node/cluster/save.go", "func (n *Node) AppendNode(b []byte, id bus.ID, tls bool) []byte {", `planted.Note(n.rand, "nodes", 0)`),
	note("node/cluster/save.go", "func (n *Node) AppendInfoWith(b []byte, m MigrationInfo) []byte {", `planted.Note(n.rand, "info", 0)`),
	{"cmd/slotnode/main.go", "import (", "import (\n\"github.com/slotdiff/slotdiff/app/calibrate/tape\""},
	{"cmd/slotnode/main.go", "func main() {", "func main() { tape.Main();"},
}

func note(file, function, text string) Edit { return Edit{file, function, function + " " + text + ";"} }

// Tape adds the code that records and replays tapes if the environment asks for it.
func (o *Overlay) Tape() error {
	src, err := openSources(o.root)
	if err != nil {
		return err
	}
	for _, e := range taped {
		text, ok := o.files[e.File]
		if !ok {
			if text, err = src.read(e.File); err != nil {
				return err
			}
			text = strings.Replace(text, "package cluster\n", "package cluster"+plantedImport+"\n", 1) // a file with a fault has the import
		}
		if n := strings.Count(text, e.Old); n != 1 {
			return fmt.Errorf("%s contains this text %d times, want exactly once: %s", e.File, n, e.Old)
		}
		o.files[e.File] = strings.Replace(text, e.Old, e.New, 1)
	}
	return nil
}

// replayed are the exported methods of a core that a replay calls. Only the server calls the others.
var replayed = strings.Fields("New Step Do HasReady Ready NextTick Route RouteBlocked SetRemember View AppendNodes AppendInfo AppendInfoWith " +
	"AppendConfig Owned ID Secret State Replica FailoverDue")

// InCore reports whether tapes show all that a mutant changes.
func (m *Mutant) InCore() bool {
	if m.File == "node/nodesconf/write.go" {
		return true
	}
	name := strings.TrimPrefix(m.Func, "Node.")
	return strings.HasPrefix(m.File, "node/cluster/") &&
		(!ast.IsExported(name) || strings.Contains(name, ".") || slices.Contains(replayed, name))
}
