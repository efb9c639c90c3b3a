package session

import (
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/base/lazyre"
)

// This file decides what a code block is as a whole: a configuration, commands without prompts, or something that is not understood.

// Config is a block with lines of a redis.conf.
type Config struct {
	Where string
	// Port is empty if the block names none.
	Port       string
	Directives [][2]string
}

// block is a code block of the input.
type block struct {
	// lines are those that are neither empty nor comments.
	lines []line
	// config is nil unless the block is a configuration.
	config *Config
	// bare is set if it has commands and no prompt.
	bare bool
	// ignored counts the lines that have led to neither a step, an answer nor a note.
	ignored int
}

func hasContent(l line) bool { return l.block > 0 && l.text != "" && !strings.HasPrefix(l.text, "#") }

// findBlocks returns the blocks by their number. The first is empty, and stands for the text outside them.
func findBlocks(lines []line) []block {
	blocks := []block{{}}
	for _, l := range lines {
		for len(blocks) <= l.block {
			blocks = append(blocks, block{})
		}
		if hasContent(l) {
			blocks[l.block].lines = append(blocks[l.block].lines, l)
		}
	}
	for i := range blocks {
		if b := &blocks[i]; b.lines != nil && !slices.ContainsFunc(b.lines, isTyped) {
			b.config = parseConfig(b.lines)
			b.bare = b.config == nil && isCompleteCommand(b.lines[0].text)
		}
	}
	return blocks
}

// isTyped reports whether a line has a command after a prompt, or as the arguments of redis-cli.
func isTyped(l line) bool {
	_, rest, ok := cutPrompt(l)
	return ok && isCommand(rest) && !strings.EqualFold(rest, "monitor") || hasCLICommand(l.text)
}

// isCompleteCommand is [isCommand] where a line may as well be output or source code. It must have the arguments that its command needs.
func isCompleteCommand(text string) bool {
	args, ok := splitArgs(text)
	if !ok || !isCommand(text) || slices.Contains(args, "=") {
		return false
	}
	c, _ := (&Action{Args: args}).Command()
	return c != nil
}

var (
	directiveName   = lazyre.New(`^[a-z][a-z0-9_-]*$`)
	knownDirectives = sync.OnceValue(commands.Directives)
)

// parseConfig returns nil unless each line has the form of a directive, and Redis knows at least half of them. Some, such as replicaof,
// are commands too, and prove nothing.
func parseConfig(lines []line) *Config {
	c, known, unknown := &Config{Where: lines[0].where()}, 0, 0
	for _, l := range lines {
		if ellipsis.MatchString(l.text) {
			continue
		}
		text, _, _ := strings.Cut(l.text, " #")
		words, ok := splitArgs(text)
		if !ok || len(words) < 2 || !directiveName.MatchString(words[0]) {
			return nil
		}
		switch {
		case !isDirective(words[0]) && KnownCommand(words[0]):
			return nil
		case !isDirective(words[0]):
			unknown++
		case !KnownCommand(words[0]):
			known++
		}
		if words[0] == "port" {
			c.Port = words[1]
		}
		c.Directives = append(c.Directives, [2]string{words[0], strings.Join(words[1:], " ")})
	}
	if known == 0 || known < unknown {
		return nil
	}
	return c
}

// configured reads a line of a configuration, and reports whether it was one.
func (r *textReader) configured(l line) bool {
	b := &r.blocks[l.block]
	if b.config != nil && l == b.lines[0] {
		r.Configs = append(r.Configs, b.config)
		r.AboutCluster = r.AboutCluster || slices.Contains(b.config.Directives, [2]string{"cluster-enabled", "yes"})
	}
	return b.config != nil
}

// ignore passes over a line. A block that has only such lines gets a note.
func (r *textReader) ignore(l line, why string) {
	if !hasContent(l) {
		return
	}
	b := &r.blocks[l.block]
	if b.ignored++; b.ignored == len(b.lines) {
		r.Note(b.lines[0].where(), "skipped: this block %s", why)
	}
}

func firstAddress(lines []line) string {
	for _, l := range lines {
		if p, _, ok := cutPrompt(l); ok && p.addr != "" {
			return p.addr
		}
	}
	return ""
}
