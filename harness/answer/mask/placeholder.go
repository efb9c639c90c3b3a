package mask

import (
	"regexp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// Placeholders mask one step only. They appear in its expected block, in place of what varies.
const (
	// Number matches a run of digits.
	Number = "<number>"
	// Any matches any text within a line. As the only line of a block it matches every answer, and behind the first byte of a type,
	// as in "*<any>", every reply of that type.
	Any = "<any>"
)

// HasPlaceholder reports whether a line of an expected block has a placeholder.
func HasPlaceholder(line string) bool {
	return strings.Contains(line, Number) || strings.Contains(line, Any)
}

var placeholderPatterns = strings.NewReplacer(Number, `\d+`, Any, `.*`)

// Placeholders returns lines with each line that matches its counterpart in want replaced by that counterpart. It reports whether there
// was one. lines itself is left as it was.
func Placeholders(want, lines []string) (out []string, used bool) {
	if len(want) == 1 && (want[0] == Any || want[0] == typeOf(lines)+Any) {
		return []string{want[0]}, true
	}
	out = lines
	for i, w := range want[:min(len(want), len(lines))] {
		if !HasPlaceholder(w) {
			continue
		}
		if ok, _ := regexp.MatchString("^"+placeholderPatterns.Replace(regexp.QuoteMeta(w))+"$", lines[i]); !ok {
			continue
		}
		if !used {
			out, used = slices.Clone(lines), true
		}
		out[i] = w
	}
	return out, used
}

// typedHead matches the first line of a reply that may have further lines. A null has no such type.
var typedHead = lazyre.New(`^([*%~>]\d+|\$(text|crlf)|".*"|=.+)$`)

// typeOf returns the byte that begins such a reply on the wire, and "" for any other answer.
func typeOf(lines []string) string {
	if len(lines) == 0 || !typedHead.MatchString(lines[0]) {
		return ""
	}
	return strings.Replace(lines[0][:1], `"`, "$", 1)
}

// commonType returns the type that all answers have, or "".
func commonType(answers [][]string) string {
	first := typeOf(answers[0])
	if slices.ContainsFunc(answers, func(a []string) bool { return typeOf(a) != first }) {
		return ""
	}
	return first
}

// Generalize returns an expected block that matches all answers, with placeholders only where they differ.
func Generalize(answers [][]string) []string {
	out := slices.Clone(answers[0])
	for _, a := range answers[1:] {
		if len(a) != len(out) {
			return []string{commonType(answers) + Any}
		}
		matched, _ := Placeholders(out, a)
		for i := range out {
			if matched[i] != out[i] {
				out[i] = generalizeLine(out[i], a[i])
			}
		}
	}
	return out
}

var token = lazyre.New(Number + `|` + Any + `|[[:alnum:]]+|.`)

func generalizeLine(a, b string) string {
	x, y := token.FindAllString(a, -1), token.FindAllString(b, -1)
	if len(x) != len(y) { // keep what both begin and end with
		head, tail, most := 0, 0, min(len(x), len(y))
		for head < most && x[head] == y[head] {
			head++
		}
		for head+tail < most && x[len(x)-1-tail] == y[len(y)-1-tail] {
			tail++
		}
		x = slices.Concat(x[:head], []string{Any}, x[len(x)-tail:])
		y = x
	}
	numeric := func(s string) bool { return s == Number || isNumber(s) }
	for i := range x {
		switch {
		case x[i] == y[i]:
		case numeric(x[i]) && numeric(y[i]):
			x[i] = Number
		default:
			x[i] = Any
		}
	}
	return strings.Join(slices.CompactFunc(x, func(a, b string) bool { return a == Any && b == Any }), "")
}
