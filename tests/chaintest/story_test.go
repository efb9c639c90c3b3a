//go:build slow

package chaintest

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/kballard/go-shellquote"
)

// The story of a chain has so many lines of each step's output, and of the witness for each step.
const (
	outputLines  = 12
	witnessLines = 5
)

// story tells the whole chain: what was drawn, each command with its end, and the witness.
func (u *user) story() string {
	var b strings.Builder
	drawn := strconv.Quote(fmt.Sprintf("%+v", u.chain))
	fmt.Fprintln(&b, drawn[1:len(drawn)-1])
	for _, s := range u.steps {
		fmt.Fprintf(&b, "\n$ slotdiff %s\n", shellquote.Join(s.args...))
		lines := strings.Split(strings.TrimSpace(s.output), "\n")
		for _, line := range lines[max(0, len(lines)-outputLines):] {
			fmt.Fprintln(&b, "  |", line)
		}
		told := 0
		for _, f := range u.sightings {
			if f.step != s {
				continue
			}
			if told++; told <= witnessLines {
				fmt.Fprintf(&b, "  witness: %s of node %s, process %d, at request %d\n", f.Effect, f.Node, f.PID, f.Request)
			}
		}
		if told > witnessLines {
			fmt.Fprintf(&b, "  witness: %d more lines\n", told-witnessLines)
		}
		fmt.Fprintf(&b, "  %s, after %s\n", s.end(), s.took.Round(time.Millisecond))
		if s.damage != "" {
			fmt.Fprintln(&b, "  then:", s.damage)
		}
	}
	fmt.Fprintf(&b, "\nto repeat it: go test -tags slow ./tests/chaintest -v -first %d -chains 1", u.Seed)
	if *slotdiffFlag != "" {
		fmt.Fprint(&b, " -slotdiff ", shellquote.Join(u.slotdiff))
	}
	return b.String()
}

// outline tells the chain in one line.
func (u *user) outline() string {
	var ends []string
	var cpu time.Duration
	for _, s := range u.steps {
		ends = append(ends, s.end())
		cpu += s.cpu
	}
	name := strings.Join(strings.Fields(u.Engine.Command)[:2], " ")
	return fmt.Sprintf("%s; reference: %s; --bugs: %t; witness: %d %s %s; processor: %.1fs; %s",
		name, u.Reference, u.Bugs, len(u.sightings), u.Fault.Effect, u.Fault.End, cpu.Seconds(), strings.Join(ends, ", "))
}

func (s *step) end() string {
	switch {
	case s.isOverdue:
		return "killed because it took too long"
	case s.stoppedBy == notStopped:
		return fmt.Sprint("exit ", s.code)
	case s.code == noExit:
		return string(s.stoppedBy)
	}
	return fmt.Sprint(s.stoppedBy, " and exit ", s.code)
}
