// Package casetest parses and loads cases for tests, and fails the test on an error. It does not run them.
package casetest

import (
	"io/fs"
	"testing"

	"github.com/slotdiff/slotdiff/harness/scenario"
)

// These are complete headers for a case about redirects and for one about packets. More keys may follow; the caller adds the empty line.
const (
	RedirectHeader = `scenario: FR-P2C-007-E003
contract: B03
anchors:  A03
class:    normal
reason:   cluster.redirect_reply_contract_violation
source:   a test
`
	PacketHeader = `scenario: FR-P2C-007-E009
contract: B09
anchors:  A12
class:    adversarial
reason:   cluster.packet_parse_failclosed_violation
source:   a test
`
)

// Parse parses the text of a case.
func Parse(t testing.TB, path, text string) *scenario.Case {
	t.Helper()
	c, err := scenario.Parse(path, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Load returns all cases of a file system.
func Load(t testing.TB, fsys fs.FS) []*scenario.Case {
	t.Helper()
	all, err := scenario.Load(fsys)
	if err != nil {
		t.Fatal(err)
	}
	return all
}
