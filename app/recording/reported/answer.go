// Package reported keeps the answers of a bug report in a case, and compares them with the answers that Redis gave. A step holds its
// reported answer in its comment, on one line:
//
//	a get foo    # reported: (error) MOVED 12182 $b.addr
//
// Reading reports is left to package importer, and running cases to package recording.
package reported

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/resp"
)

const (
	// Prefix starts the comment of a step that has a reported answer.
	Prefix = "reported: "
	// More ends an answer of which only the start is known.
	More = "..."
)

// Kind is the type of a token.
type Kind uint8

// The kinds of token. Bare is a value whose type redis-cli does not show: a status such as OK, or any value that was printed into a pipe.
const (
	Bare Kind = iota
	String
	Integer
	Double
	Nil
	Error
	Open // the start of an aggregate with members
	Empty
)

// Token is a scalar of an answer, or the start of an aggregate.
type Token struct {
	Kind Kind
	Text string
}

var (
	// marker captures the index before a member of an array, a map or a set.
	marker     = lazyre.New(`^(?:(\d+)[)#~]|=>)(?: +|$)`)
	nextMarker = lazyre.New(` \d+[)#~] | => `)
	quoted     = lazyre.New(`^"(?:[^"\\]|\\.)*"`)
	typed      = lazyre.New(`^\((integer|double|big number|error|nil|true|false|empty [a-z ]+)\) *`)
	rawError   = lazyre.New(`^-?((?:ERR|MOVED|ASK|CROSSSLOT|CLUSTERDOWN|TRYAGAIN|WRONGTYPE|EXECABORT|MASTERDOWN|READONLY|` +
		`BUSY[A-Z]*|OOM|LOADING|IOERR|UNBLOCKED|NO(?:AUTH|PERM|SCRIPT|GROUP|REPLICAS|PROTO)) .*)`)
)

// ErrorText returns the error that a line of redis-cli's output shows, or "".
func ErrorText(line string) string {
	if text, ok := strings.CutPrefix(line, "(error) "); ok {
		return text
	}
	if m := rawError.FindStringSubmatch(line); m != nil {
		return m[1]
	}
	return ""
}

// Parse reads an answer as redis-cli prints it, with its lines joined by spaces. partial is set if it ends with [More].
func Parse(text string) (tokens []Token, partial bool) {
	text, partial = strings.CutSuffix(strings.TrimSpace(text), More)
	if e := ErrorText(text); e != "" {
		return []Token{{Error, strings.TrimSpace(e)}}, partial
	}
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		if m := marker.FindStringSubmatch(text); m != nil {
			if m[1] == "1" {
				tokens = append(tokens, Token{Kind: Open})
			}
			text = text[len(m[0]):]
			continue
		}
		var t Token
		t, text = cutScalar(text)
		tokens = append(tokens, t)
	}
	return tokens, partial
}

func cutScalar(text string) (t Token, rest string) {
	if q := quoted.FindString(text); q != "" {
		return Token{String, unquote(q)}, text[len(q):]
	}
	if at := nextMarker.FindStringIndex(text); at != nil {
		text, rest = text[:at[0]], text[at[0]:]
	}
	m := typed.FindStringSubmatch(text)
	if m == nil {
		if strings.HasPrefix(text, `"`) { // it was cut short
			return Token{String, unquote(text + `"`)}, rest
		}
		return Token{Bare, strings.TrimSpace(text)}, rest
	}
	value := strings.TrimSpace(text[len(m[0]):])
	switch m[1] {
	case "integer", "big number":
		return Token{Integer, value}, rest
	case "double":
		return Token{Double, value}, rest
	case "error":
		return Token{Error, value}, rest
	case "nil":
		return Token{Kind: Nil}, rest
	case "true", "false":
		return Token{Bare, m[1]}, rest
	}
	return Token{Kind: Empty}, rest
}

func unquote(text string) string {
	if words, ok := resp.SplitArgs([]byte(text)); ok && len(words) == 1 {
		return string(words[0])
	}
	return strings.Trim(text, `"`)
}

// Scalars returns the tokens that are values.
func Scalars(tokens []Token) []Token {
	return slices.DeleteFunc(slices.Clone(tokens), func(t Token) bool { return t.Kind == Open || t.Kind == Empty })
}

