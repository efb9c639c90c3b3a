package session

import (
	"html"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/charmbracelet/x/ansi"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// line is a line of text without the markup around it.
type line struct {
	number int
	text   string
	// block counts the Markdown code blocks from 1. It is 0 outside them.
	block int
	// quoted is set if the line began with "> ", which is a Markdown quote or a bare prompt.
	quoted bool
	// quotation is set if a quoted line starts like a command, but is prose. See [markQuotations].
	quotation bool
	// respelled is set if characters within the line were replaced, and trimmed if some were removed from its ends.
	respelled, trimmed bool
	// fromRaw is set if the line stands for a part of a raw reply, so that it is no command even if it reads like one.
	fromRaw bool
}

func (l line) where() string { return "line " + strconv.Itoa(l.number) }

var (
	fence      = lazyre.New("^(```+|~~~+)\\s*[\\w-]*$|^</?pre>(</?code>)?$")
	quoteMarks = lazyre.New(`^(>\s+)+|^>$`)
	listMark   = lazyre.New(`^([-*+]|\d+\.)\s+`)
	inlineCode = lazyre.New("^`+([^`]+)`+[.,;]?$")
	escapedTag = lazyre.New(`(?m)(\d|\]|\)|^)&gt; `)
)

// cleanLines undoes what terminals, browsers and Markdown add to pasted text.
func cleanLines(text string) []line {
	isHTML := escapedTag.MatchString(text)
	var lines []line
	blocks, inBlock := 0, false
	for i, raw := range strings.Split(text, "\n") {
		if strings.Contains(raw, "\x1b") {
			raw = ansi.Strip(raw)
		}
		raw = strings.TrimSuffix(raw, "\r")
		plain := raw
		if isHTML {
			plain, raw = html.UnescapeString(raw), strings.Replace(raw, "&gt; ", "> ", 1) // the first is the prompt
		}
		plain = plainPunctuation(plain)
		l := line{number: i + 1, text: strings.Trim(plain, " \t\r"), respelled: plain != raw}
		if marks := quoteMarks.FindString(l.text); marks != "" {
			l.text, l.quoted = l.text[len(marks):], true
		}
		if fence.MatchString(l.text) {
			if inBlock = !inBlock; inBlock {
				blocks++
			}
			lines = append(lines, line{number: l.number, text: endOfBlock})
			continue
		}
		if inBlock {
			l.block = blocks
		} else if l.text = listMark.ReplaceAllString(l.text, ""); strings.HasPrefix(l.text, "`") {
			if m := inlineCode.FindStringSubmatch(l.text); m != nil {
				blocks++
				l.text, l.block = strings.TrimSpace(m[1]), blocks
			} else if !strings.HasSuffix(l.text, "`") && strings.Count(l.text, "`") <= 3 &&
				prompt.MatchString(strings.TrimLeft(l.text, "`")) {
				l.text = strings.TrimLeft(l.text, "`") // inline code over several lines
			}
		}
		l.trimmed = l.text != plain
		lines = append(lines, l)
	}
	return lines
}

// noteCleaning adds a note if [cleanLines] may have changed an argument of a command. text is the command, which spans the lines from the current one to
// the index end. respelled says that the caller has replaced further characters in it.
func (r *textReader) noteCleaning(text string, end int, respelled bool) {
	lines := r.lines[r.at : end+1]
	if respelled || slices.ContainsFunc(lines, func(l line) bool { return l.respelled }) {
		r.Note(r.where(), "typographic quotes, dashes and spaces, or HTML entities, became plain characters")
	}
	spansLines := func(quoted string) bool { return strings.Contains(quoted[1:], "\n") }
	if slices.ContainsFunc(lines[1:], func(l line) bool { return l.trimmed }) && slices.ContainsFunc(quotedArgument.FindAllString(text, -1), spansLines) {
		r.Note(r.where(), "an argument spans several lines, and has lost the spaces and marks at their ends")
	}
}

// endOfBlock is the text of a line that opens or closes a code block.
const endOfBlock = "```"

// typographic maps the quotes of word processors to ASCII.
var typographic = map[rune]rune{'“': '"', '”': '"', '„': '"', '‘': '\'', '’': '\''}

// plainPunctuation replaces typographic quotes around a word, and non-ASCII spaces between words, with their ASCII forms. Text in ASCII quotes stays as it
// is.
func plainPunctuation(text string) string {
	var b strings.Builder
	var open rune // the ASCII quote that is open
	smart, escaped, atStart := false, false, true
	for i, r := range text {
		plain, isTypographic := typographic[r]
		switch {
		case r == unicode.ReplacementChar && !strings.HasPrefix(text[i:], string(r)):
			b.WriteByte(text[i]) // not UTF-8
			escaped, atStart = false, false
			continue
		case escaped:
		case open == 0 && (r == '\u200b' || r == '\ufeff'):
			continue
		case open == 0 && r > unicode.MaxASCII && unicode.IsSpace(r):
			r = ' '
		case open == 0 && isTypographic && atStart:
			r, open, smart = plain, plain, true
		case open == 0 && (r == '"' || r == '\''):
			open, smart = r, false
		case open != 0 && (r == open || smart && plain == open && endsWord(text[i+len(string(r)):])):
			r, open = open, 0
		}
		escaped, atStart = !escaped && r == '\\', r == ' ' || r == '\t'
		b.WriteRune(r)
	}
	return b.String()
}

func endsWord(rest string) bool { return rest == "" || strings.IndexFunc(rest, unicode.IsSpace) == 0 }
