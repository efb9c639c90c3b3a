package baseline

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Difference is an entry of a list: a cause, and the cases and servers for which it is accepted.
type Difference struct {
	Line int // in the file, 1-based
	// Reviewed is false for an entry that slotdiff wrote and that is still marked new.
	Reviewed bool
	Cause    string // the key, "divergence GET: -MOVED, not bulk", or a group of keys, "missing commands: COPY, LCS"
	Reason   string
	// Also has a line for each further difference that a new entry accepts. They are written as comments, and not read back.
	Also string
	// Ends stops the case, because its later differences would only follow from this one.
	Ends bool
	// Skips skips the cases that match Case, or those of the known bugs that it names as "bugs=...". Cause is then empty.
	Skips bool
	// Offered makes [Update] write the entry as a comment, for the user to enable.
	Offered bool

	Case             string    // a glob such as "redirect/*"; empty matches every case
	Product, Version string    // empty matches any; a version matches as a prefix of components
	With             string    // words, separated by commas, of which the input must contain one; empty is any
	Mode             string    // of the run; empty is any
	Expires          time.Time // from this day on it accepts nothing; zero is never
	// Once is set for an intended change: it is the commit that the change was made against. Spent is set once the reference has the entry,
	// which then accepts nothing.
	Once  string
	Spent bool
	// Listing limits the entry to some cases, steps and values, and its Cause is then matched exactly. It is nil if there is no such limit.
	Listing *Listing
}

// Differences is one list: a user's file, or one in fixtures/versions.
type Differences struct {
	File string
	// Product and Version come from the name fixtures/versions/<product>-<version>.txt. They are empty in a list for any server.
	Product, Version string
	// Format is the number on the file's format line. It is zero without one.
	Format  int
	Entries []Difference
	Omits   []Omit
	Holds   []Hold

	blocks map[string]*Listing // by id, also those that no entry refers to
}

// Omit names the parts of packets that are not compared (see [bus.Omit]), because the server differs in nearly every packet, and the views
// of a node's state that fuzz bus does not compare.
type Omit struct {
	Line int
	bus.Omit
	Views  []string
	Reason string
}

// Hold selects, in the terms of fuzz/hazard/quirks, packets that are not sent, because their known effect would end nearly every episode.
type Hold struct {
	Line         int
	When, Reason string
}

// The words that an entry begins with.
const (
	statusReviewed = "ok"
	statusNew      = "new"
	statusEnd      = "end"
	statusSkip     = "skip"
	statusOmit     = "omit"
	statusHold     = "hold"
)

var statuses = []string{statusReviewed, statusNew, statusEnd, statusSkip, statusOmit, statusHold}

// ParseDifferences is [Read] for a file that is named after its server: <product>-<version>.txt.
func ParseDifferences(file string, text []byte) (*Differences, error) {
	name := strings.TrimSuffix(file[strings.LastIndexByte(file, '/')+1:], ".txt")
	product, version, ok := strings.Cut(name, "-")
	if !ok || product == "" || version == "" {
		return nil, fmt.Errorf("%s: a built-in list must be named <product>-<version>.txt", file)
	}
	d, err := Read(file, text)
	if d != nil {
		d.Product, d.Version = product, version
	}
	return d, err
}

// viewKey begins the word of an omit line that names views.
const viewKey = "view="

// parseOmit reads what is left out: words of a [bus.Omit] and view=NAME,...
func parseOmit(text string) (o Omit, err error) {
	var words []string
	for word := range strings.FieldsSeq(text) {
		if names, ok := strings.CutPrefix(word, viewKey); ok {
			o.Views = append(o.Views, strings.Split(names, ",")...)
		} else {
			words = append(words, word)
		}
	}
	if o.Omit, err = bus.ParseOmit(strings.Join(words, " ")); err == nil && o.IsZero() && o.Views == nil {
		err = errors.New("an omit line must name what to leave out, such as flags=0x1800")
	}
	return o, err
}

// String is what parseOmit reads.
func (o Omit) String() string {
	if o.Views == nil {
		return o.Omit.String()
	}
	return strings.TrimSpace(o.Omit.String() + " " + viewKey + strings.Join(o.Views, ","))
}
