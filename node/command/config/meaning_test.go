package config

import (
	_ "embed"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

// namesOfRedis are the names of CONFIG GET * of redis 8.6.3.
//
//go:embed testdata/names.txt
var namesOfRedis string

// readElsewhere lists the directives that take effect although the node's code does not name them.
var readElsewhere = map[string]string{
	"it is read in this package":                           "client-output-buffer-limit",
	"it is refused but for the value that changes nothing": "locale-collate",
}

// Every Redis directive is known, and is either read by the node or listed with a reason. docs/reference/node.md lists those without effect.
func TestEveryDirectiveHasAMeaning(t *testing.T) {
	for name := range strings.FieldsSeq(namesOfRedis) {
		if byName[name] == nil {
			t.Errorf("%s is not known", name)
		}
	}
	why := map[string]string{}
	for _, list := range []map[string]string{noEffect, readElsewhere} {
		for reason, names := range list {
			for name := range strings.FieldsSeq(names) {
				if why[name] != "" || byName[name] == nil {
					t.Errorf("%s stands twice in the lists, or is no directive", name)
				}
				why[name] = reason
			}
		}
	}
	var code strings.Builder
	node := os.DirFS("../..")
	err := fs.WalkDir(node, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasPrefix(path, "command/config/") {
			return err
		}
		text, err := fs.ReadFile(node, path)
		code.Write(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range all {
		read := strings.Contains(code.String(), `"`+d.Name+`"`)
		if read == (why[d.Name] != "") && !d.is("o") {
			t.Errorf("%s: the node reads it: %t; the lists say: %q", d.Name, read, why[d.Name])
		}
	}
}

func TestNoEffectNotices(t *testing.T) {
	docs := setuptest.Read(t, "../../../docs/reference/node.md")
	for reason, names := range noEffect {
		words := strings.Fields(names)
		slices.Sort(words)
		if row := "| `" + strings.Join(words, "` `") + "` | " + reason + " |\n"; !strings.Contains(string(docs), row) {
			t.Errorf("docs/reference/node.md lacks\n%s", row)
		}
	}
	c := New()
	if err := c.Load("io-threads 4\nuse-exit-on-panic no\nactivedefrag yes\nactive-expire-effort 2\nhz 20", nil); err != nil {
		t.Fatal(err)
	}
	want := "active-expire-effort has no effect: slotnode does not throttle this work\nactivedefrag has no effect: Go manages the memory\nio-threads has no effect: one thread runs all commands"
	if got := strings.Join(c.NoEffectNotices(c.Touched()...), "\n"); got != want {
		t.Errorf("%s", got)
	}
}
