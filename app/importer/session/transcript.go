package session

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/slotdiff/slotdiff/app/importer/shell"
	"github.com/slotdiff/slotdiff/app/recording/reported"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var (
	// prompt captures the node, the database, the mode and the command of a line that was typed into redis-cli.
	prompt = lazyre.New(
		`^(?:(?:redis|valkey) )?(not connected|[\w.:/*<>\[\]%-]*?[\w>\]])(?:\[(\d+)\])?((?:\([\w ]+\))*) ?>(?:\s*(.*))$`)
	hostAndPort = lazyre.New(`^\S*:\d{1,5}$|^/\S+\.sock(et)?$`)
	redirection = lazyre.New(`^-> Redirected to slot \[(\d+)\] located at (\S+)`)
	// crashReport matches the log of a server that has crashed, and aboutCrash the words with which a person describes a crash.
	crashReport = lazyre.New(`BUG REPORT START|crashed by signal|ASSERTION FAILED|Guru Meditation|ERROR: \w+Sanitizer|Segmentation fault`)
	aboutCrash  = lazyre.New(`(?i)crash|segfault|panic|\bdie[sd]\b`)
)

// textReader reads a transcript, a file of commands or a MONITOR log.
type textReader struct {
	*Session
	lines  []line
	blocks []block
	// firstAddr returns the node of the first prompt that names one, or "".
	firstAddr func() string
	at        int

	terminals
	naming
	output  output // of the line that was typed last
	shell   shell.Shell
	listing ListingReader
	monitor monitorReader
	pause   time.Duration // how long the shell has slept since the last command

	// wishRank is the [rank] of the heading of the current section if that section is on the expected behavior, and otherwise zero. wished is set if that
	// section is skipped, because commands precede it.
	wishRank int
	wished   bool
}

// ReadText reads a transcript, a file of commands or a MONITOR log.
func (s *Session) ReadText(data []byte) error {
	decoded, _, err := textfile.Decode(data)
	if err != nil {
		return err
	}
	text := string(decoded)
	if strings.ContainsRune(text, 0) {
		return fmt.Errorf("byte %d is zero: this is neither text, an append-only file nor a capture", strings.IndexByte(text, 0))
	}
	r := &textReader{Session: s, lines: cleanLines(text), terminals: newTerminals(), naming: newNaming()}
	r.shell = shell.Shell{Substitute: r.substitute, Commands: commandsOf, Note: func(text string) { r.Note(r.where(), "%s", text) }}
	markQuotations(r.lines)
	r.ShowsCrash = crashReport.MatchString(text)
	r.AboutCrash = r.ShowsCrash || aboutCrash.MatchString(text)
	r.showsMulti = strings.Contains(text, "(TX)")
	r.blocks, r.firstAddr = findBlocks(r.lines), sync.OnceValue(func() string { return firstAddress(r.lines) })
	typed := slices.ContainsFunc(r.lines, isTyped)
	monitored := !typed && slices.ContainsFunc(r.lines, func(l line) bool { return monitorLine.MatchString(l.text) })
	// A report without prompts has its commands in code blocks, if it has any there.
	inBlocks := slices.ContainsFunc(r.lines, func(l line) bool { return l.block > 0 && r.blocks[l.block].config == nil && isCommand(l.text) })
	switch s.Format = "a file of commands"; {
	case typed:
		s.Format = "a redis-cli transcript"
	case monitored:
		s.Format = "a MONITOR log"
	}
	for ; r.at < len(r.lines); r.at++ {
		r.respellRawReply()
		l := r.lines[r.at]
		plain := !monitored && (r.blocks[l.block].bare || !typed && (l.block > 0 || !inBlocks))
		if err := r.line(l, monitored, plain); err != nil {
			return fmt.Errorf("%s: %w", r.where(), err)
		}
	}
	r.closeOutput()
	r.endScript()
	r.resolveNames()
	r.noteUnclearCaptions()
	r.separateMachines()
	r.mergeComparison()
	r.mergeRepeats()
	r.inferProtocols()
	return nil
}

func (r *textReader) where() string { return r.lines[r.at].where() }

