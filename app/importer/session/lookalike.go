package session

import (
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file finds what looks like a command or a redis.conf directive in a line of a bug report that was read as prose, so that no step is
// lost without a note to the user.

var (
	// setOff captures text in backticks, in <code>, in bold or in double quotes.
	setOff = lazyre.New("`([^`]+)`|<code>(.+?)</code>|\\*\\*(.+?)\\*\\*|\"([^\"]+)\"")
	// separator matches what ends a label, a list mark or a cell of a table.
	separator = lazyre.New(`:\**\s+|\s*\|\s*|\s(?:[-–—→]|[-=]>)\s|^(?:\(?\w{1,2}\)|\[[ xX]\]|•)\s+|</?(?:li|p|td|br)\s*/?>`)
	// ordered captures the rest of a sentence such as "Then run SET k v on the master".
	ordered = lazyre.New(`\b(?i:runs?|ran|running|sends?|sent|execut\w+|issu\w+|calls?|called|typed?|do|does|did|then) ([A-Z]{3,}\b.*)`)
	// setting captures the name and the value in "maxmemory 1gb", "--maxmemory=1gb" and "maxmemory: 1gb".
	setting = lazyre.New(`^(?:--)?([a-z][a-z0-9_-]*)(?:\s*[=:]\s*|\s+)(\S.*)$`)
	// assigned captures a name to which a sentence gives a value, as in "set maxmemory to 1gb" or "with appendonly yes".
	assigned = lazyre.New("(?i:set\\w* `?([a-z0-9-]+)`? to\\b)|([a-z0-9-]+)`?(?: (?:is )?set to\\b|\\s*=|:? `?(?:yes|no|\\d\\w*)\\b)|" +
		"`([a-z0-9-]+)`(?::| is| to) |((?:[a-z0-9]+-)+[a-z0-9]+) [a-z]+-")
	startsServer = lazyre.New(`\b(redis|valkey)-server\s+\S`)
)

// noteLookalikes adds a note for whatever looks like a command or a redis.conf directive in a line that is otherwise ignored, and reports
// whether it has found any. taken are the parts of the line that have already become steps.
func (r *textReader) noteLookalikes(l line, taken []string) (found bool) {
	for _, part := range partsOf(l.text) {
		switch {
		case slices.ContainsFunc(taken, func(t string) bool { return strings.Contains(t, part) || strings.Contains(part, t) }):
			continue
		case looksLikeCommand(part):
			r.skip(part, "it looks like a command, but has no prompt")
		case looksLikeDirective(part):
			r.skip(part, "it looks like a directive, but is not in a block with a configuration")
		default:
			continue
		}
		found, taken = true, append(taken, part)
	}
	for _, m := range assigned.FindAllStringSubmatch(l.text, -1) {
		name := strings.Join(m[1:], "")
		if isDirective(name) && !isOrdinaryWord(name) && !slices.ContainsFunc(taken, func(t string) bool { return strings.Contains(t, name) }) {
			r.skip(name, "it looks like a directive, but is not in a block with a configuration")
			found, taken = true, append(taken, name)
		}
	}
	return found
}

// skip notes that a part of the current line is left out. The note quotes the part, and so is not merged with the notes of other lines.
func (r *textReader) skip(part, why string) {
	r.Note(r.where(), "skipped: %s: %.60q", why, WithoutSecrets(part))
}

// partsOf returns the parts of a line that may be a command or a redis.conf directive.
func partsOf(text string) (parts []string) {
	if isCompleteCommand(text) && !hasGrammar(text) {
		return []string{text}
	}
	for _, m := range setOff.FindAllStringSubmatch(text, -1) {
		parts = append(parts, strings.Join(m[1:], ""))
	}
	parts = append(parts, separator.Split(text, -1)...)
	if m := ordered.FindStringSubmatch(text); m != nil {
		parts = append(parts, m[1])
	}
	for i, part := range parts {
		parts[i] = strings.TrimRight(strings.Trim(part, " `*"), ".,;")
	}
	return slices.DeleteFunc(parts, func(part string) bool { return part == "" })
}

// looksLikeCommand reports whether text is a complete command, alone, after a prompt or as the arguments of redis-cli. A single word must be
// in capitals, because "time" and "role" are English too.
func looksLikeCommand(text string) bool {
	name, _, hasArguments := strings.Cut(text, " ")
	switch {
	case isTyped(line{text: text}):
		return true
	case name == strings.ToUpper(name):
		return isCompleteCommand(text) || hasArguments && isCommand(text) && !readsAsStatement(text)
	}
	return hasArguments && isCompleteCommand(text) && !hasGrammar(text)
}

// readsAsStatement reports whether the word after the name of a command makes the text a statement about it, as in "GET returns nil".
func readsAsStatement(text string) bool { return grammarWord.MatchString(strings.Fields(text)[1]) }

// looksLikeDirective reports whether text gives a redis.conf directive a value, or starts a server with arguments.
func looksLikeDirective(text string) bool {
	m := setting.FindStringSubmatch(text)
	setsDirective := m != nil && isDirective(m[1]) && !hasGrammar(text)
	passesOptions := startsServer.MatchString(text) && strings.Contains(text, " --")
	return setsDirective || passesOptions
}

func isDirective(name string) bool { return slices.Contains(knownDirectives(), name) }

// isOrdinaryWord reports whether the name of a redis.conf directive is also common in prose, where it need not mean the directive, as in "on
// port 7000".
func isOrdinaryWord(name string) bool {
	return slices.Contains([]string{"port", "save", "bind", "dir", "user", "include", "replicaof", "slaveof"}, name)
}
