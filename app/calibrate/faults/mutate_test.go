package faults

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/longtest"
)

// Mutants compile, and have distinct keys.
func TestMutate(t *testing.T) {
	longtest.Slow(t)
	o, list, err := Mutate(root, []string{"node/cluster/state.go", "node/cluster/vote.go"})
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]int{}
	for i := range list {
		m := &list[i]
		found[m.Key()]++
		if m.Site < 1 || m.Site > len(list) {
			t.Errorf("%s: marked as %d of %d", m, m.Site, len(list))
		}
	}
	for _, want := range []string{
		"Node.quorum: n.size/2 + 1 => n.size/2 - 1",
		"Node.updateState: reachable < n.quorum() => reachable <= n.quorum()",
		"Node.updateState: p.isMaster() && p.numSlots > 0 => p.numSlots > 0",
		"Node.updateState: n.minorityTime = n.now => ",
		"Node.covered: !p.failed() => !(!p.failed())",
	} {
		if found["node/cluster/state.go "+want] != 1 {
			t.Errorf("%d times: %s", found["node/cluster/state.go "+want], want)
		}
	}
	for key, n := range found {
		if n > 1 || strings.Contains(key, "logf") || strings.Contains(key, "deny(") { // deny only logs
			t.Errorf("%d times: %s", n, key)
		}
	}
	if text := o.files["node/cluster/state.go"]; !strings.Contains(text, "planted.Differ(") || !strings.Contains(text, "planted.Reach(") {
		t.Error("nothing marks what is reached")
	}
}

// The places in which tapes are written are there.
func TestTape(t *testing.T) {
	o := &Overlay{root: root, files: map[string]string{}}
	if err := o.Tape(); err != nil {
		t.Fatal(err)
	}
	if text := o.files["cmd/slotnode/main.go"]; !strings.Contains(text, "{ tape.Main(); os.Exit(") {
		t.Errorf("no tapes in\n%s", text)
	}
}

// Every exemption is about a change that can be made, and says why.
func TestExemptions(t *testing.T) {
	src, err := openSources(root)
	if err != nil {
		t.Fatal(err)
	}
	list, err := newCombiner(src).mutants(Mutated)
	if err != nil {
		t.Fatal(err)
	}
	for i := range exemptions {
		e := &exemptions[i]
		used := false
		for j := range list {
			used = used || e.matches(&list[j])
		}
		if !used {
			t.Errorf("noeffect.txt:%d: no such change: %s", e.line, e.key)
		}
	}
	for text, want := range map[string]string{"a b: c => d\n": "noeffect.txt:1: this key has no reason", "# r\na\n# s\nb\n": "noeffect.txt:3: a reason follows a key"} {
		if _, err := parseExemptions(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

// What a run has found counts until the function or, where nothing was noticed, the cases change.
func TestTrials(t *testing.T) {
	name := t.TempDir() + "/deep/trials.jsonl"
	a, b := Mutant{File: "f.go", Func: "a", Old: "x", New: "y", body: "1"}, Mutant{File: "f.go", Func: "b", Old: "x", New: "y", body: "1"}
	open := func(cases string) *Trials {
		t.Helper()
		l, err := OpenTrials(name, cases)
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	l := open("cases")
	for _, trial := range []Trial{{Mutant: a, Verdict: Killed}, {Mutant: b, Verdict: Survived}} {
		if err := l.Put(trial); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := l.file.WriteString(`{"file":"f.go","fu`); err != nil { // the run was killed
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	changed := a
	changed.body = "2"
	for _, c := range []struct {
		cases string
		m     *Mutant
		known bool
	}{{"cases", &a, true}, {"cases", &b, true}, {"others", &a, true}, {"others", &b, false}, {"cases", &changed, false}} {
		l := open(c.cases)
		if got, ok := l.Get(c.m); ok != c.known || ok && got.Verdict == "" {
			t.Errorf("%s with %s: %v %v", c.m.Func, c.cases, got, ok)
		}
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
