package commands

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/corpus"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

// An episode with new coverage becomes one corpus entry, which reads back with its tokens.
func TestCorpusCase(t *testing.T) {
	e := New(Options{})
	ep := e.newEpisode(5)
	for range 40 {
		w := &cmdgen.Window{}
		ep.gen.Next(w)
		ep.p.sent = append(ep.p.sent, w)
		if w.Mode != cmdgen.ModeCount {
			continue
		}
		for i := range w.IDs {
			ep.p.record(w, i, []byte("-ERR some text\xff, and more\r\n"))
		}
	}
	build := e.corpusCase(ep)
	if build == nil || e.corpusCase(ep) != nil {
		t.Fatal("an episode is to be kept once")
	}
	c := build()
	entry, err := corpus.New(c, ep.p.coverage.tokens())
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(entry.Tokens, ep.p.coverage.tokens()) {
		t.Errorf("tokens are %q", entry.Tokens)
	}
	dir := t.TempDir()
	if err := corpus.Write(dir, entry); err != nil {
		t.Fatal(err)
	}
	back, err := corpus.Read(dir)
	if err != nil || len(back) != 1 || !slices.Equal(back[0].Tokens, entry.Tokens) {
		t.Fatalf("%v %v", back, err)
	}
	if list := cmdgen.Snippets([]*scenario.Case{back[0].Case}); len(list) == 0 {
		t.Error("an entry of a corpus is no seed")
	}
}

// A stream becomes a case that reads back as itself.
func TestCaseOfStream(t *testing.T) {
	written := casetest.Load(t, os.DirFS("../../cases/redirect"))
	for seed := range uint64(10) {
		topo := topologyOf(seed)
		g := cmdgen.NewGenerator(seed, topo, nodeIDs(), nil, 64)
		w := &cmdgen.Window{}
		var ops []cmdgen.Op
		for range 20 {
			g.Next(w)
			ops = append(ops, w.Ops()...)
		}
		c := caseOf(topo, ops, "note", seed)
		c.Header = written[seed].Header
		text := scenario.Format(c)
		back, err := scenario.Parse(c.Path, text)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if again := scenario.Format(back); !bytes.Equal(text, again) {
			t.Fatalf("seed %d: the case does not read back as itself", seed)
		}
	}
}

// A failure in the set-up is reported as a case without a stream.
func TestCaseWithoutAStream(t *testing.T) {
	c := caseOf(topologyOf(1), nil, "note", 1)
	if _, err := c.Reparse(); err != nil {
		t.Error(err)
	}
}
