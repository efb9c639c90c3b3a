package report

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"charm.land/lipgloss/v2"
	"github.com/charmbracelet/colorprofile"
	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/outcome"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// Options say what the terminal can do.
type Options struct {
	// Live shows progress in one line that is redrawn. Set it if the output is a
	// terminal.
	Live bool
	// Width of the terminal in columns; zero means 100.
	Width int
	// Height of the terminal in lines; zero if it is unknown.
	Height int
	// Verbose prints a line for every case, the names of the outcomes, and the details of a campaign.
	Verbose bool
	// Env is the environment that selects colors (NO_COLOR, TERM ...). Nil means os.Environ.
	Env []string
	// Deadline ends a run without a total (fuzzing); zero if there is none.
	Deadline time.Time
	// Now is the clock. Nil means time.Now.
	Now func() time.Time
	// RepoFile returns a file's path in the user's repository, for annotations, or "" if it is not there. If RepoFile is nil, no file is.
	RepoFile func(file string) string
	// HideShipped prints only the public result; see [evidence.Summary.WithoutShipped].
	HideShipped bool
}

// lineWidth is the width to which the rows of a table are cut.
func (o Options) lineWidth() int {
	if o.Live {
		return o.Width - 1
	}
	return logWidth
}

// Terminal returns options for a file: Live with its width if it is a terminal.
func Terminal(f *os.File) Options {
	width, height, err := term.GetSize(f.Fd())
	return Options{Live: err == nil && term.IsTerminal(f.Fd()), Width: width, Height: height}
}

// plainPeriod is how often progress is written to a log. CI systems kill a job that is silent for a few minutes.
const plainPeriod = 30 * time.Second

// maxNamed is how many cases that did not pass get a line on a terminal while the run goes on. The end of the run lists the causes of all.
const maxNamed = 3

// maxCause is how many columns of a cause the line of a case shows.
const maxCause = 100

var (
	bold  = lipgloss.NewStyle().Bold(true)
	faint = lipgloss.NewStyle().Faint(true)
	mark  = lipgloss.NewStyle().Reverse(true)
	style = map[verdict.Verdict]lipgloss.Style{
		verdict.Pass:        lipgloss.NewStyle().Foreground(lipgloss.Green),
		verdict.Fail:        lipgloss.NewStyle().Foreground(lipgloss.Red).Bold(true),
		verdict.Known:       lipgloss.NewStyle().Foreground(lipgloss.Yellow),
		verdict.Skip:        lipgloss.NewStyle().Foreground(lipgloss.Cyan),
		verdict.Unknown:     lipgloss.NewStyle().Foreground(lipgloss.Magenta).Bold(true),
		verdict.OracleFault: lipgloss.NewStyle().Foreground(lipgloss.Magenta).Bold(true),
	}
)

// terminal prints a line for each case that needs attention, and progress: now and then or, in live mode, in a line that is redrawn.
type terminal struct {
	opts Options
	w    io.Writer // strips what the output cannot show, and defuses CI commands
	raw  io.Writer // for CI commands of our own

	mu       sync.Mutex
	begun    time.Time
	total    int
	done     int
	work     work
	others   outcome.ByWord // the finished cases that are not the same
	running  []string
	doing    []func() string
	pending  map[string]int  // cases that did not pass and wait for their cause to be confirmed
	waiting  int             // the sum of pending
	seen     map[string]bool // causes that have been printed
	named    int             // cases that have got a line on a terminal
	early    []finding       // failures that have been printed whole
	drawn    bool            // a progress line is on the screen
	stop     chan struct{}
	finished sync.WaitGroup
}

func newTerminal(w io.Writer, opts Options) *terminal {
	if opts.Env == nil {
		opts.Env = os.Environ()
	}
	if opts.Width <= 0 {
		opts.Width = 100
	}
	if opts.Now == nil {
		opts.Now = time.Now
	}
	colors := colorprofile.NewWriter(w, opts.Env)
	colors.Forward = defuser{w}
	return &terminal{opts: opts, raw: w, others: outcome.ByWord{}, seen: map[string]bool{}, pending: map[string]int{}, w: colors}
}

