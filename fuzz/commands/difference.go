package commands

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
)

// difference is where the sides part.
type difference struct {
	window  int // index in player.played, and the command in it; -1: not by a command of the stream
	command int
	sent    int // how many windows had been played when it was seen
	id      uint16
	fault   fault
	side    int // whose fault it is, where it is not a plain difference
	// argv is the command whose replies differ. It is nil if that is not known.
	argv    [][]byte
	what    string
	answers [2]string // as text, folded
	after   []op      // questions behind the stream that show it
	// harmless: both sides hold the same data and connections in spite of it.
	harmless bool
}

// fault is the kind of a difference.
type fault uint8

const (
	faultDiffers fault = iota
	faultCrash
	faultHang
	faultInvariant
	faultReport // a server has logged a crash report and keeps running
)

// cause tells differences of one fault from others, as package cause does.
func (d *difference) cause() string {
	switch d.fault {
	case faultInvariant, faultReport:
		return fmt.Sprintf("%d %d %s", d.fault, d.side, cause.Fold(d.what))
	case faultHang: // the first command without a reply need not be the one that hangs
		return fmt.Sprintf("%d %d", d.fault, d.side)
	}
	class := cause.Difference(strings.Split(d.answers[oracleSide], "\n"), strings.Split(d.answers[targetSide], "\n"))
	return fmt.Sprintf("%d %d %s: %s", d.fault, d.side, d.what, class)
}

// slow reports whether each hit of the difference costs a timeout or a restart.
func (d *difference) slow() bool {
	return d.fault != faultDiffers || d.answers[targetSide] == "nothing"
}

// note is one line for people.
func (d *difference) note() string {
	switch d.fault {
	case faultCrash:
		return d.what + ": crash"
	case faultHang:
		return d.what + ": hang"
	case faultInvariant, faultReport:
		return d.what
	}
	o, t := firstDifferentLine(d.answers[oracleSide], d.answers[targetSide])
	return fmt.Sprintf("%s: %s, not %s", d.what, oneLine(t), oneLine(o))
}

// firstDifferentLine is the first line of either text that the other does not have in its place.
func firstDifferentLine(a, b string) (fromA, fromB string) {
	as, bs := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(as), len(bs)) {
		if as[i] != bs[i] {
			return as[i], bs[i]
		}
	}
	return a, b
}

func oneLine(s string) string {
	s = strings.ReplaceAll(strings.TrimSuffix(s, "\n"), "\n", " ")
	if len(s) > 160 {
		s = s[:160] + "..."
	}
	return s
}
