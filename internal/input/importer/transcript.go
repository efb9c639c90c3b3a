package importer

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	// prompt captures the node, the database, the mode and the command of a line that was typed into redis-cli.
	prompt = regexp.MustCompile(
		`^(?:(?:redis|valkey) )?(not connected|[\w.:/*<>\[\]%-]*?[\w>\]])(?:\[(\d+)\])?((?:\([\w ]+\))*) ?>(?:\s*(.*))$`)
	hostAndPort = regexp.MustCompile(`^\S*:\d{1,5}$|^/\S+\.sock(et)?$`)
	monitorLine = regexp.MustCompile(`^\+?\d{9,}\.\d+ (?:\[(\d+) (\S+)\] )?(".*)$`)
	redirection = regexp.MustCompile(`^-> Redirected to slot \[(\d+)\] located at (\S+)`)
	// errorReply captures the text of an error in either group.
	errorReply = regexp.MustCompile(`^\(error\) (.*)|^-?((?:ERR|MOVED|ASK|CROSSSLOT|CLUSTERDOWN|TRYAGAIN|WRONGTYPE|EXECABORT|NO[A-Z]+) .*)`)
	anyReply   = regexp.MustCompile(
		`^(\+?(OK|PONG|QUEUED|RESET)$|\((integer|nil|empty|error|double|true|false)|\d+[)#~] |".*"$|-?\d+$|BUMPED |STILL )`)
	elapsed = regexp.MustCompile(`^\(\d+\.\d+s\)$`)
	// terminal captures the label in a line that says which client types what follows.
	terminal = regexp.MustCompile(
		`(?i)^\W*(?:(?:in|on|from|back in|then in) )?(?:client|terminal|session|connection|window|shell)[ _#-]*(\d+|[a-z])\b.{0,40}$`)
	// remark matches what people write after a command, where it cannot be an argument.
	remark = regexp.MustCompile(`\s+(<-+|<=+|←)\s.*$|\s+(#|//)\s+[^\s"'][^"']*$|\s\s+(#|//|--\s)[^"']+$`)
)

// textReader reads a transcript, a file of commands or a MONITOR log.
type textReader struct {
	*session
	lines []line
	at    int

	addr, conn string // of the redis-cli that is running
	label      string // of the terminal that the text last named
	follows    bool   // it was started with -c
	bare       bool   // lines without a prompt are commands
	last       *action
	started    int               // counts the starts of redis-cli
	variables  map[string]string // of the shell
	listing    listingReader
}

func (s *session) readText(data []byte) error {
	decoded, _, err := textfile.Decode(data)
	if err != nil {
		return err
	}
	text := string(decoded)
	if strings.ContainsRune(text, 0) {
		return fmt.Errorf("byte %d is zero: this is neither text, an append-only file nor a capture", strings.IndexByte(text, 0))
	}
	r := &textReader{session: s, lines: cleanLines(text), variables: map[string]string{}}
	typed := slices.ContainsFunc(r.lines, func(l line) bool {
		_, rest, ok := cutPrompt(l)
		return ok && isCommand(rest) && !strings.EqualFold(rest, "monitor") || hasCLICommand(l.text)
	})
	monitored := !typed && slices.ContainsFunc(r.lines, func(l line) bool { return monitorLine.MatchString(l.text) })
	// A report without prompts has its commands in code blocks, if it has any there.
	inBlocks := slices.ContainsFunc(r.lines, func(l line) bool { return l.block > 0 && isCommand(l.text) })
	switch s.format = "a file of commands"; {
	case typed:
		s.format = "a redis-cli transcript"
	case monitored:
		s.format = "a MONITOR log"
	}
	for ; r.at < len(r.lines); r.at++ {
		l := r.lines[r.at]
		if err := r.line(l, monitored, !typed && !monitored && (l.block > 0 || !inBlocks)); err != nil {
			return fmt.Errorf("%s: %w", r.where(), err)
		}
	}
	return nil
}

func (r *textReader) where() string { return "line " + strconv.Itoa(r.lines[r.at].number) }

