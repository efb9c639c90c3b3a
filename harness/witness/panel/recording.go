// Package panel compares a target's answers in one case with the recorded answers of several real servers. It runs nothing: the runner
// gives it each answer, and package witness stores the recordings.
package panel

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/oracle"
)

// Recording is what one server answered in one case. Steps are numbered from 1.
type Recording struct {
	Server oracle.Identity
	// Answers has the answers that differ from the expected blocks of the case.
	Answers map[int][]string
	End     End
	// Overrides has the reason for each step whose answer a person has taken out of the comparison.
	Overrides map[int]string
}

// End says from which step on a recording has no answers. The zero value means that it is complete.
type End struct {
	Step   int
	Kind   EndKind
	Reason string
}

// Inconsistent is the reason stored for answers that were not recorded because two nodes of one server gave different ones. Users'
// recordings contain this text, so it must not change.
const Inconsistent = "two of its nodes do not agree"

// EndKind is why a recording ends early.
type EndKind string

// The kinds of end.
const (
	// Lacks means that an earlier answer refused a command or a directive that the rest of the case needs.
	Lacks EndKind = "lacks"
	// Varies means that the server has no stable answer.
	Varies EndKind = "varies"
	// Fails means that the server crashes, hangs or breaks an invariant in this step.
	Fails EndKind = "fails"
)

// Covers reports whether a step comes before the end.
func (e End) Covers(step int) bool { return e.Step == 0 || step < e.Step }

// MayBeNoise reports whether a busy machine could have ended a recording in this way.
func (e End) MayBeNoise() bool {
	return e.Kind == Varies || e.fault() == verdict.FaultHang
}

// fault returns how the server failed, or "" if it did not. Recordings store that as the first word of the reason.
func (e End) fault() verdict.FaultKind {
	if e.Kind != Fails {
		return ""
	}
	kind, _, _ := strings.Cut(e.Reason, " ")
	return verdict.FaultKind(kind)
}

// Answer returns the server's answer to a step whose expected block is given. ok is false from the end on.
func (r *Recording) Answer(step int, expected []string) (lines []string, ok bool) {
	if lines, differs := r.Answers[step]; differs {
		return lines, true
	}
	return expected, r.End.Covers(step)
}

// Silence says why the recording has no more answers.
func (r *Recording) Silence() string {
	if r.End.Kind == Lacks {
		return "needs " + r.End.Reason
	}
	return "needs answers that " + r.Server.Short() + " did not give: " + r.End.Reason
}

// An error that ends with a blank, as that for an unknown command does, is written in quotes.
var (
	unknownCommand = lazyre.New("(?i)^ *-\"?ERR (?:unknown command(?: ['`]([^'`]*))?|Invalid command specified)")
	// unknownSubcommand does not match "unknown subcommand or wrong number of arguments", which also answers a malformed call.
	unknownSubcommand = lazyre.New(`(?i)^ *-"?ERR unknown subcommand '([^']*)'(?:\. Try (\S+) HELP)?`)
	eitherError       = lazyre.New(`(?i)^-ERR unknown subcommand or wrong number of arguments for '([^']*)'(?:\. Try (\S+) HELP)?`)
)

// MissingCommand names a command that an answer calls unknown although the expected block shows that Redis knows it. It returns "" if there
// is none.
func MissingCommand(answer, expected []string) string {
	refuses := func(line string) bool { return unknownCommand.MatchString(line) || unknownSubcommand.MatchString(line) }
	if len(expected) == 0 || slices.ContainsFunc(expected, refuses) {
		return ""
	}
	for _, line := range answer {
		if !strings.Contains(line, "ERR ") {
			continue
		}
		m := unknownSubcommand.FindStringSubmatch(line)
		if m == nil && !IsError(expected) {
			m = eitherError.FindStringSubmatch(line)
		}
		if m != nil {
			return strings.ToUpper(strings.TrimSpace(m[2] + " " + m[1]))
		}
		if m = unknownCommand.FindStringSubmatch(line); m != nil && m[1] != "" {
			return strings.ToUpper(m[1])
		} else if m != nil {
			return "a command"
		}
	}
	return ""
}

// IsError reports whether an answer is an error reply, which changes nothing on the server.
func IsError(lines []string) bool { return len(lines) == 1 && strings.HasPrefix(lines[0], "-") }
