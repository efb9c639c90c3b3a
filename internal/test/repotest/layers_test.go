package repotest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// layers lists the folders of each layer, lowest first. A package imports only from its own layer and from those below it;
// its tests may import anything.
var layers = [][]string{
	{"slot", "wire", "cases", "fixtures", "internal/base"},
	{"node"},
	{"oracle"},
	{"harness", "internal/harness"},
	{"fuzz"},
	{"internal/app"},
	{"cmd", "internal/tools", "internal/test", "internal/contracttest"},
}

// layerOf returns the number of a package's layer, from 1. It is zero for a package in no layer.
func layerOf(path string) int {
	return 1 + slices.IndexFunc(layers, func(folders []string) bool { return below(path, folders...) })
}

// layerErrors returns what is wrong with a package's place and with its imports.
func layerErrors(path string, imports []string) []string {
	own := layerOf(path)
	if own == 0 {
		return []string{path + " is in no layer: ARCHITECTURE.md lists their folders"}
	}
	var errs []string
	for _, imp := range imports {
		if ours, ok := strings.CutPrefix(imp, module+"/"); ok && layerOf(ours) > own {
			errs = append(errs, fmt.Sprintf("%s (layer %d) imports %s (layer %d)", path, own, ours, layerOf(ours)))
		}
	}
	return errs
}

func TestLayersImportDownward(t *testing.T) {
	for _, p := range allPackages(t) {
		for _, err := range layerErrors(p.path(), p.Imports) {
			t.Error(err)
		}
	}
}

func TestLayerErrors(t *testing.T) {
	for _, c := range []struct {
		path, imp string
		want      int
	}{
		{"harness/runner", "internal/harness/judge", 0},
		{"internal/harness/gate", "harness/runner", 0},
		{"fuzz/triage", "oracle", 0},
		{"harness/runner", "internal/app/replay", 1},
		{"oracle", "harness/client", 1},
		{"internal/base/crash", "node/server", 1},
		{"internal/misc", "slot", 1},
	} {
		if errs := layerErrors(c.path, []string{"fmt", module + "/" + c.imp}); len(errs) != c.want {
			t.Errorf("%s importing %s: got %q, want %d errors", c.path, c.imp, errs, c.want)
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