// line reads the current line. plain says that it needs no prompt to be a command.
func (r *textReader) line(l line, monitored, plain bool) error {
	if r.listing.read(r.session, l.text, r.last) {
		return nil
	}
	if m := monitorLine.FindStringSubmatch(l.text); m != nil {
		r.monitored(m[1], m[2], m[3], monitored)
		return nil
	}
	if p, rest, ok := cutPrompt(l); ok {
		return r.typed(p, rest)
	}
	if isShell, err := r.shell(); isShell || err != nil {
		return err
	}
	switch m := redirection.FindStringSubmatch(l.text); {
	case m != nil && r.last != nil:
		next := *r.last
		next.addr, next.reply, next.redirected, next.follows = m[2], nil, true, false
		r.last.reply, r.last.blocked, r.last.follows = []string{"(error) MOVED " + m[1] + " " + m[2]}, false, false
		r.addr, r.last = m[2], &next
		r.add(&next)
	case l.text == "":
	case l.text == endOfBlock, l.text == "EOF":
		r.last, r.bare = nil, false
	case terminal.MatchString(l.text):
		r.label, r.last = strings.ToLower(terminal.FindStringSubmatch(l.text)[1]), nil
	case (plain || r.bare) && isCommand(l.text):
		return r.command(l.text, false)
	case r.last != nil && (len(r.last.reply) > 0 && !plain || isReply(l.text) || !plain && !isProse(l.text)):
		r.last.blocked = elapsed.MatchString(l.text) || r.last.blocked && !isReply(l.text)
		r.last.reply = append(r.last.reply, l.text)
	case strings.HasPrefix(l.text, "(error) ") && len(r.actions) > 0 && len(r.actions[len(r.actions)-1].reply) == 0:
		a := r.actions[len(r.actions)-1] // a report's form has a section of its own for the result
		a.reply, a.blocked = []string{l.text}, false
	case plain && !strings.HasPrefix(l.text, "#") && !strings.HasPrefix(l.text, "//"):
		r.note(r.where(), "skipped: not a command of Redis")
	case isCommand(l.text) && l.block > 0:
		r.note(r.where(), "skipped: it looks like a command, but has no prompt")
	}
	return nil
}

func isReply(text string) bool { return anyReply.MatchString(text) || errorReply.MatchString(text) }

// isCommand reports whether text starts with a command of Redis and is no sentence, such as "Set up three nodes".
func isCommand(text string) bool {
	fields := strings.Fields(text)
	if len(fields) == 0 || !knownCommand(strings.Trim(fields[0], `"`)) || isProse(text) {
		return false
	}
	if c := table.LookupName(strings.ToLower(fields[0])); c != nil && c.Container() && len(fields) > 1 {
		return c.Subs[strings.ToLower(fields[1])] != nil || fields[0] == strings.ToUpper(fields[0]) // not "cluster is down"
	}
	return true
}

func knownCommand(word string) bool {
	return !strings.Contains(word, "|") && table.LookupName(strings.ToLower(word)) != nil
}

func isProse(text string) bool {
	fields := strings.Fields(text)
	first := []rune(fields[0])
	capitalized := len(first) > 1 && unicode.IsUpper(first[0]) && unicode.IsLower(first[1])
	return capitalized && (len(fields) > 3 || strings.ContainsAny(text[len(text)-1:], ".:?!")) || strings.HasPrefix(text, "**")
}

// promptInfo is what a prompt shows. addr is empty for one that names no node.
type promptInfo struct {
	addr, db   string
	subscribed bool
}

// cutPrompt splits a line that was typed into redis-cli. A prompt without an address only counts before a command.
func cutPrompt(l line) (p promptInfo, rest string, ok bool) {
	var m []string
	if strings.Contains(l.text, ">") {
		m = prompt.FindStringSubmatch(l.text)
	}
	switch {
	case m == nil:
		return p, l.text, l.quoted && isCommand(l.text)
	case m[1] == "not connected", m[1] == "redis", m[1] == "valkey":
	case hostAndPort.MatchString(m[1]), isCommand(m[4]):
		p.addr = m[1]
	default:
		return p, "", false
	}
	p.db, p.subscribed = m[2], strings.Contains(m[3], "subscribed")
	return p, m[4], true
}

