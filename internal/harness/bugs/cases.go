package bugs

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/harness/profile"
)

// CaseFile returns the path, in a checkout, of the case that proves the bug. It is empty if there is none.
func (b *Bug) CaseFile() string {
	area, name, _ := strings.Cut(b.Case, "/")
	switch {
	case b.Case == "" || scenario.IsFile(b.Case):
		return b.Case
	case area == profile.Unsafe:
		return "fixtures/findings/" + name + scenario.Ext
	case area == profile.Fixes:
		return "fixtures/" + b.Case + scenario.Ext
	}
	return "cases/" + b.Case + scenario.Ext
}

// FixCases returns the cases of the fixes profile. Each demands the behavior of a reference that does not have one bug.
func FixCases() ([]*scenario.Case, error) {
	var cases []*scenario.Case
	for _, b := range All() {
		if !strings.HasPrefix(b.Case, profile.Fixes+"/") {
			continue
		}
		path := b.Case + scenario.Ext
		text, err := fixtures.Fixes.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: the case of %s: %w", File, b.Line, b.Name, err)
		}
		c, err := scenario.Parse(path, text)
		if err != nil {
			return nil, err
		}
		cases = append(cases, c)
	}
	return cases, nil
}
