package campaign

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/fuzz/triage"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/plural"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// progress shows a campaign while it runs: in place on a terminal, else line by line, or as JSON lines.
type progress struct {
	mu        sync.Mutex
	w         io.Writer
	json      bool
	terminal  bool
	noSummary bool
	brief     bool
	engine    string
	every     time.Duration
	drawn     bool // the terminal shows a status that the next output replaces
	// shown counts the lines that were printed, by their first words.
	shown map[string]int
	// last is how many commands and packets the status at lastAt had.
	last   uint64
	lastAt time.Time
}

// Status is one line of progress.
type Status struct {
	Type     string             `json:"type"` // "progress"
	TookMS   int64              `json:"took_ms"`
	Episodes uint64             `json:"episodes"`
	Commands uint64             `json:"commands"`
	Packets  uint64             `json:"packets"`
	Rate     float64            `json:"rate"` // commands and packets a second, since the last line
	Tokens   int                `json:"tokens"`
	Findings map[cause.Kind]int `json:"findings"` // by kind
	Hits     int                `json:"hits"`
	Waiting  int                `json:"waiting"` // candidates that are not filed yet
}

func newProgress(o Options) *progress {
	p := &progress{w: o.Out, json: o.JSON, terminal: o.Terminal && !o.JSON, noSummary: o.NoSummary, every: o.Every, shown: map[string]int{}}
	if p.w == nil {
		p.w = io.Discard
	}
	p.brief = o.Brief && !o.JSON
	switch {
	case p.every != 0:
	case p.terminal:
		p.every = redrawPeriod
	case p.brief:
		p.every = briefPeriod
	default:
		p.every = logPeriod
	}
	return p
}

const (
	// These are the times between two statuses. Even a brief log needs some, because CI systems kill a job that is silent for minutes.
	redrawPeriod = time.Second / 2
	logPeriod    = 5 * time.Second
	briefPeriod  = 30 * time.Second
	// findingsShown is how many findings are announced, and maxShown how many bytes of each.
	findingsShown = 15
	maxShown      = 300
	// firstLine is when a status is shown whether or not anything was compared. A new Redis node has just begun to serve by then.
	firstLine = 3 * time.Second
	// startupPoll is how often the status is checked for the first result, which is shown at once.
	startupPoll = 250 * time.Millisecond
)

// start prints the status periodically until the returned function is called.
func (p *progress) start(r *runner) (end func()) {
	before := r.state.Totals.Commands + r.state.Totals.Packets
	p.last, p.lastAt, p.engine = before, r.start, r.eng.Name()
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		tick, poll := time.NewTicker(min(p.every, firstLine)), time.NewTicker(startupPoll)
		defer tick.Stop()
		defer poll.Stop()
		for {
			due := false
			select {
			case <-done:
				return
			case <-poll.C:
			case <-tick.C:
				due = true
				tick.Reset(p.every)
			}
			s := r.status()
			if s.Commands+s.Packets > before {
				poll.Stop()
			} else if !due {
				continue
			}
			p.status(s)
		}
	})
	return func() {
		close(done)
		wg.Wait()
	}
}

func (r *runner) status() Status {
	groups := r.tri.Findings()
	r.mu.Lock()
	defer r.mu.Unlock()
	t, _ := r.currentTotals()
	s := Status{
		Type: "progress", TookMS: (r.took + r.opts.Now().Sub(r.start)).Milliseconds(), Waiting: r.queued,
		Findings: map[cause.Kind]int{},
	}
	if eng, ok := r.eng.(Underway); ok {
		commands, packets := eng.Underway()
		t.Commands += commands
		t.Packets += packets
	}
	s.Episodes, s.Commands, s.Packets, s.Tokens = t.Episodes, t.Commands, t.Packets, len(t.Tokens)
	for _, g := range groups {
		if verdictOf(g, r.policy()) != verdict.Known {
			s.Findings[g.Kind]++
			s.Hits += g.Count
		}
	}
	return s
}

func (p *progress) status(s Status) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if p.brief && !p.terminal && now.Sub(p.lastAt) < p.every/2 { // a log needs no sign that the campaign has begun
		return
	}
	if secs := now.Sub(p.lastAt).Seconds(); secs > 0 {
		s.Rate = max(0, float64(s.Commands+s.Packets)-float64(p.last)) / secs
	}
	p.last, p.lastAt = s.Commands+s.Packets, now
	switch {
	case p.json:
		_ = p.object(s) // a write error is reported with the summary
	case p.terminal:
		fmt.Fprintf(p.w, "\r\x1b[K%s", p.text(s))
		p.drawn = true
	default:
		fmt.Fprintln(p.w, p.text(s))
	}
}

