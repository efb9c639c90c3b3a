package vectors

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// The action of a vector comes from the codec, and the reaction from a server. They may differ only where that is unsafe.
func TestActionsAreThoseOfTheServers(t *testing.T) {
	for _, d := range bus.Dialects() {
		t.Run(d.String(), func(t *testing.T) { checkActions(t, d) })
	}
}

func checkActions(t *testing.T, d bus.Dialect) {
	t.Helper()
	reached, names := map[bus.Rule]bool{}, map[string]bool{}
	for _, s := range load(d) {
		action, rule := s.verdict()
		if names[s.name] {
			t.Errorf("%s: the name is taken", s.name)
		}
		reached[rule], names[s.name] = true, true
		if (s.class == "malformed") == (action == accept) {
			t.Errorf("%s: the action is %s", s.name, action)
		}
		if action != s.reaction && !rule.Unsafe() && s.reaction != crash {
			t.Errorf("%s: the action is %s, but the reaction is %s", s.name, action, s.reaction)
		}
		readsBehind := slices.Contains([]bus.Rule{bus.RuleExtOutOfBounds, bus.RulePublishShort, bus.RuleModuleShort}, rule)
		if readsBehind != (s.reaction == undefined) {
			t.Errorf("%s: the rule is %s, and the reaction %s", s.name, rule, s.reaction)
		}
	}
	for _, rule := range d.Rules() {
		if !reached[rule] && rule != bus.RuleFrameLength && rule != bus.RuleDebugDrop { // bytes on a link cannot cause these two
			t.Errorf("no packet meets the rule %s", rule)
		}
	}
}

func TestExport(t *testing.T) {
	dir := t.TempDir()
	if _, err := Export(dir, "all"); err != nil {
		t.Fatal(err)
	}
	read := func(name ...string) []byte {
		return setuptest.Read(t, filepath.Join(dir, filepath.Join(name...)))
	}
	var file vectorFile
	for d, name := range map[bus.Dialect]string{bus.Redis: "vectors.json", bus.Valkey: "vectors-valkey.json"} {
		one := vectorFile{Rules: file.Rules}
		if err := json.Unmarshal(read(name), &one); err != nil || len(one.Vectors) != len(load(d)) {
			t.Fatalf("%s: %d vectors: %v", name, len(one.Vectors), err)
		}
		file.Rules, file.Vectors = one.Rules, append(file.Vectors, one.Vectors...)
	}
	for _, v := range file.Vectors {
		raw := read("raw", v.Name)
		if fromGo, err := ParseGoCorpus(read("go", v.Name)); err != nil || !bytes.Equal(fromGo, raw) || v.Hex != hex.EncodeToString(raw) {
			t.Errorf("%s: the formats have different bytes (%v)", v.Name, err)
		}
		if (v.Fields != nil) != (v.Action == accept) || file.Rules[v.Rule] == "" {
			t.Errorf("%s: action %s, rule %s, fields %+v", v.Name, v.Action, v.Rule, v.Fields)
		}
		if f := v.Fields; v.Name == "boundary-update-all-slots" && (f.CurrentEpoch != 7 || f.Body["config_epoch"] != "18446744073709551615") {
			t.Errorf("%s: %+v", v.Name, f)
		}
		if f := v.Fields; v.Name == "boundary-slots-bit-order" && !slices.Equal(f.Slots, [][2]int{{7, 8}, {63, 64}}) {
			t.Errorf("%s: %v", v.Name, f.Slots)
		}
	}
	token := regexp.MustCompile(`^\w+="(\\x[0-9a-f]{2}|[ !#-\[\]-~]){1,128}"$`)
	for _, line := range strings.Split(strings.TrimSpace(string(read("bus.dict"))), "\n")[1:] {
		if !token.MatchString(line) {
			t.Errorf("AFL++ would refuse the line %s", line)
		}
	}
}

func TestParseGoCorpus(t *testing.T) {
	for text, want := range map[string]string{
		"go test fuzz v1\nint(3)\nstring(\"R\\x00\")\n":     "R\x00",
		"go test fuzz v1\n[]byte(`a)`)":                     "a)",
		"go test fuzz v2\n[]byte(\"a\")\n":                  `line 1: want "go test fuzz v1"`,
		"go test fuzz v1\n[]byte(\"RCmb\\x0":                "line 2: want a complete Go string literal in parentheses",
		"go test fuzz v1\nint(3)\n":                         "the fuzz target has no []byte or string argument",
		"go test fuzz v1\n[]byte(\"a\")\n[]byte(\"b\")\n\n": "the fuzz target has 2 []byte or string arguments; delete the lines of all but the packet",
	} {
		got, err := ParseGoCorpus([]byte(text))
		if err != nil {
			got = []byte(err.Error())
		}
		if string(got) != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
