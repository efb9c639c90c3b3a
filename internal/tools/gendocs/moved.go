package main

import (
	"bytes"
	"fmt"
	"path"
	"strings"
)

// moved maps each page that a release prints, and that has moved since, to its present place. Both paths are relative to docs.
var moved = map[string]string{
	"cluster.md":                  "reference/cluster.md",
	"findings.md":                 "generated/findings.md",
	"fuzzing.md":                  "reference/fuzzing.md",
	"node.md":                     "reference/node.md",
	"porting.md":                  "reference/porting.md",
	"simulation.md":               "dev/testing.md#the-simulator",
	"terms.md":                    "generated/terms.md",
	"unsafe-packets.md":           "generated/unsafe-packets.md",
	"dev/simulation.md":           "dev/testing.md#the-simulator",
	"reference/findings.md":       "generated/findings.md",
	"reference/terms.md":          "generated/terms.md",
	"reference/unsafe-packets.md": "generated/unsafe-packets.md",
}

// pointer returns the writer of a page that only names its new place.
func pointer(from, to string) func(*bytes.Buffer) error {
	return func(b *bytes.Buffer) error {
		file, _, _ := strings.Cut(to, "#")
		up := strings.Repeat("../", strings.Count(from, "/"))
		fmt.Fprintf(b, "This page has moved to [%s](%s).\n", path.Join("docs", file), up+to)
		return nil
	}
}
