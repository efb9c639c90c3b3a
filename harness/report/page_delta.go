package report

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

const (
	// contextLines is the number of equal lines kept around a difference. maxRows limits the rows of a diff.
	contextLines = 3
	maxRows      = 80
	// maxSpan is how many characters of a piece of text the page shows.
	maxSpan = 400
)

// diffRow is a row of a difference as the page shows it.
type diffRow struct {
	Row
	Label   string // the field of a packet
	Meaning string // what the field is
	Equal   int    // the number of equal lines that this row replaces
}

// delta is the difference between the expected and the actual answer of a step.
type delta struct {
	WantName, GotName string
	Packet            string // its type, if both answers are packets
	Rows              []diffRow
	Same              string // the fields of a packet that do not differ
	More              int    // rows left out
	Recorded          []string
	Masks             []string
	Fault             string // how a server failed
}

// newDelta compares the answers that decide a step. who names the sides.
func newDelta(s *evidence.StepEntry, who map[string]string) delta {
	wantName, gotName, _, _ := s.Sides()
	want, got := answerOf(s, wantName), answerOf(s, gotName)
	d := delta{WantName: who[wantName], GotName: who[gotName]}
	for _, a := range []*evidence.AnswerEntry{s.Oracle, s.Target} {
		if a != nil {
			if a.Fault != "" {
				d.Fault = safetext.Escape(a.Fault)
			}
			if len(a.Masks) > len(d.Masks) {
				d.Masks = a.Masks
			}
		}
	}
	if wantName == "oracle" && !slices.Equal(want, s.Want) && len(s.Want) > 0 {
		for _, l := range s.Want {
			d.Recorded = append(d.Recorded, safetext.EscapeAll(l))
		}
	}
	switch {
	case slices.Equal(want, got) && d.Fault != "":
		return d
	case isPacket(want) && isPacket(got):
		d.Packet, _, _ = strings.Cut(got[0], " ")
		d.Rows, d.Same = packetRows(want, got)
	default:
		d.Rows = fold(Align(want, got))
	}
	if len(d.Rows) > maxRows {
		d.Rows, d.More = d.Rows[:maxRows], len(d.Rows)-maxRows
	}
	for i := range d.Rows {
		d.Rows[i].Want, d.Rows[i].Got = clip(d.Rows[i].Want, maxSpan), clip(d.Rows[i].Got, maxSpan)
	}
	return d
}

// answerOf returns the lines of the recording's, the reference's or the target's answer, without the text of any failure.
func answerOf(s *evidence.StepEntry, source string) []string {
	a := s.Target
	switch source {
	case "recorded":
		return s.Want
	case "oracle":
		a = s.Oracle
	}
	if a == nil {
		return []string{"(no answer)"}
	}
	return a.Lines
}

// fold collapses equal lines that are far from any difference into one row.
func fold(rows []Row) []diffRow {
	var out []diffRow
	for i, r := range rows {
		if r.Kind != Same || near(rows, i, contextLines) {
			out = append(out, diffRow{Row: r})
			continue
		}
		if n := len(out); n == 0 || out[n-1].Equal == 0 {
			out = append(out, diffRow{Kind: Same})
		}
		out[len(out)-1].Equal++
	}
	return out
}

// clip cuts the middle out of every piece that is longer than limit.
func clip(list []Span, limit int) []Span {
	out := slices.Clone(list)
	for i, s := range out {
		if len(s.Text) <= limit {
			continue
		}
		if r := []rune(s.Text); len(r) > limit {
			out[i].Text = string(r[:limit/2]) + " … " + string(r[len(r)-limit/2:])
		}
	}
	return out
}

// short is a one-line form of a step's first difference: the packet field, if any, and excerpts of the expected and actual text.
type short struct {
	Label     string
	Want, Got []Span
}

func (d *delta) short() short {
	for _, r := range d.Rows {
		if r.Kind != Same {
			s := short{r.Label, excerpt(r.Want), excerpt(r.Got)}
			if r.Kind == Missing {
				s.Got = []Span{{Text: "(not there)"}}
			}
			if r.Kind == Extra {
				s.Want = []Span{{Text: "(not there)"}}
			}
			return s
		}
	}
	return short{}
}

// excerpt keeps a few characters around what differs.
func excerpt(list []Span) []Span {
	const around, longest = 14, 60
	var out []Span
	for i, s := range list {
		r := []rune(s.Text)
		switch {
		case len(list) == 1 && !s.Mark && len(r) > longest: // the other side goes on after this line's end
			s.Text = "…" + string(r[len(r)-longest:])
		case s.Mark, len(list) == 1:
			if len(r) > longest {
				s.Text = string(r[:longest]) + "…"
			}
		case i == 0 && len(r) > 2*around:
			s.Text = "…" + string(r[len(r)-around:])
		case i == len(list)-1 && len(r) > 2*around:
			s.Text = string(r[:around]) + "…"
		case len(r) > 3*around:
			s.Text = string(r[:around]) + "…" + string(r[len(r)-around:])
		}
		if out = append(out, s); i == 4 && len(list) > 6 {
			return append(out, Span{Text: "…"})
		}
	}
	return out
}
