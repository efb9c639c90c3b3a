package scenario

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/internal/textfile"
)

// forms are those in which editors and tools save a file.
var forms = map[string]textfile.Form{
	"Windows":            {LineEnd: "\r\n"},
	"Notepad":            {Mark: textfile.UTF8, LineEnd: "\r\n"},
	"PowerShell":         {Mark: textfile.UTF16LE, LineEnd: "\r\n"},
	"UTF-16, big-endian": {Mark: textfile.UTF16BE, LineEnd: "\n"},
	"old Mac":            {LineEnd: "\r"},
}

// Every case reads the same in whatever form it is saved.
func TestSavedForms(t *testing.T) {
	files, err := filepath.Glob("../../cases/*/*" + Ext)
	if err != nil || len(files) == 0 {
		t.Fatalf("%d cases, %v", len(files), err)
	}
	for _, file := range files {
		src := setuptest.Read(t, file)
		want := string(Format(mustParse(t, string(src))))
		for name, form := range forms {
			if got, err := Parse(file, form.Encode(src)); err != nil {
				t.Errorf("%s: %v", name, err)
			} else if text := string(Format(got)); text != want {
				t.Errorf("%s, %s: another case:\n%s", file, name, cmp.Diff(want, text))
			}
		}
		got := mustParse(t, strings.ReplaceAll(string(src), "\n", " \t\n"))
		for _, st := range got.Steps() {
			for i, l := range st.Input { // a file for a node may have blanks there
				st.Input[i] = strings.TrimSuffix(l, " \t")
			}
		}
		if text := string(Format(got)); text != want {
			t.Errorf("%s: blanks at the ends of lines make another case:\n%s", file, cmp.Diff(want, text))
		}
	}
}

// Recording a case again keeps its encoding and line endings.
func TestRewriteKeepsTheForm(t *testing.T) {
	src := example(t)
	c := mustParse(t, string(src))
	last := c.Sections[len(c.Sections)-1]
	answers := map[int][]string{last.Steps[len(last.Steps)-1].Line: {"+OTHER"}}
	want, err := Rewrite(examplePath, src, answers)
	if err != nil {
		t.Fatal(err)
	}
	for name, form := range forms {
		if got, err := Rewrite(examplePath, form.Encode(src), answers); err != nil || string(got) != string(form.Encode(want)) {
			t.Errorf("%s: %v\n%s", name, err, cmp.Diff(string(form.Encode(want)), string(got)))
		}
	}
}

// Trailing blanks are not part of an answer, unless it is quoted.
func TestBlanksAtLineEnds(t *testing.T) {
	src := head + "a PING\n----\n+PONG\n\na GET x\n----\n$text\n|\"so \"\n"
	want := mustParse(t, src)
	got := mustParse(t, strings.ReplaceAll(src, "\n", " \t\n"))
	if d := sameCase(want, got); d != "" {
		t.Errorf("blanks make another case:\n%s", d)
	}
	if l := got.Sections[0].Steps[3].Expect[1]; l != `|"so "` {
		t.Errorf("the answer is %q", l)
	}
}