// textHeader matches the line, such as "$text", that introduces a string of several lines in a step's expected block.
var textHeader = lazyre.New(`^(\$|=\w+ )(text|crlf)$`)

// ofBlock returns the tokens of a step's expected block. The block is not parsed as RESP, because it has names such as $a.id and masks in place of values.
func ofBlock(lines []string) (tokens []Token) {
	for _, line := range lines {
		line = strings.TrimLeft(line, " ")
		t := Token{Bare, line}
		switch rest := line[1:]; {
		case line[0] == '|' && len(tokens) > 0:
			tokens[len(tokens)-1].Text += strings.TrimPrefix(rest, " ") + "\n"
			continue
		case line == "$-1", line == "*-1", line == "_":
			t = Token{Kind: Nil}
		case textHeader.MatchString(line):
			t = Token{Kind: String}
		case line[0] == '"':
			t = Token{String, unquote(line)}
		case line[0] == '+':
			t = Token{Bare, rest}
		case line[0] == '-':
			t = Token{Error, rest}
			if strings.HasPrefix(rest, `"`) {
				t.Text = strings.TrimSpace(unquote(rest))
			}
		case line[0] == ':', line[0] == '(':
			t = Token{Integer, rest}
		case line[0] == ',':
			t = Token{Double, rest}
		case line == "#t":
			t.Text = "true"
		case line == "#f":
			t.Text = "false"
		case strings.IndexByte("*%~>", line[0]) >= 0:
			t = Token{Kind: Open}
			if rest == "0" {
				t.Kind = Empty
			}
		}
		tokens = append(tokens, t)
	}
	return tokens
}

// masked matches a mask or a placeholder in a recorded value: a name in angle brackets.
var masked = lazyre.New(`<[a-z][\w -]*>`)

// matches reports whether the reported token t agrees with a recorded one. isStart is set if the report shows only the start of t. If the recorded token
// has masks, only the text before the first mask and after the last is compared.
func (t Token) matches(recorded Token, isStart bool) bool {
	if t.Kind != Bare && t.Kind != recorded.Kind {
		return false
	}
	if t.Text == recorded.Text || isStart && strings.HasPrefix(recorded.Text, t.Text) {
		return true
	}
	parts := masked.Split(recorded.Text, -1)
	return len(parts) > 1 && strings.HasPrefix(t.Text, parts[0]) && strings.HasSuffix(t.Text, parts[len(parts)-1])
}

// unordered matches the commands whose replies list their members in no fixed order.
var unordered = lazyre.New(`^(KEYS|[HS]?SCAN|SMEMBERS|SINTER|SUNION|SDIFF|HKEYS|HVALS|HGETALL|CONFIG GET|CLUSTER GETKEYSINSLOT|` +
	`PUBSUB (SHARD)?CHANNELS)( |$)`)

// sameValue compares a reported answer with a recorded one. command is in upper case.
func sameValue(command string, want []Token, partial bool, got []Token) bool {
	if !slices.ContainsFunc(want, func(t Token) bool { return t.Kind != Bare && t.Kind != Open }) { // a pipe shows no types and no nesting
		want = Scalars(want)
		got = slices.DeleteFunc(Scalars(got), func(t Token) bool { return t.Text == "" })
	}
	if len(got) < len(want) || len(got) > len(want) && !partial {
		return false
	}
	got = slices.Clone(got)
	for i, t := range want {
		fits := func(recorded Token) bool { return t.matches(recorded, partial && i == len(want)-1) }
		if fits(got[i]) {
			continue
		}
		at := slices.IndexFunc(got[i:], fits)
		if at < 0 || !unordered.MatchString(command) {
			return false
		}
		got[i], got[i+at] = got[i+at], got[i]
	}
	return true
}

var field = lazyre.New(`^([a-z][a-z0-9]*(?:_[\w|-]+)?):(\S*)$`)

// Fields returns the lines of the form name:value, as in INFO.
func Fields(lines []string) map[string]string {
	fields := map[string]string{}
	for _, line := range lines {
		if m := field.FindStringSubmatch(line); m != nil {
			fields[m[1]] = m[2]
		}
	}
	return fields
}