// line reads the current line. monitored is set if the input is a MONITOR log, and plain if the line needs no prompt to be a command.
func (r *textReader) line(l line, monitored, plain bool) error {
	if m := monitorLine.FindStringSubmatch(l.text); m != nil {
		r.monitored(m[1], m[2], m[3], monitored)
		return nil
	}
	if r.isWish(l) || r.configured(l) || r.output.isField(l.text) && r.output.take(l.text) || r.listed(l.text) {
		return nil
	}
	if text, ok := strings.CutPrefix(l.text, InstructionPrefix); ok {
		return r.instruction(text)
	}
	if l.quotation {
		r.closeOutput()
		r.skip(l.text, "it was taken for a quotation; if it is a command, put it in a code block")
		r.prose(l, false, false)
		return nil
	}
	if p, rest, ok := cutPrompt(l); ok {
		return r.typed(p, rest)
	}
	if isShell, err := r.shellLine(); isShell || err != nil {
		return err
	}
	wasGap := r.output.gap
	switch m := redirection.FindStringSubmatch(l.text); {
	case m != nil && len(r.output.actions) > 0:
		r.redirected(m[1], m[2])
	case l.text == "":
		r.output.gap = true
	case l.text == endOfBlock:
		r.closeOutput()
		r.current.bare = false
	case (plain || r.current.bare) && isCommand(l.text) && !l.fromRaw && !r.output.expects(l.text):
		if r.mayBeSentence() {
			r.closeOutput()
			r.skip(l.text, "it may be part of a sentence; if it is a command, put a prompt such as \"redis>\" before it")
			return nil
		}
		if r.blocks[l.block].bare && r.current.addr == "" {
			r.current.addr = r.firstAddr()
		}
		return r.command(l.text, promptInfo{})
	case r.output.take(l.text):
	case reported.ErrorText(l.text) != "" && len(r.Actions) > 0 && r.Actions[len(r.Actions)-1].awaitsReply():
		r.closeOutput()
		a := r.Actions[len(r.Actions)-1] // a report's template often has the result in a separate section
		a.Reply, a.Blocked = []string{l.text}, false
	default:
		follows := len(r.output.actions) > 0 && len(r.output.lines) == 0 && !wasGap && l.block > 0
		r.closeOutput()
		r.prose(l, plain, follows)
	}
	return nil
}

// listed reads a line of a listing, and reports whether it was one.
func (r *textReader) listed(text string) bool {
	var asked *Action
	if n := len(r.output.actions); n > 0 {
		asked = r.output.actions[n-1]
	}
	return r.listing.Read(r.Session, r.where(), text, asked)
}

// redirected handles a "-> Redirected to slot" line of redis-cli -c. The last command gets a MOVED error as its reply, and is added again for the node at
// addr. An interactive redis-cli stays connected to that node.
func (r *textReader) redirected(slot, addr string) {
	if len(r.output.actions) > 1 { // the case follows the redirects of these commands by itself
		return
	}
	last := r.output.actions[0]
	next := *last
	last.Reply, last.Blocked, last.Follows = []string{"(error) MOVED " + slot + " " + addr}, false, false
	next.Addr, next.Redirected, next.Follows, next.Hints, next.Pause = addr, true, false, 0, 0
	next.Mentions = nil
	if !r.output.oneShot {
		r.current.quit()
		r.current.addr = addr
		c := r.connect(r.current)
		next.Conn, c.last = c.id, &next
	}
	r.Add(&next)
	r.AboutCluster, r.machines[&next] = true, r.machines[last]
	r.output = output{actions: []*Action{&next}, raw: r.output.raw, oneShot: r.output.oneShot}
}

// isCommand reports whether text starts with a command of Redis and is no sentence, such as "Set up three nodes".
func isCommand(text string) bool {
	if splitCommands(text) != nil && !isProse(text) {
		return true
	}
	fields := strings.Fields(text)
	if len(fields) == 0 || !KnownCommand(strings.Trim(fields[0], `"`)) || isProse(text) {
		return false
	}
	if c := table.LookupName(strings.ToLower(fields[0])); c != nil && c.Container() && len(fields) > 1 {
		return c.Subs[strings.ToLower(fields[1])] != nil || fields[0] == strings.ToUpper(fields[0]) // not "cluster is down"
	}
	return true
}

// KnownCommand reports whether a word is the name of a Redis command.
func KnownCommand(word string) bool {
	return !strings.Contains(word, "|") && table.LookupName(strings.ToLower(word)) != nil
}

func isProse(text string) bool {
	fields := strings.Fields(text)
	first := []rune(fields[0])
	capitalized := len(first) > 1 && unicode.IsUpper(first[0]) && unicode.IsLower(first[1])
	return capitalized && (len(fields) > 3 || strings.ContainsAny(text[len(text)-1:], ".:?!")) || strings.HasPrefix(text, "**")
}

// promptInfo is what a prompt shows. addr is empty if the prompt names no node. terminal is empty unless the prompt names a client, as "client1>" does.
type promptInfo struct {
	addr, terminal string
	// product is the prompt if that is only "redis" or "valkey".
	product             string
	db                  uint16
	inMulti, subscribed bool
}