func (r *textReader) typed(p promptInfo, text string) error {
	r.addr, r.bare, r.last = cmp.Or(p.addr, r.addr), false, nil
	r.follows = false // at a prompt, redis-cli prints the redirects that it follows
	if p.db != "" {
		r.note(r.where(), noteDatabase)
	}
	return r.command(strings.TrimSuffix(text, "```"), p.subscribed)
}

const noteDatabase = "a cluster has only database 0, which is used instead"

// maxCommandLines is over how many lines a quoted argument may continue.
const maxCommandLines = 200

// command adds what was typed on the current line. subscribed says that the prompt shows a connection in subscribed mode.
func (r *textReader) command(text string, subscribed bool) error {
	if m := remark.FindStringIndex(text); m != nil && !strings.HasPrefix(strings.ToUpper(text), "SORT") {
		if _, ok := splitArgs(text[:m[0]]); ok {
			r.note(r.where(), "the end of the line was taken for a remark, not for arguments")
			text = text[:m[0]]
		}
	}
	args, ok := splitArgs(text)
	end := r.at
	for !ok && end+1 < min(len(r.lines), r.at+maxCommandLines) {
		next := r.lines[end+1]
		if end == r.at && strings.HasPrefix(next.text, "Invalid argument(s)") {
			r.note(r.where(), "skipped: redis-cli did not send it")
			return nil
		}
		if _, _, isPrompt := cutPrompt(next); isPrompt || next.text == endOfBlock || isCommand(next.text) &&
			!strings.Contains(next.text, "(") {
			break
		}
		end, text = end+1, text+"\n"+next.text
		args, ok = splitArgs(text)
	}
	if !ok {
		return fmt.Errorf("unbalanced quotes in %.60q; close the quote, and put a space after it", r.lines[r.at].text)
	}
	if len(args) > 0 {
		r.send(args, subscribed)
	}
	r.at = end
	return nil
}

func (r *textReader) send(args []string, subscribed bool) {
	times := 1
	if n, err := strconv.Atoi(args[0]); err == nil && len(args) > 1 && n > 0 { // redis-cli repeats the command
		times, args = n, args[1:]
	}
	switch strings.ToLower(args[0]) {
	case "quit", "exit", "^c", "^d":
		r.reconnect()
		return
	case "clear", "help", "?", "connect", "...":
		return
	}
	if !knownCommand(args[0]) {
		r.note(r.where(), "Redis has no command %.40q; the case will record its error", args[0])
	}
	// A client that waits cannot type, so this must be another one.
	for _, a := range slices.Backward(r.actions) {
		if a.addr != r.addr || a.conn != r.conn+r.label {
			continue
		}
		if a.is("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE") && !subscribed && !strings.HasSuffix(strings.ToUpper(args[0]), "SUBSCRIBE") &&
			a.failure() == "" || a.blocked && a.mayBlock() && r.label == "" {
			r.reconnect()
		}
		break
	}
	r.repeat(action{where: r.where(), addr: r.addr, conn: r.conn + r.label, args: args, blocked: true, follows: r.follows}, times)
}

// maxRepeats limits the repetitions of one command.
const maxRepeats = 100

func (r *textReader) repeat(a action, times int) {
	if times > maxRepeats || times < 1 {
		r.note(a.where, "the command is repeated only %d times", maxRepeats)
		times = maxRepeats
	}
	for range times {
		r.last = new(a)
		r.add(r.last)
	}
}

func (r *textReader) reconnect() {
	r.started++
	r.conn, r.last = "cli"+strconv.Itoa(r.started)+"/", nil
}

func splitArgs(text string) (args []string, ok bool) {
	words, ok := resp.SplitArgs([]byte(text))
	for _, w := range words {
		args = append(args, string(w))
	}
	return args, ok
}

// monitored reads a line of MONITOR's output. It only counts where no typed commands could duplicate it.
func (r *textReader) monitored(db, client, text string, counts bool) {
	args, ok := splitArgs(text)
	switch {
	case !counts:
		r.note(r.where(), "skipped: MONITOR's output in a transcript that has typed commands")
	case client == "lua": // the script is run again
	case !ok:
		r.note(r.where(), "skipped: the line is cut off")
	default:
		if db != "" && db != "0" {
			r.note(r.where(), noteDatabase)
		}
		r.add(&action{where: r.where(), addr: r.addr, conn: client, args: args, blocked: true})
	}
	r.last = nil
}
