package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/scenario/profile"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// GitHub keeps ten annotations per step and limits their length. It silently drops the rest.
const (
	maxAnnotations = 10
	maxMessage     = 4096
	maxHeadline    = 200 // more than GitHub's pages show
)

// githubPrinter prints like the terminal, and adds one workflow command per cause before the summary. GitHub shows these on the run's page
// and, if there is a file, at its line.
type githubPrinter struct{ *terminal }

// End prints the annotations, then what [terminal.End] prints.
func (p *githubPrinter) End(s *evidence.Summary, dir string) error {
	p.mu.Lock()
	p.erase()
	for _, a := range annotations(s, p.opts.RepoFile) {
		fmt.Fprintln(p.raw, a) // terminal.End reports a broken output
	}
	p.mu.Unlock()
	return p.terminal.End(s, dir)
}

// annotations returns the workflow commands of a run, the most severe first. If GitHub would drop some, the last one says how many.
func annotations(s *evidence.Summary, repoFile func(string) string) []string {
	var out []string
	if text := unfinished(s); text != "" {
		out = append(out, annotation("error", text, "title=not every case was run"))
	}
	for _, f := range findings(s) {
		out = append(out, f.annotation(repoFile))
	}
	for i := range s.Cases {
		if c := &s.Cases[i]; s.Unsteady[c.Case] != "" {
			out = append(out, flakyAnnotation(c, s.Unsteady[c.Case], repoFile))
		}
	}
	for _, f := range accepted(s) {
		out = append(out, f.annotation(repoFile))
	}
	out = append(out, gapAnnotations(s)...)
	if len(out) <= maxAnnotations {
		return out
	}
	more := fmt.Sprintf("title=%d more", len(out)-maxAnnotations+1)
	return append(out[:maxAnnotations-1], annotation("warning", "The job summary and report.html list them all.", more))
}

// annotation formats a workflow command, the line of output from which GitHub Actions makes an annotation.
func annotation(level, text string, props ...string) string {
	return fmt.Sprintf("::%s %s::%s", level, strings.Join(props, ","), message(safetext.Ellipsis(text, maxMessage)))
}

// level is the level of a finding's annotation on GitHub, such as error or warning.
func (f *finding) level() string {
	switch f.class {
	case verdict.Known:
		return "notice"
	case verdict.OracleFault:
		return "warning"
	default:
		return "error"
	}
}

// annotation returns the workflow command of a finding. Its locations and the replay line come first, because the end may be cut off. It is
// attached to the changed line that is its best location, or else to its step.
func (f *finding) annotation(repoFile func(string) string) string {
	phase, step := f.step()
	line := 0
	if step != nil {
		line = step.Line
	}
	props := fileOf(f.first, line, repoFile)
	if f.suspect().File != "" {
		best := f.where()[0]
		props = []string{"file=" + property(best.File), fmt.Sprintf("line=%d", best.Line)}
	}
	props = append(props, "title="+property(safetext.Ellipsis(f.headline(), maxHeadline)))
	lines := []string{f.first.ReplayCmd, f.title, "first in " + f.at()}
	if look := f.lookInLine(); look != "" {
		lines = slices.Insert(lines, 0, look)
	}
	if a := f.alike(); a != "" {
		lines = append(lines, "the same in "+a)
	}
	if f.known != "" {
		lines = append(lines, "accepted: "+f.known)
	}
	if step != nil {
		if phase.Title != "" {
			lines = append(lines, phase.Title)
		}
		wantName, gotName, want, got := step.Sides()
		wantName = profile.WantLabel(f.first.Profile, wantName)
		lines = append(lines, step.Text,
			fmt.Sprintf("want (%s): %s", wantName, strings.Join(want, "\n")),
			fmt.Sprintf("got (%s): %s", gotName, strings.Join(got, "\n")))
	}
	return annotation(f.level(), safetext.Escape(strings.Join(lines, "\n")), props...)
}

// fileOf returns the properties that attach an annotation to a line in the user's repository, or nil if the case is not there.
func fileOf(c *evidence.CaseEntry, line int, repoFile func(string) string) []string {
	if repoFile == nil {
		return nil
	}
	file := repoFile(evidence.CaseFile(c.Case))
	switch {
	case file == "":
		return nil
	case line == 0:
		return []string{"file=" + property(file)}
	default:
		return []string{"file=" + property(file), fmt.Sprintf("line=%d", line)}
	}
}

// message escapes the text of a workflow command.
func message(s string) string {
	return strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace(safetext.Defuse(s))
}

// property escapes a property of a workflow command.
func property(s string) string {
	return strings.NewReplacer(":", "%3A", ",", "%2C").Replace(message(s))
}
