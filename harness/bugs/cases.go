package bugs

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fixtures"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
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

// Met returns the bugs of [InCase] that a case meets with the set-up that its header names.
func Met(c *scenario.Case) []*Bug {
	return slices.DeleteFunc(InCase(c.Name()), func(b *Bug) bool { return b.OldConf && c.Header.NativeConf })
}

// FixCases returns the cases of the fixes profile. Each demands the behavior of a reference that does not have one bug.
func FixCases() ([]*scenario.Case, error) {
	return casesIn(fixtures.Fixes, "fixes", profile.Fixes)
}

// CommandCases returns the cases of the unsafe profile other than the packets that break Redis 8.6.3.
func CommandCases() ([]*scenario.Case, error) {
	return casesIn(fixtures.CommandFindings, "command-findings", profile.Unsafe)
}

// casesIn returns the cases that the table names in a directory of fixtures. Their names begin with area.
func casesIn(files fs.FS, dir, area string) (cases []*scenario.Case, err error) {
	for _, b := range All() {
		name, ok := strings.CutPrefix(b.CaseFile(), "fixtures/"+dir+"/")
		if !ok {
			continue
		}
		text, err := fs.ReadFile(files, dir+"/"+name)
		if err != nil {
			return nil, fmt.Errorf("%s:%d: the case of %s: %w", File, b.Line, b.Name, err)
		}
		c, err := scenario.Parse(area+"/"+name, text)
		if err != nil {
			return nil, err
		}
		cases = append(cases, c)
	}
	return cases, nil
}