func (t *terminal) Begin(total int, headline string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.begun, t.total = t.opts.Now(), total
	// rendered together, short lines would be padded
	for line := range strings.SplitSeq(safetext.Lines(safetext.Cut(headline, 8<<10)), "\n") {
		t.println(bold.Render(line))
	}
	if t.stop != nil {
		return
	}
	period, show := 200*time.Millisecond, t.draw
	if !t.opts.Live {
		period, show = plainPeriod, func() { t.println(ansi.Truncate(t.progress(), t.opts.Width, "…")) }
	}
	t.stop = make(chan struct{})
	t.finished.Go(func() {
		tick := time.Tick(period)
		for {
			select {
			case <-t.stop:
				return
			case <-tick:
				t.mu.Lock()
				show()
				t.mu.Unlock()
			}
		}
	})
}

func (t *terminal) Running(name, mode string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running = append(t.running, name+" ["+mode+"]")
	t.draw()
}

func (t *terminal) Done(e evidence.CaseEntry) { t.finish(e.Case+" ["+e.Mode+"]", e) }

// finish shows the result of the case that was running under a key.
func (t *terminal) finish(key string, e evidence.CaseEntry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped(key)
	if t.pending[key] > 0 {
		t.pending[key]--
		t.waiting--
	} else {
		t.advance(key)
	}
	if w := wordOf(&e); w != outcome.WordSame {
		t.others[w]++
	}
	reported := t.reported(&e)
	switch {
	case !t.opts.Verbose && !t.worthALine(&e, reported):
	case !t.opts.Live || t.opts.Verbose:
		t.println(caseLine(&e, reported, t.opts.Verbose))
	case t.named < maxNamed:
		t.named++
		if at := slices.IndexFunc(e.Differences, func(d verdict.Cause) bool { return d.Known == "" }); at >= 0 {
			e.Cause = cmp.Or(e.Differences[at].Title, e.Cause)
		}
		t.println(ansi.Truncate(caseLine(&e, reported, false), t.opts.lineWidth(), "…"))
	}
	t.draw()
}

// worthALine reports whether a case gets a line without Verbose. A log names every failure, and each reason to skip cases once.
func (t *terminal) worthALine(e *evidence.CaseEntry, reported bool) bool {
	switch {
	case e.NotRun:
		return e.Bad() && !reported && len(e.Phases) > 0 // End lists the missing features
	case e.Verdict == verdict.Skip:
		first := !t.seen[e.Cause]
		t.seen[e.Cause] = true
		return first && !t.opts.Live
	}
	return e.Bad() && !(reported && t.opts.Live)
}

// Pending tells a printer that a case has ended without passing, and is waiting for reruns. [Printer.Done] follows once those have confirmed or
// dismissed its cause.
func Pending(p Printer, name, mode string) {
	if t, ok := p.(interface{ hold(key string) }); ok {
		t.hold(name + " [" + mode + "]")
	}
}

func (t *terminal) hold(key string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopped(key)
	t.pending[key]++
	t.waiting++
	t.advance(key)
	t.draw()
}

// stopped removes a case from those that are running.
func (t *terminal) stopped(key string) {
	if i := slices.Index(t.running, key); i >= 0 {
		t.running = slices.Delete(t.running, i, i+1)
	}
}

// reported reports whether earlier lines have already shown every cause of a case. It also marks those causes as shown.
func (t *terminal) reported(e *evidence.CaseEntry) bool {
	all := len(e.Causes) > 0
	for _, c := range e.Causes {
		all = all && t.seen[c]
		t.seen[c] = true
	}
	return all
}

func (t *terminal) Count(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done += n
}

// advance counts the case that was running under a key as done.
func (t *terminal) advance(key string) {
	t.done++
	t.work.finish(t.opts.Now().Sub(t.begun), key)
}

func (t *terminal) Note(line string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.println(safetext.Lines(line))
	t.draw()
}

