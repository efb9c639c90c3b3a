// Package mask hides what differs between two runs or two builds of a server, so that
// everything else can be compared exactly.
//
// A mask normalizes one nondeterministic field in one kind of answer, and has a name and a reason. Masks work on canonical text: the lines
// of a view, a packet or a reply, with node ids and ports already folded to names. They never change deterministic values: epochs, flags,
// slots, states and error texts.
package mask

import (
	"fmt"
	"slices"
	"strings"
)

// Context says what an answer is.
type Context struct {
	// Kind is a command, with its subcommand, in upper case ("CLUSTER NODES", "INFO"), or
	// a view of its own: "nodes.conf", "packet", or "start" for a refusal to start.
	Kind string
}

// Mask is one entry of the registry.
type Mask struct {
	Name   string   // unique, in kebab-case: area and field
	Field  string   // what it hides, for the documentation
	Reason string   // why that differs from run to run
	Kinds  []string // the kinds of answer to which it applies
	// Before and After are an example. Leaves is a similar text that the mask must not change. The documentation shows them and a test runs
	// them.
	Before, After, Leaves string

	apply func(lines []string) []string // may change lines in place
	// slack, in place of apply, is by how much the numbers of two answers may differ.
	slack int64
}

// All returns every mask in the order in which they are applied: values before orders,
// because an order must not depend on a value that is about to be hidden.
func All() []Mask { return slices.Clone(registry) }

var registry = slices.Concat(nodesMasks, packetMasks, infoMasks, clientMasks, replyMasks, migrationMasks, buildMasks, snapshotMasks, orderMasks)

// byKind is the registry by kind of answer, in order.
var byKind = func() map[string][]*Mask {
	m := map[string][]*Mask{}
	seen := map[string]bool{}
	for i := range registry {
		r := &registry[i]
		if seen[r.Name] {
			panic(fmt.Sprintf("mask: %q is registered twice", r.Name))
		}
		seen[r.Name] = true
		for _, kind := range r.Kinds {
			m[kind] = append(m[kind], r)
		}
	}
	return m
}()

// Apply hides what varies in an answer of the given kind. It returns the masked lines and
// the names of the masks that changed something; lines itself is left as it was.
func Apply(ctx Context, lines []string) (out []string, used []string) {
	out = slices.Clone(lines)
	for _, m := range byKind[ctx.Kind] {
		before := slices.Clone(out)
		out = m.apply(out)
		if !slices.Equal(before, out) {
			used = append(used, m.Name)
		}
	}
	return out, used
}

// ForKind returns the masks that apply to a kind of answer, in order.
func ForKind(kind string) []Mask {
	var masks []Mask
	for _, m := range byKind[kind] {
		masks = append(masks, *m)
	}
	return masks
}

// eachText makes a mask from a function on one line of text, whether it is bare in a view, after "| " in a multi-line string, or quoted.
func eachText(f func(text string) string) func([]string) []string {
	return eachLine(func(line string) string {
		before, text, after := unwrap(line)
		return before + f(text) + after
	})
}

// eachLine makes a mask from a function on one line as it is.
func eachLine(f func(line string) string) func([]string) []string {
	return func(lines []string) []string {
		for i, line := range lines {
			lines[i] = f(line)
		}
		return lines
	}
}

// hideValues splits text at sep, and replaces what follows prefix in each word with placeholder, if varies says so.
func hideValues(text, sep, prefix, placeholder string, varies func(value string) bool) string {
	words := strings.Split(text, sep)
	for i, word := range words {
		if value, ok := strings.CutPrefix(word, prefix); ok && varies(value) {
			words[i] = prefix + placeholder
		}
	}
	return strings.Join(words, sep)
}

func anyValue(string) bool { return true }

// isOffset reports whether s is a replication offset that varies. An offset of 0 means that there is no replication.
func isOffset(s string) bool { return isNumber(s) && s != "0" }

// unwrap splits a line into its text and what the text form put around it.
func unwrap(line string) (before, text, after string) {
	body := strings.TrimLeft(line, " ")
	before = line[:len(line)-len(body)]
	switch {
	case strings.HasPrefix(body, "| "):
		return before + "| ", body[2:], ""
	case strings.HasPrefix(body, `|"`):
		before, body = before+"|", body[1:]
	case strings.HasPrefix(body, `=txt:"`):
		before, body = before+"=txt:", body[5:]
	case before != "":
		// Only the lines of aggregates and packets are indented.
	default:
		if !strings.HasPrefix(body, `"`) {
			return "", line, ""
		}
	}
	if len(body) < 2 || body[0] != '"' || body[len(body)-1] != '"' {
		return before, body, ""
	}
	text, after = body[1:len(body)-1], `"`
	for _, end := range []string{`\r\n`, `\n`} {
		if cut, ok := strings.CutSuffix(text, end); ok {
			return before + `"`, cut, end + after
		}
	}
	return before + `"`, text, after
}

// isNumber reports whether s is a run of decimal digits.
func isNumber(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

// isHexID reports whether s is 40 lower-case hex digits: an id that was not folded to a name.
func isHexID(s string) bool { return len(s) == 40 && strings.Trim(s, "0123456789abcdef") == "" }
