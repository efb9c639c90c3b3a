package repotest

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// supported lists the packages that users are meant to import.
var supported = []string{"harness/conformance", "node/embedded", "slot", "wire/bus", "wire/resp"}

// implementationNote ends the comment of a package that is importable only because a release had it.
const implementationNote = "This package is an implementation detail of slotdiff and is not meant for import."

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
		switch noted := strings.Contains(comment, implementationNote); {
		case slices.Contains(supported, dir):
			if noted || !strings.Contains(read(t, "README.md"), "`"+dir+"`") {
				t.Errorf("%s is supported: the README must name it, and its comment must not call it an implementation detail", dir)
			}
		case !slices.Contains(released, dir):
			t.Errorf("%s is a new importable package: move it under an internal directory", dir)
		case !noted:
			t.Errorf("%s: the package comment must end with %q", dir, implementationNote)
		}
	}
	for _, dir := range slices.Concat(supported, released) {
		if _, ok := comments[dir]; !ok {
			t.Errorf("%s was released and is gone", dir)
		}
	}
}
