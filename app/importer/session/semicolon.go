package session

import (
	"strings"

	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file reads several commands on one line, as in "WATCH k; MULTI; EXEC".

// quotedOrSemicolon matches a quoted argument, or a semicolon outside one.
var quotedOrSemicolon = lazyre.New(`"(?:[^"\\]|\\.)*"|'[^']*'|;`)

// splitCommands returns the commands that semicolons separate in a text. It is nil unless there are several, and each is complete.
func splitCommands(text string) (commands [][]string) {
	if !strings.Contains(text, ";") {
		return nil
	}
	text = strings.TrimSuffix(text, ";") + ";"
	from := 0
	for _, m := range quotedOrSemicolon.FindAllStringIndex(text, -1) {
		if text[m[0]] != ';' {
			continue
		}
		args, _ := splitArgs(text[from:m[0]])
		if c, _ := (&Action{Args: args}).Command(); c == nil {
			return nil
		}
		commands, from = append(commands, args), m[1]
	}
	if len(commands) < 2 || from < len(text) {
		return nil
	}
	return commands
}

// aboutArguments matches the errors for a line that redis-cli has sent as one command, semicolons included.
var aboutArguments = lazyre.New(`(?i)syntax error|wrong number of arguments|unknown command`)

// sendSeveral adds the commands that semicolons separate in a text, and reports whether there are such.
func (r *textReader) sendSeveral(text string, p promptInfo) bool {
	commands := splitCommands(text)
	if commands == nil || r.at+1 < len(r.lines) && aboutArguments.MatchString(reported.ErrorText(r.lines[r.at+1].text)) {
		return false
	}
	r.noteCleaning(text, r.at, false)
	r.Note(r.where(), "the semicolons were taken to separate commands")
	for _, args := range commands {
		r.send(args, p)
		sent := &Action{Args: args}
		p.inMulti = sent.Is("MULTI") || p.inMulti && !sent.Is("EXEC", "DISCARD", "RESET")
	}
	return true
}
