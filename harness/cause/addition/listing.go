package addition

import (
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/matrix"
	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file recognizes the lists of commands and directives that differ only by the entries of new ones.

// inListings returns the addition that explains every difference in a step, or "". command is that of the step.
func (n Names) inListings(c *scenario.Case, step *verdict.Step, command string) (added string) {
	var cells []matrix.Cell
	if matrix.IsSheet(c) {
		cells = matrix.SheetOf(c).Cells(step.Line)
	}
	if cells == nil {
		return n.InListing(command, step.Oracle.Lines, step.Target.Lines)
	}
	want, got := matrix.Decode(cells, step.Oracle.Lines), matrix.Decode(cells, step.Target.Lines)
	for _, i := range matrix.Differing(want, got) {
		if added = n.InListing(cells[i].Blame(want[i], got[i])); added == "" {
			break
		}
	}
	return added
}

var (
	listsCommands = lazyre.New(`^(COMMAND( DOCS| INFO| LIST)?|ACL CAT|\w+ HELP)$`)
	header        = lazyre.New(`^( *[*%~])\d+$`)
	integer       = lazyre.New(`^ *:(\d+)$`)
)

// InListing returns the addition whose entries are all that two answers to a command differ in, or "".
func (n Names) InListing(command string, want, got []string) string {
	kind, names := Command, n.Commands
	same := func(a, b string) bool { return header.ReplaceAllString(a, "$1") == header.ReplaceAllString(b, "$1") }
	switch {
	case command == "COMMAND COUNT":
		names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return strings.Contains(name, " ") })
		same = func(a, b string) bool { return a == b || count(a) > 0 && count(a)+len(names) == count(b) }
	case command == "CONFIG GET":
		kind = Directive
		got, names = withoutEntries(command, got, n.Directives)
	case listsCommands.MatchString(command):
		want, _ = withoutEntries(command, want, names) // a view says which entries are missing
		got, names = withoutEntries(command, got, names)
	default:
		return ""
	}
	if len(names) == 0 || !slices.EqualFunc(want, got, same) {
		return ""
	}
	return join(kind, names...)
}

// count returns the integer on a line, or zero.
func count(line string) int {
	n, _ := strconv.Atoi(integer.ReplaceAllString(line, "$1"))
	return n
}

// withoutEntries returns the lines of a listing without the entries for some names, and the names that it had.
func withoutEntries(command string, lines, names []string) (rest, found []string) {
	container, isHelp := strings.CutSuffix(command, " HELP")
	for i := 0; i < len(lines); {
		text, end := strings.TrimSpace(lines[i]), endOf(lines, i)
		switch {
		case isHelp: // a subcommand with its arguments, and then its indented description
			first, _, _ := strings.Cut(strings.TrimLeft(text, `+"`), " ")
			for text = container + " " + first; end < len(lines) && helpText.MatchString(lines[end]); {
				end++
			}
		case command == "COMMAND DOCS" || command == "CONFIG GET": // a name, and then its value
			end = endOf(lines, end)
		case command == "COMMAND" || command == "COMMAND INFO": // an array that begins with the name, or the line of a view
			if text, _, _ = strings.Cut(strings.TrimPrefix(text, "| "), ".arity"); end > i+1 {
				text = strings.TrimSpace(lines[i+1])
			}
		}
		text = strings.ReplaceAll(strings.Trim(text, `"+`), "|", " ")
		if at := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, text) }); at >= 0 {
			found, i = append(found, names[at]), end
		} else {
			rest, i = append(rest, lines[i]), i+1
		}
	}
	slices.Sort(found)
	return rest, slices.Compact(found)
}

var helpText = lazyre.New(`^ *(\+"?|") `)

// endOf returns the index after the value that begins on a line.
func endOf(lines []string, start int) int {
	indent := func(i int) int { return len(lines[i]) - len(strings.TrimLeft(lines[i], " ")) }
	end := min(start+1, len(lines))
	for end < len(lines) && indent(end) > indent(start) {
		end++
	}
	return end
}
