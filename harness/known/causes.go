// Package known reads lists of differences that are known and accepted: those that a user keeps for a server, and those that
// the tool brings for versions of Redis and Valkey. All have one format, and an entry is a cause, as package cause names it.
//
// It refuses to accept a crash or a hang of the server under test.
//
// This package is an implementation detail of slotdiff and is not meant for import.
package known

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// Difference is a cause (package cause) that is known, in the cases and of the servers for which it is.
type Difference struct {
	Line int // in the file, 1-based
	// Reviewed is false for an entry that the tool has written and nobody has read yet.
	Reviewed bool
	Cause    string // the key: "divergence GET: -MOVED, not bulk"
	Reason   string
	// Ends says that what follows in a case is a consequence: the case ends there.
	Ends bool
	// Skips leaves the cases of Case out, such as those in which the server crashes. There is no Cause then.
	Skips bool
	// Offered is for [Update]: the entry is written as a comment, and holds once a person takes the # away.
	Offered bool

	Case             string    // glob of the cases that it is about: "redirect/*"; empty is every one
	Product, Version string    // of the servers that it is about; empty is any, and a version is a prefix in whole numbers
	Mode             string    // of the run; empty is any
	Expires          time.Time // from this day on it accepts nothing; zero is never
	// Listing limits the entry to some cases, steps and values, and its Cause is then matched exactly. It is nil if there is no such limit.
	Listing *Listing
}

// Differences are the content of a list: a person's own, or one of fixtures/versions.
type Differences struct {
	File string
	// Product and Version are what fixtures/versions/<product>-<version>.txt is about. Empty: any server.
	Product, Version string
	Entries          []Difference
	Omits            []Omit
	Holds            []Hold
}

// Omit is what packets are compared without, see [bus.Omit], where the version says it in nearly every packet, and which
// views of a node's state fuzz bus does not compare.
type Omit struct {
	Line int
	bus.Omit
	Views  []string
	Reason string
}

// Hold is what fuzz bus does not send to the version, for its known effect would end nearly every episode: terms of fuzz/quirks.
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

// ParseDifferences is [Read] for a file whose name says what server it is about, <product>-<version>.txt.
func ParseDifferences(file string, text []byte) (*Differences, error) {
	name := strings.TrimSuffix(file[strings.LastIndexByte(file, '/')+1:], ".txt")
	product, version, ok := strings.Cut(name, "-")
	if !ok || product == "" || version == "" {
		return nil, fmt.Errorf("%s: a list of differences is named <product>-<version>.txt", file)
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
		err = errors.New("nothing is left out")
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
