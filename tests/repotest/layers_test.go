package repotest

import (
	"fmt"
	"go/ast"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// treeLine matches a line of the tree in ARCHITECTURE.md: its indentation, and the folders that it names.
var treeLine = regexp.MustCompile(`(?m)^( *)((?:[a-z]+/ )*[a-z]+/) `)

// tree lists the folders in the order of ARCHITECTURE.md, as paths of one or two elements.
type tree []string

func readTree(t *testing.T) (folders tree) {
	t.Helper()
	parent := ""
	for _, line := range treeLine.FindAllStringSubmatch(strings.Split(read(t, "ARCHITECTURE.md"), "```")[1], -1) {
		for name := range strings.FieldsSeq(line[2]) {
			if line[1] == "" {
				parent = name
			} else {
				name = parent + name
			}
			folders = append(folders, strings.TrimSuffix(name, "/"))
		}
	}
	return folders
}

// place returns the index of the folder that has a package, or -1. If the tree lists what is in a top folder, it must list all of it.
func (folders tree) place(path string) int {
	top, rest, _ := strings.Cut(path, "/")
	if !slices.ContainsFunc(folders, func(f string) bool { return strings.HasPrefix(f, top+"/") }) {
		return slices.Index(folders, top)
	}
	second, _, _ := strings.Cut(rest, "/")
	return slices.Index(folders, top+"/"+second)
}

// check returns what is wrong with a package's place and with its imports.
func (folders tree) check(path string, imports []string) (errs []string) {
	own := folders.place(path)
	if own < 0 {
		return []string{path + " is in no folder of the tree in ARCHITECTURE.md"}
	}
	for _, imp := range imports {
		if ours, ok := strings.CutPrefix(imp, module+"/"); ok && folders.place(ours) < own {
			errs = append(errs, fmt.Sprintf("%s imports %s, which comes before it in the tree of ARCHITECTURE.md", path, ours))
		}
	}
	return errs
}

// A folder imports only what comes after it in the tree. Its tests may import anything.
func TestFoldersImportOneWay(t *testing.T) {
	folders := readTree(t)
	for _, p := range allPackages(t) {
		for _, err := range folders.check(p.path(), p.Imports) {
			t.Error(err)
		}
	}
}

func TestTreeRejectsImports(t *testing.T) {
	folders := readTree(t)
	for _, c := range []struct {
		path, imp string
		want      int
	}{
		{"harness/runner", "harness/judge", 0},
		{"harness/runner", "harness/runner/execute", 0},
		{"fuzz/triage", "oracle", 0},
		{"harness/judge", "harness/runner", 1},
		{"harness/runner", "app/replay", 1},
		{"oracle", "harness/peer/client", 1},
		{"internal/lazyre", "node/server", 1},
		{"harness/misc", "slot", 1},
		{"misc", "slot", 1},
	} {
		if errs := folders.check(c.path, []string{"fmt", module + "/" + c.imp}); len(errs) != c.want {
			t.Errorf("%s importing %s: got %q, want %d errors", c.path, c.imp, errs, c.want)
		}
	}
}

// A type has one address, so no alias names the type of another package.
func TestNoAliasOfAnotherPackagesType(t *testing.T) {
	for _, f := range goFiles(t) {
		for n := range ast.Preorder(f.ast) {
			if spec, ok := n.(*ast.TypeSpec); ok && spec.Assign.IsValid() {
				if _, qualified := spec.Type.(*ast.SelectorExpr); qualified {
					t.Errorf("%s: %s is an alias; use the type's own name", f.at(n), spec.Name)
				}
			}
		}
	}
}

// Many ignore files, editors and backup tools skip folders with these names, because compilers write to them.
func TestNoFolderLooksLikeBuildOutput(t *testing.T) {
	for _, name := range allFiles(t) {
		for _, folder := range []string{"target", "dist", "node_modules"} {
			if strings.Contains("/"+name, "/"+folder+"/") {
				t.Errorf("%s: many tools take a folder called %s for build output", name, folder)
			}
		}
	}
}
