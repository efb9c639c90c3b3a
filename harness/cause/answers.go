package cause

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// difference is the first line in which two answers differ.
type difference struct {
	class     string // folded: "-MOVED, not +OK"
	want, got string // not folded
	// state is set if a line of text differs, which shows a node's state rather than the result of the command.
	state bool
	// header, if not empty, is the class of a difference that is in the header of every packet of the node.
	header string
}

// compare finds the first line in which two answers differ and names what differs in it.
func compare(want, got []string) difference {
	i := 0
	for i < len(want) && i < len(got) && want[i] == got[i] {
		i++
	}
	line := func(lines []string) (text, class string) {
		if i >= len(lines) {
			return "the end", "the end"
		}
		return strings.TrimSpace(lines[i]), lineClass(lines[i])
	}
	var d difference
	var w, g string
	d.want, w = line(want)
	d.got, g = line(got)
	inside := ""
	if i > 0 {
		inside = within(want[:i])
	}
	switch {
	case (g == causekey.UnknownCommand || g == arity) && w != g:
		d.class = g // nothing else about the command can be compared
	case (w == causekey.UnknownCommand || w == arity) && w != g:
		d.class = causekey.Instead(anyAnswer, w)
	case w == classText && g == classText:
		d.state = true
		d.class, d.header = textDifference(d.want, d.got)
		d.class = inside + d.class
	case w == g:
		d.class = inside + g + causekey.Another
	default:
		d.class = inside + causekey.Instead(g, w)
	}
	d.state = d.state || w == classText || g == classText
	return d
}

// within names the text or the aggregate that the lines before the difference opened.
func within(before []string) string {
	switch class := lineClass(before[0]); class {
	case "array", "map", "set", "push", "text":
		return "in " + class + " "
	}
	return ""
}

const classText = "line"

// anyAnswer is the class of whatever the target says to a call that the reference does not take, and emptyError that of an error without a text.
const anyAnswer, emptyError = "an answer", "error"

// arity is the class of the answer to a wrong number of arguments.
const arity = "-ERR wrong number of arguments"

// eitherText is how a server rejects a known subcommand with a wrong number of arguments.
const eitherText = "ERR unknown subcommand or wrong number of arguments"

// unknownArgument precedes an argument that an error repeats without quotes.
const unknownArgument = "unknown argument:"

// typeClasses maps the first byte of a RESP type to its name.
var typeClasses = map[byte]string{
	':': "integer", '"': "bulk", '%': "map", '~': "set", '>': "push", '_': "null", '#': "boolean", ',': "double", '(': "big number",
	'=': "verbatim", '!': "blob error",
}

// lineClass is the kind of one line of an answer's text form (resp.Text), or of other text.
func lineClass(line string) string {
	line = strings.TrimLeft(line, " ")
	if line == "" {
		return classText
	}
	rest := safetext.Prefix(line[1:], maxLine)
	switch line[0] {
	case '-':
		return errorClass(rest)
	case '+':
		if word, _, more := strings.Cut(rest, " "); !more {
			return "+" + safetext.Fold(word)
		}
		return "status"
	case '$':
		switch rest {
		case "-1":
			return "nil"
		case "text", "crlf":
			return "text"
		}
		return classText // a folded name: $a.id
	case '*':
		if rest == "-1" {
			return "nil array"
		}
		return "array"
	}
	if class, ok := typeClasses[line[0]]; ok {
		return class
	}
	switch line {
	case "ok", "closed", "nothing", "refused", "(nothing)":
		return line
	}
	for _, class := range []string{"malformed reply", "reply too large"} {
		if strings.HasPrefix(line, class) {
			return class
		}
	}
	return classText
}

// errorWords is how many words distinguish the errors that begin with ERR.
const errorWords = 8

// errorClass returns the code of an error, with the first words of its text if many errors share that code.
func errorClass(text string) string {
	if unquoted, err := strconv.Unquote(text); err == nil {
		text = unquoted
	}
	if strings.HasPrefix(text, arity[1:]) || strings.HasPrefix(text, eitherText) {
		return arity
	}
	if strings.HasPrefix(text, causekey.UnknownCommand[1:]) || strings.HasPrefix(text, "ERR unknown subcommand") || strings.HasPrefix(text, NotExecuted[1:]) {
		return causekey.UnknownCommand
	}
	if before, _, ok := strings.Cut(text, unknownArgument); ok {
		text = before + unknownArgument
	}
	words := strings.Fields(safetext.Fold(text))
	if len(words) == 0 {
		return emptyError
	}
	switch words[0] {
	case "MOVED", "ASK", "CROSSSLOT", "TRYAGAIN", "WRONGTYPE", "NOSCRIPT", "LOADING", "BUSY", "READONLY":
		return "-" + words[0]
	}
	return "-" + strings.Join(words[:min(len(words), errorWords)], " ")
}

// textDifference names the first word in which two lines differ: by its key if it is key=value or key:value, or else by its position.
// header is the result of [headerDifference].
func textDifference(want, got string) (class, header string) {
	want, got = strings.TrimPrefix(want, "| "), strings.TrimPrefix(got, "| ")
	w, g := strings.Fields(safetext.Prefix(want, maxLine)), strings.Fields(safetext.Prefix(got, maxLine))
	for i := range max(len(w), len(g)) {
		switch {
		case i >= len(w):
			return lead(w) + "more words", ""
		case i >= len(g):
			return lead(w) + "fewer words", ""
		case w[i] == g[i]:
			continue
		}
		kw, kg := key(w[i]), key(g[i])
		if kw != "" && kw == kg {
			if of := lead(w); of != "" {
				return of + kw, ""
			}
			return kw, headerDifference(kw, w[i], g[i])
		}
		if i == 0 && kw == "" && kg == "" && isWord(w[0]) && isWord(g[0]) {
			return causekey.Instead(g[0], w[0]), ""
		}
		class = fmt.Sprintf("word %d", i+1)
		if flagLists(w[i], g[i]) {
			class = strings.TrimSpace(class + " " + flagDifference(w[i], g[i]))
		}
		return lead(w) + class, ""
	}
	return "blanks", ""
}

// lead is the word that says what a line is about: "gossip ", "PONG ".
func lead(words []string) string {
	if len(words) > 1 && isWord(words[0]) {
		return words[0] + " "
	}
	return ""
}

// isWord reports whether s has only letters, and is not a node id that happens to have no digit.
func isWord(s string) bool {
	return s != "" && len(s) != idLen && strings.IndexFunc(s, func(r rune) bool { return (r|0x20) < 'a' || (r|0x20) > 'z' }) < 0
}

const idLen = 40

func key(word string) string {
	k, _, ok := strings.Cut(word, "=")
	if !ok {
		k, _, ok = strings.Cut(word, ":")
	}
	if !ok || k == "" || strings.IndexFunc(k, func(r rune) bool {
		return ((r|0x20) < 'a' || (r|0x20) > 'z') && r != '_' && r != '-'
	}) >= 0 {
		return ""
	}
	return k
}

// Difference returns the class of the difference between two answers, as it appears in the key of a cause.
func Difference(want, got []string) string { return compare(want, got).class }

// AnswerClass returns the kind of an answer: "-MOVED", "bulk", "array". lines must not be empty.
func AnswerClass(lines []string) string { return lineClass(lines[0]) }
