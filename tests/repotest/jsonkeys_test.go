package repotest

import (
	"flag"
	"go/ast"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/internal/setuptest"
)

var freeze = flag.Bool("freeze", false, "add the current JSON keys to testdata/json-keys.txt, before a release")

// Programs that read the JSON of a release keep working. apidiff ignores struct tags, so the keys are checked here.
// A struct may move or be renamed; it is then recognized by its keys.
func TestReleasedJSONKeys(t *testing.T) {
	const golden = "testdata/json-keys.txt"
	text := setuptest.Read(t, golden)
	structs := jsonStructs(t)
	for line := range strings.Lines(string(text)) {
		name, list, _ := strings.Cut(line, ": ")
		hasAll := func(keys []string) bool {
			return !slices.ContainsFunc(strings.Fields(list), func(key string) bool { return !slices.Contains(keys, key) })
		}
		if keys, ok := structs[name]; ok && !hasAll(keys) {
			t.Errorf("%s has the keys %v, but a release had %v", name, keys, strings.Fields(list))
		} else if !ok && !slices.ContainsFunc(slices.Collect(maps.Values(structs)), hasAll) {
			t.Errorf("%s is gone, and no other struct has its keys %v", name, strings.Fields(list))
		}
	}
	if *freeze && !t.Failed() {
		var b strings.Builder
		for _, name := range slices.Sorted(maps.Keys(structs)) {
			b.WriteString(name + ": " + strings.Join(structs[name], " ") + "\n")
		}
		setuptest.Write(t, golden, b.String())
	}
}

// jsonStructs returns the sorted keys of each named struct with a json tag, by "directory.Type". Keys of anonymous structs inside
// it are included. Packages whose JSON no user reads are left out.
func jsonStructs(t *testing.T) map[string][]string {
	structs := map[string][]string{}
	for _, f := range goFiles(t) {
		if f.isTest() || f.in("tools/gendocs", "tools/capturerdb", "app/setup/linecov", "oracle/provision") {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok {
				if keys := jsonKeys(spec.Type); len(keys) > 0 {
					structs[path.Dir(f.path)+"."+spec.Name.Name] = keys
				}
			}
			return true
		})
	}
	return structs
}

func jsonKeys(typ ast.Expr) (keys []string) {
	ast.Inspect(typ, func(n ast.Node) bool {
		if field, ok := n.(*ast.Field); ok && field.Tag != nil && len(field.Names) > 0 {
			tag, tagged := reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Lookup("json")
			if key, _, _ := strings.Cut(tag, ","); tagged && key == "" {
				keys = append(keys, field.Names[0].Name)
			} else if tagged && key != "-" {
				keys = append(keys, key)
			}
		}
		return true
	})
	slices.Sort(keys)
	return slices.Compact(keys)
}
