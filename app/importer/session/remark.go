package session

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file tells the words of a command from what a report's author has written around it.

// remarkStart matches the start of a remark or an answer after a command: an arrow, the sign of a comment, or some words in parentheses.
var remarkStart = lazyre.New(`\s+(<-+|<=+|←|-+>|=+>|→|⇒|#|//)\s+\S|\s\s+(#|//|--\s|-+>|=+>|→)\S*\s*\S|\s+\(\pL+ [^()]*\)$`)

// cutRemark splits a line into a command and the remark after it, which is empty if there is none. A sign within quotes starts no remark, and
// neither does the # in SORT's "GET #".
func cutRemark(text string) (command, remark string) {
	for _, m := range remarkStart.FindAllStringIndex(text, -1) {
		args, ok := splitArgs(text[:m[0]])
		if !ok || len(args) == 0 {
			continue
		}
		if strings.HasPrefix(strings.ToUpper(args[0]), "SORT") && strings.EqualFold(args[len(args)-1], "GET") {
			continue
		}
		return text[:m[0]], text[m[0]:]
	}
	return text, ""
}

// mayBeSentence reports whether the current line, which starts with the name of a command and has no prompt, may be prose. A reply after it shows
// that it is not.
func (r *textReader) mayBeSentence() bool {
	l := r.lines[r.at]
	text, _ := cutRemark(l.text)
	if splitCommands(text) != nil || startsWithReply(r.lines[r.at+1:]) {
		return false
	}
	if l.block > 0 {
		return hasGrammar(text) && readsAsStatement(text)
	}
	return hasGrammar(text) || (r.at > 0 && isUnfinishedSentence(r.lines[r.at-1]))
}

// isUnfinishedSentence reports whether a line is prose that the next line continues.
func isUnfinishedSentence(l line) bool {
	_, _, isPrompt := cutPrompt(l)
	isComment := strings.HasPrefix(l.text, "#") || strings.HasPrefix(l.text, "//")
	isCommand := isPrompt || hasCLICommand(l.text) || isCompleteCommand(l.text)
	isCode := l.block > 0 || isComment || isCommand || isReply(l.text) // only prose wraps onto the next line
	if isCode {
		return false
	}
	return hasGrammar(l.text) && strings.TrimRight(l.text, ".:!?*`") == l.text
}

// beforeSecret matches a text from the word after which it may have a password: in a command, a directive, an option of redis-cli or a URL.
var beforeSecret = lazyre.New(`(?is)((?:auth2?|pass(?:word|wd)?|secret|\bsetuser|\buser \S+ o(?:n|ff)|\s-a)["'\x60]?[\s=:]|(?:redis|valkey)s?://).+`)

// WithoutSecrets cuts a quotation from the input off where a password may follow.
func WithoutSecrets(text string) string { return beforeSecret.ReplaceAllString(text, "$1...") }
