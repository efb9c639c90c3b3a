package cause

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/slotdiff/slotdiff/harness/verdict"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// quotedRedirect matches a redirect with its slot and address, wherever in an error it is.
var quotedRedirect = lazyre.New(`\b(?:MOVED|ASK)\b(?: \S+){0,2}`)

// sameError reports whether two lines are errors that a client cannot tell apart unless it reads their sentences: they have the same code,
// and the same slot and address in any redirect that they hold.
func sameError(want, got string) bool {
	if len(got) > maxLine || lineClass(got) == causekey.UnknownCommand && lineClass(want) != causekey.UnknownCommand {
		return false
	}
	want, got = errorText(want), errorText(got)
	wantCode, _ := causekey.ErrorCode(want)
	gotCode, _ := causekey.ErrorCode(got)
	return wantCode != "" && wantCode == gotCode &&
		slices.Equal(quotedRedirect.FindAllString(want, -1), quotedRedirect.FindAllString(got, -1))
}

// wrongWords returns the parts of a reworded error: each word that only one sentence has, and the order of the others if that differs. So
// a sentence has only parts of another if it is closer to the reference's. The end of a long sentence is one word.
func wrongWords(want, got string, path []int) (out []causekey.Part) {
	const maxWords = 48
	numbered := func(line string) (words []string) {
		seen := map[string]int{}
		for _, word := range strings.SplitN(errorText(line), " ", maxWords) {
			seen[word]++
			words = append(words, word+" "+strconv.Itoa(seen[word]))
		}
		return words
	}
	w, g, lacks, extra := partition(numbered(want), numbered(got), func(word string) string { return word })
	if !slices.Equal(w, g) {
		extra = append(extra, strings.Join(g, " "))
	}
	for _, word := range append(lacks, extra...) {
		out = append(out, causekey.Part{Size: causekey.Slight, Value: fingerprint(fmt.Sprint(path), want, word)})
	}
	return out
}

// saysMissing reports whether a line is the refusal of an unknown command, or quotes one, as a script does, in one of the phrases.
func saysMissing(line string, phrases []string) bool {
	lower := strings.ToLower(safetext.Prefix(line, maxLine))
	return lineClass(line) == causekey.UnknownCommand || slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(lower, phrase) })
}

// ofSyntax matches an error about the form of a call. One that calls anything else unknown, such as a node, refuses no option.
var ofSyntax = lazyre.New(`(?i)command|option|argument|parameter|syntax|supported|implemented`)

// errorText returns a line without its indentation, and without the quotes that the text form puts around unusual errors.
func errorText(line string) string {
	line = strings.TrimLeft(line, " ")
	if text, isError := strings.CutPrefix(line, "-"); isError {
		if unquoted, err := strconv.Unquote(text); err == nil {
			return "-" + unquoted
		}
	}
	return line
}

// missing returns the command of a part if the target does not have it and the reference does, and otherwise "".
func (p *part) missing(step *verdict.Step) string {
	if len(p.got) != 1 || len(p.want) == 0 || lineClass(p.want[0]) == causekey.UnknownCommand {
		return ""
	}
	name := causekey.Key{Subject: p.name}.Command()
	wantCode, _ := causekey.ErrorCode(p.want[0])
	// Many servers have one sentence for a subcommand that they lack and for one with wrong arguments.
	doubtful := wantCode == "ERR" && strings.Contains(name, " ")
	if name == "" || name[0] >= 'a' || lineClass(p.got[0]) != causekey.UnknownCommand && (!step.Target.NoCommand || doubtful) {
		return ""
	}
	return name
}

// uncodedError returns the key of a piece in which the target gives an error without a code, if the exact key does not show that this is an error.
// Otherwise it returns the zero key.
func uncodedError(exact causekey.Key, p *piece) causekey.Key {
	if code, isError := causekey.ErrorCode(errorText(p.got)); !isError || code != "" {
		return causekey.Key{}
	}
	key := causekey.Parse(exact.String())
	place, hidden := strings.CutSuffix(key.Got, anyAnswer)
	if !hidden && lineClass(p.got) == emptyError {
		place, hidden = strings.CutSuffix(key.Got, emptyError)
	}
	if !hidden || key.Want == "" {
		return causekey.Key{}
	}
	key.Got = place + "-(no code)"
	return key
}