// cutPrompt splits a line that was typed into redis-cli into its prompt and the rest. A prompt that is only a name, such as "replica>", counts only if a
// command follows it.
func cutPrompt(l line) (p promptInfo, rest string, ok bool) {
	var m []string
	if strings.Contains(l.text, ">") {
		m = prompt.FindStringSubmatch(l.text)
	}
	switch {
	case m == nil:
		return p, l.text, l.quoted && !l.quotation && isCommand(l.text)
	case m[1] == "not connected":
	case m[1] == "redis", m[1] == "valkey":
		p.product = m[1]
	case clientPrompt.MatchString(m[1]) && isCommand(m[4]):
		p.terminal = clientPrompt.FindStringSubmatch(m[1])[1]
	case hostAndPort.MatchString(m[1]), isCommand(m[4]):
		p.addr = m[1]
	default:
		return p, "", false
	}
	db, _ := strconv.ParseUint(m[2], 10, 16) // it is 0 if the prompt shows none
	p.db, p.inMulti, p.subscribed = uint16(db), strings.Contains(m[3], "TX"), strings.Contains(m[3], "subscribed")
	return p, m[4], true
}

func (r *textReader) typed(p promptInfo, text string) error {
	r.closeOutput()
	if p.terminal != "" {
		r.switchTo(p.terminal)
	}
	t := r.current
	if p.addr != "" {
		t.addr = r.nodeOf(p.addr)
	}
	t.bare = false
	t.follows = false // at a prompt, redis-cli prints the redirects that it follows
	return r.command(strings.TrimSuffix(text, "```"), p)
}

// maxCommandLines is the largest number of lines that one command may span, for example with a quoted argument that has line breaks.
const maxCommandLines = 200

// command adds what was typed on the current line.
func (r *textReader) command(text string, p promptInfo) error {
	r.closeOutput()
	text, remark := cutRemark(text)
	if remark != "" {
		r.Note(r.where(), "the end of the line was taken for a remark, not for arguments")
		if parseCaption(remark) != nil && p.addr == "" && (r.caption == nil || r.followed) {
			r.setCaption(&caption{})
		}
	}
	if r.sendSeveral(text, p) {
		return nil
	}
	args, ok := splitArgs(text)
	end := r.at
	for !ok && end+1 < min(len(r.lines), r.at+maxCommandLines) {
		next := r.lines[end+1]
		if end == r.at && strings.HasPrefix(next.text, "Invalid argument(s)") {
			r.Note(r.where(), "skipped: redis-cli did not send it")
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
		return fmt.Errorf("unbalanced quotes in %.60q; close the quote, and put a space after it", WithoutSecrets(r.lines[r.at].text))
	}
	if len(args) > 0 {
		r.noteCleaning(text, end, false)
		r.send(args, p)
	}
	r.at = end
	return nil
}

func (r *textReader) send(args []string, p promptInfo) {
	t, times := r.current, 1
	if n, err := strconv.Atoi(args[0]); err == nil && len(args) > 1 && n > 0 { // redis-cli repeats the command
		times, args = n, args[1:]
	}
	switch strings.ToLower(args[0]) {
	case "quit", "exit", "^c", "^d":
		t.quit()
		return
	case "connect":
		t.quit()
		t.addr = strings.Join(args[1:], ":")
		return
	case "clear", "help", "?":
		return
	case "...":
		r.Note(r.where(), "the report leaves out commands here")
		return
	}
	if !r.followed { // a caption applies only once, because a redirect or another terminal may change the node afterwards
		t.addr, r.followed = cmp.Or(r.nodeOf(""), t.addr), true
	}
	c := r.clientAt(p, args)
	r.output.raw = t.raw
	a := Action{Addr: t.addr, Conn: c.id, Args: args, Follows: t.follows, DB: p.db, ShowsDB: p.addr != "", product: p.product}
	c.last = r.repeat(a, times, t.machine)
}

// maxRepeats limits the repetitions of one command.
const maxRepeats = 100

// repeat adds a command that was typed on the current line, and returns its last repetition.
func (r *textReader) repeat(a Action, times int, machine string) (last *Action) {
	a.Where, a.Blocked, a.Typed = r.where(), true, true
	r.changesRoles = r.changesRoles || a.Is("CLUSTER FAILOVER", "FAILOVER")
	if !KnownCommand(a.Args[0]) {
		r.Note(a.Where, "Redis has no command %.40q; the case will record its error", a.Args[0])
	}
	if times > maxRepeats || times < 1 {
		r.Note(a.Where, "the command is repeated only %d times", maxRepeats)
		times = maxRepeats
	}
	for range times {
		last = new(a)
		last.Pause, r.pause = r.pause, 0
		if r.Add(last) && machine != "" {
			r.machines[last] = machine
		}
		r.output.actions = append(r.output.actions, last)
	}
	return last
}

func splitArgs(text string) (args []string, ok bool) {
	words, ok := resp.SplitArgs([]byte(text))
	for _, w := range words {
		args = append(args, string(w))
	}
	return args, ok
}
