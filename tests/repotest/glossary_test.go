package repotest

import (
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
)

func TestGlossaryExplainsEveryWordOfAResult(t *testing.T) {
	glossary := read(t, "docs/reference/glossary.md")
	for _, w := range outcome.Words() {
		if !strings.Contains(glossary, "\n| "+string(w)+" | ") {
			t.Errorf("the glossary has no row for %q", w)
		}
	}
}
