package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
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
		b.WriteString("\n" + style[verdict.Known].Render("UNCLEAR") + " " + bold.Render(c.Case+" ["+c.Mode+"]") + "\n" +
			labeled("means", "it went wrong, and passed when it was retried") + labeled("first", firstResult(why)) + labeled("replay", c.ReplayCmd+" --times 20"))
	}
	return b.String()
}

// flakyAnnotation returns the workflow command that makes GitHub Actions show an annotation for a flaky case.
func flakyAnnotation(c *evidence.CaseEntry, why string, repoFile func(string) string) string {
	title := "title=" + property(fmt.Sprintf("unclear: %s [%s]", c.Case, c.Mode))
	return annotation("warning", safetext.Escape(c.ReplayCmd+" --times 20\n"+why), append(fileOf(c, 0, repoFile), title)...)
}

// firstResult returns how a flaky case first went wrong: its text in [evidence.Summary].Unsteady, without the verdict
// that the text begins with.
func firstResult(why string) string {
	if v, rest, _ := strings.Cut(why, ": "); slices.Contains(verdict.All(), verdict.Verdict(v)) {
		why = rest
	}
	return safetext.EscapeAll(why)
}
