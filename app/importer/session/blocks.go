package session

import (
	"slices"
	"strings"
	"sync"

	"github.com/slotdiff/slotdiff/fixtures/commands"
	"github.com/slotdiff/slotdiff/internal/lazyre"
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
	// lines has the block's lines, without blank lines and comments.
	lines []line
	// config is nil unless the block is a configuration.
	config *Config
	// bare is set if the block has commands without prompts.
	bare bool
	// ignored counts the lines that have led to neither a step, an answer nor a note.
	ignored int
}

func hasContent(l line) bool { return l.block > 0 && l.text != "" && !strings.HasPrefix(l.text, "#") }

// findBlocks returns the code blocks, indexed by their number. The block at index 0 is empty, and stands for the text outside all blocks.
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

// isCompleteCommand is a stricter [isCommand], for a line that could also be output or source code. The line must have a valid number of arguments for its
// command, and none of them may be "=", as in "keys = 5".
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

// parseConfig reads lines as a redis.conf. It returns nil unless each line has the form of a directive, and Redis knows at least half of the names. A name
// that is also a command, such as replicaof, is not counted, because it does not show that the block is a configuration.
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

// configured reports whether a line is in a block that is a redis.conf. At the block's first line, it adds the configuration to the session.
func (r *textReader) configured(l line) bool {
	b := &r.blocks[l.block]
	if b.config != nil && l == b.lines[0] {
		r.Configs = append(r.Configs, b.config)
		r.AboutCluster = r.AboutCluster || slices.Contains(b.config.Directives, [2]string{"cluster-enabled", "yes"})
	}
	return b.config != nil
}

// ignore skips a line. If all lines of a code block are skipped, the user gets a note, in which why completes "this block ...".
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
