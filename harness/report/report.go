// Package report presents runs to people and to CI: lines and live progress on a terminal, JSON, GitHub annotations,
// and a self-contained HTML file.
//
// It only formats the results in package evidence. It starts no process, and reads no file except the summary of a finished run.
//
// Causes are joined into entries, which are the same in the terminal, the reports and the baseline. An entry stands for one thing to fix, such as "a
// value, not -MOVED: DUMP, XREAD". Runs and campaigns are written alike: package campaign hands over each finding as a case. People read the seven
// words of package outcome, such as same and changed.
//
// summary.md begins with what fails the run, the worst first. What is fixed, inherited, accepted or not compared is folded. If the text
// would not fit into a comment on GitHub, the last entries get only their headings; report.html has all of them in full.
package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Format names a way of printing a run.
type Format string

// The formats.
const (
	Text   Format = "text"
	JSON   Format = "json"
	GitHub Format = "github"
)

// Formats lists the formats as the help shows them.
func Formats() []string { return []string{string(Text), string(JSON), string(GitHub)} }

// ParseFormat finds a format by its name.
func ParseFormat(s string) (Format, error) {
	if !slices.Contains(Formats(), s) {
		return "", fmt.Errorf("format %q: want one of %s", s, strings.Join(Formats(), ", "))
	}
	return Format(s), nil
}

// Printer shows a run in progress. It is safe for concurrent use.
type Printer interface {
	// Begin announces the run. total is the number of cases times modes, or zero if that is unknown (fuzzing).
	Begin(total int, headline string)
	// Running says that a case has started.
	Running(name, mode string)
	// Done says that a case has ended.
	Done(e evidence.CaseEntry)
	// Count adds executions that are not cases (fuzzing).
	Count(n int)
	// Note prints a message above the progress line.
	Note(line string)
	// End prints the result of the run. dir is the run directory, or "" if there is none.
	End(s *evidence.Summary, dir string) error
}

// New makes the printer of a format.
func New(f Format, w io.Writer, opts Options) Printer {
	t := newTerminal(w, opts)
	var p Printer = t
	switch f {
	case JSON:
		p, t = &jsonPrinter{w: w}, newTerminal(io.Discard, opts)
	case GitHub:
		p = &githubPrinter{terminal: t}
	}
	if opts.HideShipped {
		return publicPrinter{p, t}
	}
	return p
}

// publicPrinter passes only public results on to a printer of any format, so that a CI log names no failure that a released build may have. progress
// is the terminal that counts the running cases.
type publicPrinter struct {
	Printer
	progress *terminal
}

func (p publicPrinter) hold(key string) { p.progress.hold(key) }
func (p publicPrinter) park(key string) { p.progress.park(key) }

func (p publicPrinter) expect(key string, cost int) { p.progress.expect(key, cost) }

func (p publicPrinter) Done(e evidence.CaseEntry) {
	key := e.Case + " [" + e.Mode + "]"
	e.Withhold()
	p.progress.finish(key, e)
}

func (p publicPrinter) End(s *evidence.Summary, dir string) error {
	return p.Printer.End(s.WithoutShipped(), dir)
}

// jsonPrinter writes the summary at the end and nothing else.
type jsonPrinter struct{ w io.Writer }

func (*jsonPrinter) Begin(int, string)       {}
func (*jsonPrinter) Running(string, string)  {}
func (*jsonPrinter) Done(evidence.CaseEntry) {}
func (*jsonPrinter) Count(int)               {}
func (*jsonPrinter) Note(string)             {}
func (p *jsonPrinter) End(s *evidence.Summary, _ string) error {
	enc := json.NewEncoder(safetext.JSONWriter{W: p.w})
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(s)
}
