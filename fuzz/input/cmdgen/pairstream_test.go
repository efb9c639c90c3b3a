package cmdgen

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/fixtures/commands"
)

// catalogWith returns the recorded catalog with copies of GETDEL under other names, and with further options for it.
func catalogWith(names []string, options ...string) *Catalog {
	table, docs := slices.Clone(commands.Table()), slices.Clone(commands.Docs())
	info := table[slices.IndexFunc(table, func(i commands.Info) bool { return i.Name == "getdel" })]
	at := slices.IndexFunc(docs, func(d commands.Doc) bool { return d.Name == "getdel" })
	for _, name := range names {
		doc := docs[at]
		info.Name, doc.Name = name, name
		table, docs = append(table, info), append(docs, doc)
	}
	for _, option := range options {
		docs[at].Arguments = append(slices.Clip(docs[at].Arguments), commands.Arg{Name: option, Type: "pure-token", Token: &option})
	}
	return NewCatalog(table, docs)
}

func TestStreamsOfTwoBuilds(t *testing.T) {
	stream := func(a, b *Catalog) (lines []string) {
		sup := PairSupport([2]*Catalog{a, b}, 0)
		for seed := range uint64(4) {
			for _, op := range NewGenerator(seed, TopologyOf("b"), nil, sup, 32).Ops(3000) {
				lines = append(lines, strings.Join(Strings(op.Argv), " "))
			}
		}
		return lines
	}
	a, b := catalogWith([]string{"ofboth"}, "SHARED"), catalogWith([]string{"ofboth", "ofone"}, "SHARED", "SINGLE")
	lines := stream(a, b)
	if diff := cmp.Diff(lines, stream(b, a)); diff != "" {
		t.Errorf("the builds are not treated alike:\n%s", diff)
	}
	text := "\n" + strings.Join(lines, "\n")
	for part, want := range map[string]bool{
		"\nOFBOTH {b}": true, " SHARED\n": true, "\nXREADGROUP ": true, "\nBLPOP ": true,
		"OFONE": false, "SINGLE": false, "\nSMEMBERS ": false, "\nFLUSHALL": false, "\nCLUSTER SETSLOT": false,
	} {
		if strings.Contains(text, part) != want {
			t.Errorf("%q is in the stream: %v", part, !want)
		}
	}
}

// Ops returns at least n commands of a stream that depends on no reply. It has windows of assorted commands, and clients that block.
func (g *Generator) Ops(n int) (ops []Op) {
	for len(ops) < n || len(g.pending) > 0 {
		w := &Window{Target: g.target}
		switch {
		case len(g.pending) > 0:
			g.Next(w)
		case g.r.IntN(12) == 0:
			g.blocking(w)
		default:
			g.common(w)
		}
		ops = append(ops, w.Ops()...)
	}
	return ops
}