// End prints the causes, the most severe first. The counts and the result follow.
func (t *terminal) End(s *evidence.Summary, dir string) error {
	if t.stop != nil {
		close(t.stop)
		t.finished.Wait()
		t.stop = nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.erase()
	var b strings.Builder
	s = withoutFixesInControl(s)
	list := findings(s)
	verbose := t.opts.Verbose
	brief := s.ExitCode == outcome.ExitOK && !verbose
	if !brief {
		b.WriteString(flaky(s))
	}
	writeFindings(&b, s, list, t.opts)
	b.WriteString("\n")
	for _, line := range additionLines(s, safetext.EscapeAll) {
		b.WriteString(line + "\n")
	}
	if len(list) > 0 {
		b.WriteString(remarks(s))
	}
	if verbose {
		b.WriteString(campaignDetails(s))
	}
	if counts := scoreText(s, t.opts) + asidesText(s, brief, verbose) + progressText(s, t.opts) + compatibilityText(s); counts != "" {
		b.WriteString(counts + "\n")
	}
	b.WriteString(resultText(s, list, dir, t.opts))
	_, err := io.WriteString(t.w, styledOnly(b.String()))
	return err
}

// caseLine returns the line for one case, such as "changed  redirect/moved [strict]  0.1s  CAUSE". If reported is set, it omits the cause. With
// verbose, the line begins with the verdict, such as fail, in place of the word.
func caseLine(e *evidence.CaseEntry, reported, verbose bool) string {
	label := string(e.Verdict)
	if !verbose {
		label = string(wordOf(e))
	} else if e.NotRun {
		label = "not run"
	}
	line := fmt.Sprintf("%s %s [%s]  %s", style[e.Verdict].Render(fmt.Sprintf("%-12s", label)), e.Case, e.Mode,
		faint.Render(took(e.DurationMS)))
	if e.Verdict != verdict.Pass && e.Cause != "" && !reported {
		line += "  " + ansi.Truncate(safetext.EscapeAll(firstLine(e.Cause)), maxCause, "…")
	}
	return line
}

// println prints a line above the progress.
func (t *terminal) println(line string) {
	t.erase()
	_, _ = io.WriteString(t.w, styledOnly(line)+"\n") // End reports a broken output
}

// erase removes the progress line.
func (t *terminal) erase() {
	if t.drawn {
		_, _ = io.WriteString(t.w, "\r"+ansi.EraseEntireLine) // End reports a broken output
		t.drawn = false
	}
}

// draw redraws the progress line.
func (t *terminal) draw() {
	if !t.opts.Live || t.begun.IsZero() {
		return
	}
	t.erase()
	_, _ = io.WriteString(t.w, ansi.Truncate(styledOnly(t.progress()), t.opts.Width-1, "…"))
	t.drawn = true
}

// perSecond formats a rate with at least three significant digits, and a high one without an exponent.
func perSecond(rate float64) string {
	if rate >= 100 {
		return fmt.Sprintf("%.0f/s", rate)
	}
	return fmt.Sprintf("%.3g/s", rate)
}

// progress returns the progress line, such as "37/120 done, 2 running, 12/s, 7s left, 1 changed, 2 to confirm", followed by the running cases.
func (t *terminal) progress() string {
	elapsed := t.opts.Now().Sub(t.begun)
	parts := []string{fmt.Sprintf("%d done", t.done)}
	if t.total > 0 {
		parts[0] = fmt.Sprintf("%d/%d done", t.done, t.total)
	}
	running := fmt.Sprintf("%d running", len(t.running))
	if t.done == t.total && len(t.running) > 0 && t.total > 0 { // only reruns are left
		running += " again"
	}
	parts = append(parts, running)
	other := t.otherWork()
	parts = append(parts, other...)
	if t.total > 0 {
		parts = append(parts, duration(elapsed.Round(time.Second)))
	}
	if rate := float64(t.done) / elapsed.Seconds(); elapsed > 0 && t.done > 0 && other == nil { // the rate of the cases says nothing about the other work
		parts = append(parts, perSecond(rate))
		if left, ok := t.work.left(elapsed, t.total); ok {
			parts = append(parts, duration(left.Round(time.Second))+" left")
		}
	}
	if left := t.opts.Deadline.Sub(t.opts.Now()); !t.opts.Deadline.IsZero() && left > 0 {
		parts = append(parts, duration(left.Round(time.Second))+" left")
	}
	if counts := t.others.String(); t.others[outcome.WordChanged] > 0 {
		parts = append(parts, style[verdict.Fail].Render(counts))
	} else if counts != "" {
		parts = append(parts, counts)
	}
	if t.waiting > 0 {
		parts = append(parts, fmt.Sprintf("%d to confirm", t.waiting))
	}
	line := strings.Join(parts, ", ")
	if t.opts.HideShipped { // a case that crashes a server stays in the list, which would give it away
		return line
	}
	return line + "  " + faint.Render(strings.Join(t.running, " "))
}

func duration(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.3gs", d.Seconds())
	}
	return d.Round(time.Second).String()
}

func firstLine(s string) string {
	l, _, _ := strings.Cut(s, "\n")
	return l
}
