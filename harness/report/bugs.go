package report

import (
	"fmt"
	"html"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/evidence/bugpage"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// BugMarkdown renders the report of one bug as a Markdown document of its own.
func BugMarkdown(p *bugpage.Page) []byte {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n", prose(p.Title))
	writeBug(&b, "", p)
	return []byte(b.String())
}

func writeBug(b *strings.Builder, indent string, p *bugpage.Page) {
	for _, part := range p.Parts() {
		fmt.Fprintf(b, "\n%s%s\n", indent, strings.TrimSpace("**"+part.Label+":** "+prose(part.Text)))
		if part.Block != "" {
			block(b, indent, "", []string{part.Block})
		}
	}
}

// failingBugs returns the bug reports of the findings that fail a run or a campaign.
func failingBugs(s *evidence.Summary) (pages []*bugpage.Page) {
	for i := range s.Cases {
		if c := &s.Cases[i]; hasPage(c) {
			pages = append(pages, bugOf(c))
		}
	}
	return pages
}

func hasPage(c *evidence.CaseEntry) bool { return c.Bug != nil && c.Verdict == verdict.Fail }

func bugOf(c *evidence.CaseEntry) *bugpage.Page {
	p := *c.Bug
	p.Replay = c.ReplayCmd
	return &p
}

// pages returns the bug report of each case of a finding. It returns nil if any of those cases has none.
func (f *finding) pages() (pages []*bugpage.Page) {
	cases := []*evidence.CaseEntry{f.first}
	if f.hits != nil {
		cases = f.hits.Cases()
	}
	for _, c := range cases {
		if !hasPage(c) {
			return nil
		}
		pages = append(pages, bugOf(c))
	}
	return pages
}

// isOfCollection reports whether a finding is a bug in the campaign's collection of bugs, as with --bugs. Only such a bug has a status, such as open.
func (f *finding) isOfCollection() bool {
	pages := f.pages()
	return pages != nil && pages[0].Status != ""
}

// bugs writes the reports of some bugs, each in a block that can be folded. open says whether the blocks start unfolded.
func (m *markdown) bugs(indent string, pages []*bugpage.Page, open bool) {
	tag := "<details>"
	if open {
		tag = "<details open>"
	}
	for i, p := range pages {
		if m.Len() > maxFullSize {
			fmt.Fprintf(m, "\n%s%d more are in report.html.\n", indent, len(pages)-i)
			return
		}
		title := strings.TrimPrefix(p.Status+": "+p.Title, ": ")
		fmt.Fprintf(m, "\n%s%s<summary>%s</summary>\n", indent, tag, html.EscapeString(safetext.EscapeAll(title)))
		writeBug(&m.Builder, indent, p)
		fmt.Fprintf(m, "\n%s</details>\n", indent)
	}
}

// bugView is the report of one bug as report.html shows it.
type bugView struct {
	*bugpage.Page
	Open bool
}

// BugPages returns the reports of the bugs that fail the run, and then the reports of the other bugs in the campaign's collection.
func (p *pageData) BugPages() (views []bugView) {
	for i, page := range failingBugs(p.Summary) {
		views = append(views, bugView{page, i == 0})
	}
	for _, page := range p.Bugs.Others {
		views = append(views, bugView{Page: page})
	}
	return views
}

// bugsHeadline returns the headline that counts the bugs of a campaign with --bugs, and otherwise "". If no bug fails the campaign but something else
// does, it adds the word for the exit code.
func bugsHeadline(s *evidence.Summary) string {
	if s.Bugs.Headline == "" || s.ExitCode == outcome.ExitOK || failingBugs(s) != nil {
		return s.Bugs.Headline
	}
	return s.Bugs.Headline + "; " + endings[s.ExitCode]
}
