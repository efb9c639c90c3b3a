package session

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// markQuotations decides what "> " means before the name of a command. In code, or with a reply after it, it is a prompt. Otherwise it
// is a Markdown quotation if the line reads as prose, or if the report's prompts look different.
func markQuotations(lines []line) {
	var doubtful []int
	hasBarePrompt := false
	for i, l := range lines {
		switch {
		case !l.quoted || !isCommand(l.text) || hasNamedPrompt(l):
		case l.block > 0 || startsWithReply(lines[i+1:]):
			hasBarePrompt = true
		default:
			doubtful = append(doubtful, i)
		}
	}
	onlyNamedPrompts := !hasBarePrompt && slices.ContainsFunc(lines, hasNamedPrompt)
	for _, i := range doubtful {
		wrapped := i > 0 && endsInMidSentence(lines[i-1])
		lines[i].quotation = onlyNamedPrompts || wrapped || readsAsSentence(lines[i].text)
	}
}

// hasNamedPrompt reports whether a line has a prompt that is more than ">".
func hasNamedPrompt(l line) bool {
	_, _, ok := cutPrompt(line{text: l.text})
	return ok
}

// startsWithReply reports whether the first line that is not blank is output of redis-cli.
func startsWithReply(lines []line) bool {
	at := slices.IndexFunc(lines, func(l line) bool { return l.text != "" })
	if at < 0 {
		return false
	}
	text := lines[at].text
	if isReply(text) || redirection.MatchString(text) || LostConnection.MatchString(text) {
		return true
	}
	if at > 0 || lines[at].quoted { // a plain word here could be a heading, or the rest of the quotation
		return false
	}
	node, _ := nodesLine(text)
	return node != nil || status.MatchString(text) || infoLine.MatchString(text)
}

var (
	quotedArgument = lazyre.New(`(?:^|\s)(?:"(?:[^"\\]|\\.)*"?|'[^']*'?)`)
	// grammarWord matches words that are common in sentences and rare in commands. It leaves out "a", "on", "to", "and" and "not", which are common
	// arguments too.
	grammarWord = lazyre.New(`^(the|an|is|are|was|were|be|has|have|does|doesn't|will|would|should|must|can|cannot|may|it|its|that|which|when|` +
		`if|of|for|with|only|never|always|returns|sets|removes|deletes|fails|works)[,.:;]?$`)
	endOfSentence = lazyre.New(`\pL[.!]$`)
)

// minSentenceWords is the number of words from which a valid command may be taken for a sentence. "SET it works" has fewer, and stays a command.
const minSentenceWords = 4

// readsAsSentence reports whether a text that starts with the name of a command is prose.
func readsAsSentence(text string) bool {
	text, _ = cutRemark(text)
	if args, ok := splitArgs(text); ok {
		if c, _ := (&Action{Args: args}).Command(); c == nil { // a report about a wrong number of arguments would show the error
			return true
		}
	}
	return hasGrammar(text)
}

// hasGrammar reports whether the words outside of quotes look like English.
func hasGrammar(text string) bool {
	text = quotedArgument.ReplaceAllString(text, "")
	words := strings.Fields(text)
	return len(words) >= minSentenceWords && (slices.ContainsFunc(words, grammarWord.MatchString) || endOfSentence.MatchString(text))
}

// endsInMidSentence reports whether a line is quoted prose that the next line continues.
func endsInMidSentence(l line) bool {
	if _, _, isPrompt := cutPrompt(l); isPrompt || !l.quoted || isReply(l.text) {
		return false
	}
	return hasGrammar(l.text) && strings.TrimRight(l.text, ".:!?") == l.text
}