// text returns the line of progress. A brief one fits into 80 columns, so that a terminal can redraw it.
func (p *progress) text(s Status) string {
	if !p.brief {
		return s.String()
	}
	found := 0
	for _, n := range s.Findings {
		found += n
	}
	took := (time.Duration(s.TookMS) * time.Millisecond).Round(time.Second)
	line := fmt.Sprintf("fuzz %s: %s, %d inputs, %d found", p.engine, took, s.Commands+s.Packets, found)
	if s.Waiting > 0 {
		line += fmt.Sprintf(", %d to confirm", s.Waiting)
	}
	return line
}

// turn announces the turn of a fuzzer. A brief log shows each fuzzer's first turn, and later turns often enough never to fall silent.
func (p *progress) turn(engine string) {
	line := safetext.Line("== fuzz " + engine)
	p.shown[line]++
	due := p.shown[line] == 1 || time.Since(p.lastAt) >= p.every
	switch {
	case p.json:
	case p.brief && p.terminal:
		fmt.Fprint(p.w, "\r\x1b[K"+line+"\r")
		p.drawn = true
	case !p.brief || due:
		fmt.Fprintln(p.w, line)
		p.lastAt = time.Now()
	}
}

// String returns the status as one line.
func (s Status) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s, %d commands, %d packets, %.0f/s, %d tokens",
		(time.Duration(s.TookMS) * time.Millisecond).Round(time.Second),
		plural.Of(s.Episodes, "episode"), s.Commands, s.Packets, s.Rate, s.Tokens)
	sep := "; findings: "
	for _, k := range cause.Kinds() {
		if n := s.Findings[k]; n > 0 {
			fmt.Fprintf(&b, "%s%d %s", sep, n, k)
			sep = ", "
		}
	}
	if s.Hits > 0 {
		fmt.Fprintf(&b, " in %d hits", s.Hits)
	}
	if s.Waiting > 0 {
		fmt.Fprintf(&b, "; %d waiting", s.Waiting)
	}
	return b.String()
}

// clear erases the status from a terminal. p.mu is held.
func (p *progress) clear() {
	if p.drawn {
		fmt.Fprint(p.w, "\r\x1b[K")
		p.drawn = false
	}
}

func (p *progress) object(v any) error {
	enc := json.NewEncoder(safetext.JSONWriter{W: p.w})
	enc.SetEscapeHTML(false)
	return enc.Encode(v)
}

// found prints a new finding.
func (p *progress) found(g *triage.Finding) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.json {
		_ = p.object(struct { // a write error is reported with the summary
			Type string `json:"type"`
			*triage.Finding
		}{"finding", g})
		return
	}
	switch {
	case p.brief && p.terminal: // the status line counts the finding
	case g.Verdict() != verdict.Fail || g.Ruling.IsInherited():
	case isDocumented(g):
		p.line("found a documented bug:", g.Cause)
	default:
		p.line("found", g.Cause)
	}
}

// isDocumented reports whether a finding is a bug in the table. A crash must also be where the table says.
func isDocumented(g *triage.Finding) bool {
	row := bugs.Named(g.Inherited)
	return row != nil && (g.Kind != causekey.TargetCrash || row.NamesCrash(g.Signature.Key()))
}

// seen prints a failure that is not a finding yet.
func (p *progress) seen(what string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.json && !p.brief && !evidence.HidesShipped(false) { // the failure may turn out to be in a released build
		p.line("reducing", what)
	}
}

// line prints a line, unless findingsShown lines with the same prefix have been printed. p.mu is held.
func (p *progress) line(sort, text string) {
	if p.shown[sort]++; p.shown[sort] <= findingsShown {
		p.clear()
		fmt.Fprintln(p.w, safetext.Line(sort+" "+safetext.Cut(text, maxShown)))
	}
}

// above lets another printer write above the status.
func (p *progress) above(write func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	write()
}

// summary prints the end of the campaign.
func (p *progress) summary(s *Summary) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	if p.noSummary {
		return nil
	}
	if !p.json {
		return s.print(p.w, !p.brief)
	}
	return p.object(struct {
		Type string `json:"type"`
		*Summary
	}{"summary", s.printable()})
}
