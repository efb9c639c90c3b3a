package report

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/base/safetext"
)

// flaky lists the cases that failed and then passed their retries, each with the command that replays it.
func flaky(s *evidence.Summary) string {
	var b strings.Builder
	for i := range s.Cases {
		c := &s.Cases[i]
		why := s.Unsteady[c.Case]
		if why == "" {
			continue
		}
		fmt.Fprintf(&b, "\n%s %s\n  %-7s %s\n  %-7s %s\n", style[verdict.Known].Render("FLAKY"), bold.Render(c.Case+" ["+c.Mode+"]"),
			"first", visible(why), "replay", c.ReplayCmd+" --times 20")
	}
	return b.String()
}

// flakyAnnotation is the workflow command of a flaky case.
func flakyAnnotation(c *evidence.CaseEntry, why string, repoFile func(string) string) string {
	title := "title=" + property(fmt.Sprintf("flaky: %s [%s]", c.Case, c.Mode))
	return annotation("warning", safetext.Escape(c.ReplayCmd+" --times 20\n"+why), append(fileOf(c, 0, repoFile), title)...)
}
