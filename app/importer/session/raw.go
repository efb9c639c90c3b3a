package session

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// This file reads replies in the form of the wire, as telnet and nc show them: "+OK", or "$1" and "v".

var (
	// rawStart matches the first line of a raw reply.
	rawStart = lazyre.New(`^([+-]\pL.*|[:(]-?\d+|[$*%~=](-1|\d+)|,-?(\d[\d.e+-]*|inf|nan)|#[tf]|_)$`)
	// rawStatus matches the raw replies that are no value either, where redis-cli prints values without quotes.
	rawStatus = lazyre.New(`^\+(OK|PONG|QUEUED)$`)
)

// maxRawLines is the largest number of lines that a raw reply may have.
const maxRawLines = 2000

// respellRawReply replaces a raw reply that begins on the current line by what redis-cli prints for it, if a command is waiting for its reply.
func (r *textReader) respellRawReply() {
	o, first := &r.output, r.lines[r.at]
	isAwaited := len(o.actions) > 1 || len(o.actions) == 1 && len(o.lines) == 0
	head, _, isEscaped := strings.Cut(first.text, `\r\n`)
	if !isAwaited || !rawStart.MatchString(head) || o.raw && !rawStatus.MatchString(head) {
		return
	}
	v, used, ok := r.parseRaw(isEscaped)
	if !ok {
		return
	}
	printed := printedByCLI(v)
	if a := o.actions[0]; a.Is("INFO", "CLUSTER INFO", "CLUSTER NODES") && (v.Kind == resp.Bulk || v.Kind == resp.Verbatim) {
		printed = strings.FieldsFunc(string(v.Str), func(c rune) bool { return c == '\r' || c == '\n' })
	}
	if len(printed) == 0 {
		return
	}
	o.showsRESP3 = o.showsRESP3 || strings.ContainsAny(head[:1], "(%~=,#_")
	lines := make([]line, len(printed))
	for i, text := range printed {
		lines[i] = line{number: first.number, text: text, block: first.block, fromRaw: true}
	}
	// Lines are skipped and not removed, because moving the rest for every reply would take quadratic time.
	if spare := used - len(lines); spare >= 0 {
		r.at += spare
		copy(r.lines[r.at:], lines)
	} else {
		r.lines = slices.Replace(r.lines, r.at, r.at+used, lines...)
	}
}

// parseRaw reads the reply that begins on the current line, and counts its lines. isEscaped says that it is one line, with \r\n spelled out.
func (r *textReader) parseRaw(isEscaped bool) (v resp.Value, used int, ok bool) {
	if isEscaped {
		wire := strings.NewReplacer(`\r`, "\r", `\n`, "\n").Replace(r.lines[r.at].text)
		v, n, err := resp.Parse([]byte(wire))
		return v, 1, err == nil && n == len(wire)
	}
	lines := r.lines[r.at:min(len(r.lines), r.at+maxRawLines)]
	var wire []byte
	for due := 1; due > 0; due-- {
		if used == len(lines) || !rawStart.MatchString(lines[used].text) {
			return v, 0, false
		}
		head := lines[used].text
		size, _ := strconv.Atoi(head[1:]) // it is zero for a type without a size
		size = min(size, scenario.MaxSize)
		used++
		switch {
		case head[0] == '*', head[0] == '~':
			due += max(0, size)
		case head[0] == '%':
			due += 2 * max(0, size)
		case (head[0] == '$' || head[0] == '=') && size >= 0:
			text, n, fits := rawString(lines[used:], size)
			if !fits {
				return v, 0, false
			}
			head, used = head+"\r\n"+text, used+n
		}
		wire = append(wire, head+"\r\n"...)
	}
	v, _, err := resp.Parse(wire)
	return v, used, err == nil
}

// rawString returns the string of a given size at the start of lines, and counts its lines. Its line breaks may have been LF or CRLF.
func rawString(lines []line, size int) (text string, used int, ok bool) {
	if size == 0 && (len(lines) == 0 || lines[0].text != "") { // the report has lost the empty line
		return "", 0, true
	}
	var parts []string
	length := 0
	for _, l := range lines {
		if length += len(l.text); length > size {
			break
		}
		parts = append(parts, l.text)
		for _, lineBreak := range []string{"\r\n", "\n"} {
			if length+(len(parts)-1)*len(lineBreak) == size {
				return strings.Join(parts, lineBreak), len(parts), true
			}
		}
	}
	return "", 0, false
}

// printedByCLI returns the lines that redis-cli prints for a reply, without their indentation.
func printedByCLI(v resp.Value) []string {
	switch {
	case v.Nil, v.Kind == resp.Null:
		return []string{"(nil)"}
	case v.IsError():
		return []string{"(error) " + string(v.Str)}
	}
	switch v.Kind {
	case resp.SimpleString:
		return []string{string(v.Str)}
	case resp.Array, resp.Set, resp.Map:
		return printedMembers(v)
	case resp.Bulk, resp.Verbatim:
		return []string{quotedByCLI(v.Str)}
	}
	text := resp.Text(v)
	name := map[string]string{"#t": "(true)", "#f": "(false)"}[text]
	if name == "" {
		name = map[byte]string{':': "(integer) ", ',': "(double) ", '(': "(big number) "}[text[0]] + text[1:]
	}
	return []string{name}
}

func printedMembers(v resp.Value) (lines []string) {
	mark, empty, step := ")", "(empty array)", 1
	switch v.Kind {
	case resp.Set:
		mark, empty = "~", "(empty set)"
	case resp.Map:
		mark, empty, step = "#", "(empty hash)", 2
	}
	if len(v.Elems) == 0 {
		return []string{empty}
	}
	for i := 0; i < len(v.Elems); i += step {
		own := printedByCLI(v.Elems[i+step-1])
		if step == 2 {
			own[0] = strings.Join(printedByCLI(v.Elems[i]), " ") + " => " + own[0]
		}
		own[0] = fmt.Sprint(i/step+1, mark, " ", own[0])
		lines = append(lines, own...)
	}
	return lines
}

func quotedByCLI(text []byte) string {
	quoted := []byte{'"'}
	for _, c := range text {
		switch {
		case c == '"', c == '\\':
			quoted = append(quoted, '\\', c)
		case c < ' ', c > '~':
			quoted = fmt.Appendf(quoted, `\x%02x`, c)
		default:
			quoted = append(quoted, c)
		}
	}
	return string(append(quoted, '"'))
}
