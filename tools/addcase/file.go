package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

const words = `[a-z][a-z0-9]*(_[a-z][a-z0-9]*)*`

var caseName = regexp.MustCompile(`^` + words + `/` + words + `$`)

// fileOf returns the path of a case's file in dir.
func fileOf(dir, name string) (string, error) {
	if !caseName.MatchString(name) {
		return "", fmt.Errorf("%q: want AREA/WHAT in lower-case words joined by _, such as redirect/moved_names_the_owner", name)
	}
	return filepath.Join(dir, filepath.FromSlash(name)+scenario.Ext), nil
}

// placeholder marks what the author of a case must replace.
const placeholder = "FILL-IN"

const skeleton = `# FILL-IN: the one point that this case tests.

scenario: FILL-IN, such as FR-P2C-007-E003
anchors:  FILL-IN, such as A03 A04
class:    FILL-IN: normal, edge or adversarial
source:   FILL-IN, such as redis 8.6 cluster.c:clusterRedirectClient

node a
----

a FILL-IN
----
`

// create writes the skeleton of a case.
func create(file string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(skeleton), 0o644)
}

// readNew reads a case, and checks that it has what a new case of the suite needs. The check needs no server, so it comes before the steps that run
// the case.
func readNew(file string) (*scenario.Case, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if before, _, found := strings.Cut(string(text), placeholder); found {
		return nil, fmt.Errorf("%s:%d: replace %s; docs/reference/cases.md explains the format", file, 1+strings.Count(before, "\n"), placeholder)
	}
	c, err := scenario.Parse(file, text)
	if err != nil {
		return nil, err
	}
	switch h := c.Header; {
	case len(c.Comments) == 0:
		return nil, fmt.Errorf("%s: state the case's point in a comment at the top", file)
	case h.Scenario == "" || len(h.Anchors) == 0 || h.Class == "" || h.Source == "":
		return nil, fmt.Errorf("%s: the header needs scenario, anchors, class and source; see docs/dev/contract.md", file)
	}
	return c, nil
}
