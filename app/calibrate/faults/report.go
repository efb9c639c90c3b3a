package faults

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// Outcome says whether and how the cases caught a fault.
type Outcome struct {
	Fault     string `json:"fault"`
	Doc       string `json:"doc"`
	Row       string `json:"row"`
	Layer     string `json:"layer"`
	State     State  `json:"state"`
	Origin    Origin `json:"origin,omitempty"`
	Reference string `json:"reference,omitempty"`
	Want      string `json:"want_reason"`
	Case      string `json:"case,omitempty"`   // the first that caught it; empty if it was missed
	Reason    string `json:"reason,omitempty"` // reason code of the first cause
	Title     string `json:"title,omitempty"`  // the title of that cause
	Played    int    `json:"played"`           // the number of cases that ran
	// Failed are all cases that failed. It is only set with --all.
	Failed []Failure `json:"failed,omitempty"`
}

// Failure is a case that failed, and the first difference that it showed.
type Failure struct {
	Case     string `json:"case"`
	Scenario string `json:"scenario"`
	Cause    string `json:"cause"`
	Kind     string `json:"kind"`
	Line     int    `json:"line"`
	Title    string `json:"title"`
}

// NewOutcome returns the outcome of a fault that has not been caught yet.
func NewOutcome(f *Fault) Outcome {
	return Outcome{
		Fault: f.Name, Doc: f.Doc, Row: f.Row(), Layer: f.Layer(), State: f.State, Origin: f.Origin, Reference: f.Reference, Want: f.Reason(),
	}
}

// Detected reports whether a case caught the fault.
func (o *Outcome) Detected() bool { return o.Case != "" }

// Named reports whether the first cause has the reason code of the fault's row.
func (o *Outcome) Named() bool { return o.Detected() && o.Reason == o.Want }

// Count has the totals of one row.
type Count struct {
	Row      string `json:"row"`
	Faults   int    `json:"faults"`
	Detected int    `json:"detected"`
	Named    int    `json:"named"`
}

func (c *Count) add(o *Outcome) {
	c.Faults++
	if o.Detected() {
		c.Detected++
	}
	if o.Named() {
		c.Named++
	}
}

// Missed is how many faults no case caught.
func (c *Count) Missed() int { return c.Faults - c.Detected }

// Summary is the outcome of a calibration.
type Summary struct {
	Total Count   `json:"total"`
	Rows  []Count `json:"rows"`
	// Origins counts the faults of each origin. Row holds the origin.
	Origins  []Count   `json:"origins,omitempty"`
	Outcomes []Outcome `json:"outcomes"`
}

// Summarize counts outcomes, in all, by row and by origin.
func Summarize(list []Outcome) *Summary {
	s := &Summary{Total: Count{Row: "all"}, Outcomes: list}
	for i := range list {
		o := &list[i]
		s.Total.add(o)
		s.Rows = countUnder(s.Rows, o.Row, o)
		if o.Origin != "" {
			s.Origins = countUnder(s.Origins, string(o.Origin), o)
		}
	}
	return s
}

// countUnder adds an outcome to the count with this label, and keeps the counts sorted.
func countUnder(counts []Count, label string, o *Outcome) []Count {
	at, found := slices.BinarySearchFunc(counts, label, func(c Count, label string) int { return cmp.Compare(c.Row, label) })
	if !found {
		counts = slices.Insert(counts, at, Count{Row: label})
	}
	counts[at].add(o)
	return counts
}

// WriteText prints the rates, by row, by origin and in all.
func (s *Summary) WriteText(w io.Writer) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(tw, "row\tfaults\tdetected\tmissed\tfalse negatives\tright reason\t")
	for _, c := range slices.Concat(s.Rows, s.Origins, []Count{s.Total}) {
		fmt.Fprintf(tw, "%s\t%d\t%d\t%d\t%s\t%s\t\n",
			c.Row, c.Faults, c.Detected, c.Missed(), percent(c.Missed(), c.Faults), percent(c.Named, c.Detected))
	}
	return tw.Flush()
}

func percent(part, total int) string {
	if total == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1f %%", 100*float64(part)/float64(total))
}
