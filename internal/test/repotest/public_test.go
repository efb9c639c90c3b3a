package repotest

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// supported lists the packages that users are meant to import.
var supported = []string{"harness/conformance", "node/embedded", "slot", "wire/bus", "wire/resp"}

// implementationNote follows the name in the comment of a package that is importable only because a release had it. It is part of the first
// sentence, because lists of packages show no more than that.
const implementationNote = "(not meant for import)"

// Every exported name of an importable package is a promise, so the set of those packages does not grow by accident.
func TestPublicPackages(t *testing.T) {
	released := strings.Fields(read(t, "internal/test/repotest/testdata/public-packages.txt"))
	comments := map[string]string{}
	for _, f := range goFiles(t) {
		if dir := path.Dir(f.path); !f.isTest() && f.ast.Name.Name != "main" && !strings.Contains("/"+dir+"/", "/internal/") {
			comments[dir] += f.ast.Doc.Text()
		}
	}
	for dir, comment := range comments {
		opening := "Package " + path.Base(dir) + " " + implementationNote + " "
		switch {
		case slices.Contains(supported, dir):
			if strings.Contains(comment, implementationNote) || !strings.Contains(read(t, "README.md"), "`"+dir+"`") {
				t.Errorf("%s is supported: the README must name it, and its comment must not advise against importing it", dir)
			}
		case !slices.Contains(released, dir):
			t.Errorf("%s is a new importable package: move it under an internal directory", dir)
		case !strings.HasPrefix(comment, opening):
			t.Errorf("%s: the package comment must begin with %q", dir, opening)
		}
	}
	for _, dir := range slices.Concat(supported, released) {
		if _, ok := comments[dir]; !ok {
			t.Errorf("%s was released and is gone", dir)
		}
	}
}
