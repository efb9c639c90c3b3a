package commands

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/cmdgen"
	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/verdict/failure"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// difference is a pair of replies that differ, or a failure of one side.
type difference struct {
	// window is an index into session.sent, and command an index into that window. window is -1 if no command of the stream showed it.
	window  int
	command int
	sent    int // the number of windows that had been sent when it was seen
	id      uint16
	// failed is zero if the replies differ. Otherwise side is the side that has failed.
	failed record.Violation
	side   int
	// argv is the command whose replies differ. It is nil if that is not known.
	argv    [][]byte
	what    string
	answers [2]string   // the canonical text of each side's reply
	after   []cmdgen.Op // the state queries that show it after the stream
	// inSnapshot is set if a snapshot after the stream shows it.
	inSnapshot bool
	// behindBlock is set if its window has a command that may block for a moment.
	behindBlock bool
	// harmless is set if both sides still have the same data and connections.
	harmless bool
	// ofOracle is how the oracle has failed on the same commands as the target, if it has.
	ofOracle failure.Signature
	// log and late describe a failure, as in a [triage.Candidate].
	log  string
	late bool
}

// differs reports whether neither side has failed.
func (d *difference) differs() bool { return d.failed.Check == "" }

// onBoth reports whether both sides have failed in the same way. A hang does not count, because a busy machine can cause it.
func (d *difference) onBoth() bool { return d.ofOracle != "" && d.ofOracle == d.failed.Identity }

// cause returns a key that is equal for all hits of one bug, like the keys of package cause.
func (d *difference) cause() string {
	if d.onBoth() {
		return "both " + d.what
	}
	switch d.failed.Check {
	case "":
		if d.inSnapshot {
			return d.what
		}
	case record.Invariant, record.Logged:
		return fmt.Sprintf("%s %d %s", d.failed.Check, d.side, safetext.Fold(d.what))
	case record.Crash: // without a crash site, d.what quotes the log, whose times and process ids differ in every crash
		if cause.Crash(d.log) == "" {
			return fmt.Sprintf("%s %d %s", d.failed.Check, d.side, safetext.Fold(d.what))
		}
	case record.Hang: // the first command without a reply need not be the one that hangs
		return fmt.Sprintf("%s %d", d.failed.Check, d.side)
	}
	// A wrong slot or address in redirects is one bug, whichever command shows it.
	o, t := strings.Fields(d.answers[oracleSide]), strings.Fields(d.answers[targetSide])
	if isRedirect(o) && isRedirect(t) && o[0] == t[0] {
		return fmt.Sprintf("%s: same slot %v, same address %v", o[0], o[1] == t[1], o[2] == t[2])
	}
	class := cause.Difference(strings.Split(d.answers[oracleSide], "\n"), strings.Split(d.answers[targetSide], "\n"))
	return fmt.Sprintf("%s %d %s: %s", d.failed.Check, d.side, d.what, class)
}

// isRedirect reports whether the words of a reply are MOVED or ASK, a slot and an address.
func isRedirect(words []string) bool {
	return len(words) == 3 && (words[0] == "-MOVED" || words[0] == "-ASK")
}

// slow reports whether each hit of the difference costs a timeout or a restart.
func (d *difference) slow() bool {
	return !d.differs() || d.answers[targetSide] == "nothing"
}

// note describes the difference in one line.
func (d *difference) note() string {
	switch d.failed.Check {
	case record.Crash, record.Hang:
		return d.what + ": " + string(d.failed.Check)
	case record.Invariant, record.Logged:
		return d.what
	}
	o, t := firstDifferentLine(d.answers[oracleSide], d.answers[targetSide])
	return fmt.Sprintf("%s: %s, not %s", d.what, oneLine(t), oneLine(o))
}

// firstDifferentLine returns the first pair of lines in which two texts differ.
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
