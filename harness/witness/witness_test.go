package witness_test

import (
	"bytes"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/witness"
	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/tests/casetest"
)

const head = casetest.RedirectHeader + "recorded: redis 8.6.3\n\n"

func parse(t *testing.T, path, steps string) *scenario.Case {
	t.Helper()
	return casetest.Parse(t, path, head+steps)
}

const steps = "node a\n----\nok\n\na GET x\n----\n*3\n  :1\n  :2\n  :3\n\na GET y\n----\n\"y\"\n"

// expects are the expected blocks of a case.
func expects(c *scenario.Case) (out [][]string) {
	for _, st := range c.Steps() {
		out = append(out, st.Expect)
	}
	return out
}

// What is put into a set and saved is laid into the case when it is opened again, whatever lines the answer has in common with the recorded
// one; the case itself stays as it is.
func TestSetKeepsAnswers(t *testing.T) {
	c := parse(t, "one of mine.case", steps)
	for _, answer := range [][]string{
		{"*3", "  :1", "  :2", "  :3"},
		{"*3", "  :1", "  :7", "  :3"},
		{"*4", "  :1", "  :2", "  :3", "  :4"},
		{"*2", "  :1", "  :2"},
		{"-ERR =3 or \t a tab"},
		{"=2", "step 3", "case x", "\ty"},
	} {
		dir := filepath.Join(t.TempDir(), "a", "set")
		set := witness.New("valkey 9.1.2")
		before := expects(c)
		set.Put(c, map[int][]string{c.Sections[0].Steps[1].Line: answer}, "")
		if err := set.Save(dir); err != nil {
			t.Fatal(err)
		}
		again, err := witness.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		laid := again.Lay(c)
		want := [][]string{before[0], answer, before[2]}
		if d := cmp.Diff(want, expects(laid)); d != "" {
			t.Errorf("%q: %s", answer, d)
		}
		if laid.Header.Recorded != "valkey 9.1.2" || laid.Unrecorded != "" {
			t.Errorf("recorded from %q, %s", laid.Header.Recorded, laid.Unrecorded)
		}
		if d := cmp.Diff(laid, again.Lay(laid), cmp.Exporter(func(reflect.Type) bool { return true })); d != "" {
			t.Errorf("laid twice: %s", d)
		}
		if d := cmp.Diff(before, expects(c)); d != "" {
			t.Errorf("the case has changed: %s", d)
		}
	}
}

// A case is not run against a set that lacks it, has another version of it, or has no answers for it.
func TestUnrecorded(t *testing.T) {
	set := witness.New("valkey 9.1.2")
	had, failed, added := parse(t, "redirect/had.case", steps), parse(t, "redirect/failed.case", steps), parse(t, "redirect/added.case", steps)
	set.Put(had, nil, "")
	set.Put(failed, nil, "crash of a")
	for want, c := range map[string]*scenario.Case{
		"":                     had,
		"crash of a":           failed,
		"was not recorded":     added,
		"it has changed since": parse(t, "redirect/had.case", strings.Replace(steps, `"y"`, `"z"`, 1)),
	} {
		if got := set.Lay(c).Unrecorded; !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", c.Name(), got, want)
		}
	}
}

// Sets of earlier releases say only in words that the nodes of a server disagreed.
func TestInconsistent(t *testing.T) {
	c := parse(t, "redirect/one.case", steps)
	for without, want := range map[string]bool{"": false, "crash of a": false, "two of its nodes do not agree": true} {
		set := witness.New("valkey 9.1.2")
		set.Put(c, nil, without)
		if got := set.Lay(c).Inconsistent; got != want {
			t.Errorf("%q: inconsistent is %v", without, got)
		}
	}
}

// Recording a few cases again leaves the others of the set, and answers of another server are not mixed in.
func TestLoad(t *testing.T) {
	dir := t.TempDir()
	one, two := parse(t, "redirect/one.case", steps), parse(t, "redirect/two.case", steps)
	for _, c := range []*scenario.Case{one, two} {
		set, err := witness.Load(dir, "valkey 9.1.2")
		if err != nil {
			t.Fatal(err)
		}
		set.Put(c, nil, "")
		if err := set.Save(dir); err != nil {
			t.Fatal(err)
		}
	}
	set, err := witness.Load(dir, "valkey 9.1.3")
	if err != nil || set.Lay(one).Unrecorded+set.Lay(two).Unrecorded != "" || set.Server != "valkey 9.1.3" {
		t.Errorf("%+v, %v", set, err)
	}
	if _, err := witness.Load(dir, "valkey 8.1.0"); err == nil || !strings.Contains(err.Error(), "from valkey 9.1.2, not valkey 8.1.0") {
		t.Errorf("another server: %v", err)
	}
}

func TestOpenRefuses(t *testing.T) {
	file := func(text string) string {
		dir := t.TempDir()
		setuptest.Write(t, filepath.Join(dir, "x.answers"), text)
		return dir
	}
	for want, dir := range map[string]string{
		"built-in set (redict-7.3, ":             filepath.Join(t.TempDir(), "missing"),
		"there are no .answers files":            t.TempDir(),
		`x.answers:1: want "recorded: SERVER"`:   file("case x/y 12\n"),
		"x.answers:2: want a case and its":       file("recorded: valkey 9\ncase x/y\n"),
		"x.answers:3: want the number of a step": file("recorded: valkey 9\ncase x/y 12\nstep one\n"),
		"x.answers:3: want a case, a step":       file("recorded: valkey 9\ncase x/y 12\n\tok\n"),
	} {
		if _, err := witness.Open(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

// A set reads as well when an editor of Windows has saved it.
func TestBuiltIn(t *testing.T) {
	set, err := witness.Of(oracle.Identity{Product: "valkey", Version: "9.1.7"})
	if err != nil || set == nil || !strings.HasPrefix(set.Server, "valkey 9.1") {
		t.Fatalf("%+v, %v", set, err)
	}
	if set, err := witness.Of(oracle.Identity{Product: "redis", Version: "8.6.3"}); set != nil || err != nil {
		t.Errorf("redis 8.6 has a set of its own: %+v, %v", set, err)
	}
	dir, windows := t.TempDir(), t.TempDir()
	if err := set.Save(dir); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		b := setuptest.Read(t, f)
		b = append([]byte("\ufeff"), bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n"))...)
		setuptest.Write(t, filepath.Join(windows, filepath.Base(f)), b)
	}
	again, err := witness.Open(windows)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(set, again, cmp.Exporter(func(reflect.Type) bool { return true })); d != "" {
		t.Error(d)
	}
}
