package session

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/slot"
)

// Hint is a set of changes to a cluster, such as a failover, that the prose of a report mentions. A hint alone never adds a step to the case. It only
// explains why two answers in the report differ.
type Hint uint8

// The changes that prose can speak of.
const (
	HintFailOver Hint = 1 << iota
	HintStop
	HintStart
	HintMove
)

// Mention is a place at which prose speaks of a change.
type Mention struct {
	Hint  Hint
	Where string
}

var hintWords = []struct {
	Hint
	*lazyre.Regexp
}{
	{HintFailOver, lazyre.New(`(?i)fail(s|ed|ing)?[ -]?over|promot|t(akes?|ook) over|\belect|bec[ao]mes? (the |a )?(new )?(master|primary)`)},
	{HintStop, lazyre.New(`(?i)\b(kill|shut(s|ting)? ?down|stop|(go|goes|went|is|was|brought|take|took|bring)( \w+){0,3} down\b)`)},
	{HintStart, lazyre.New(`(?i)restart|start.* again|c[ao]mes? back|br(ing|ought).* (up|back)\b|rejoin`)},
	{HintMove, lazyre.New(`(?i:migrat|reshard|rebalanc)|[Mm]ov(e|es|ed|ing) .*slot|[Ss]lot.* mov`)},
}

var aboutReplica = lazyre.New(`(?i)\b(replica|slave)s?\b`)

// prose reads a line that is neither a command nor a reply. plain is set if a command would need no prompt at this place in the input. follows is set if
// the line comes right after a command, where the reply would be.
func (r *textReader) prose(l line, plain, follows bool) {
	r.AboutReplica = r.AboutReplica || aboutReplica.MatchString(l.text)
	for _, w := range hintWords {
		if w.MatchString(l.text) {
			r.hint(w.Hint)
		}
	}
	isLabel := r.label(l.text)
	if isLabel {
		r.resume()
	}
	if r.readCaption(l, isLabel) {
		isLabel = isLabel || r.caption.isLabel
	}
	if !isLabel && certainReply.MatchString(l.text) {
		r.Note(r.where(), "this answer follows no command, so record cannot check it")
		return
	}
	var taken []string
	if plain || isLabel && labeledCommand.MatchString(l.text) {
		taken = r.inlineCommands(l.text)
	}
	isComment := strings.HasPrefix(l.text, "#") || strings.HasPrefix(l.text, "//")
	switch {
	case !l.quotation && r.noteLookalikes(l, taken), isLabel, taken != nil:
	case plain && !isComment:
		r.Note(r.where(), "skipped: not a command of Redis")
	case isCommand(l.text) && l.block > 0:
		r.skip(l.text, "it looks like a command, but has no prompt")
	case follows && !strings.HasPrefix(l.text, "#"):
		r.Note(r.where(), "this was not taken for the answer to the command before it")
	default:
		r.ignore(l, "has no command, answer or configuration")
	}
}

var (
	codeSpan = lazyre.New("`([^`]+)`")
	// labeledCommand matches a line that has only a label and code, such as "Client A: `SUBSCRIBE news`".
	labeledCommand = lazyre.New("^[^`]+:\\**\\s*`[^`]+`[.,;]?$")
)

// inlineCommands adds the commands that a line has in backticks, and returns them. Within a sentence, only a command with arguments counts, because a name
// alone, as in "`FLUSHALL` is slow", may just be the sentence's topic.
func (r *textReader) inlineCommands(text string) (taken []string) {
	alone := labeledCommand.MatchString(text)
	for _, m := range codeSpan.FindAllStringSubmatch(text, -1) {
		args, _ := splitArgs(m[1])
		c, _ := (&Action{Args: args}).Command()
		isOne := c != nil && (len(args) > 1 || alone && looksLikeCommand(m[1]))
		if !isOne && splitCommands(m[1]) == nil {
			continue
		}
		r.Note(r.where(), "a command was taken from within a sentence")
		r.closeOutput()
		if !r.sendSeveral(m[1], promptInfo{}) {
			r.noteCleaning(m[1], r.at, false)
			r.send(args, promptInfo{})
		}
		taken = append(taken, m[1])
	}
	return taken
}

// hint records that the current line mentions a change to the cluster. It ignores a mention before the first command or listing, where prose describes the
// bug rather than a step.
func (r *textReader) hint(h Hint) {
	if len(r.Actions)+len(r.Listings) == 0 {
		return
	}
	r.Hints |= h
	r.Mentions = append(r.Mentions, Mention{h, r.where()})
	if r.Hinted[h] == "" {
		r.Hinted[h] = r.where()
	}
}

var (
	heading = lazyre.New(`^(#{1,6} +\S.*|\*\*.+\*\*:?|[A-Z][\w ]{3,30}:)$`)
	// wish matches the start of a section on the expected behavior. mayWish matches words that start such a section only if the line is a heading or ends
	// with a colon: "Expected OK, but it fails" is only a sentence.
	wish = lazyre.New(
		`(?i)^[\W\d_]*(expected\W*$|(the )?(expected|desired)( \w+){0,2} (behaviou?r|result|output|outcome)|what (did you|i|you) expect)`)
	mayWish = lazyre.New(`(?i)^[\W\d_]*(expect(ed|ation)|desired|what should)`)
	// fact matches the start of a section on what did happen.
	fact = lazyre.New(`(?i)^[\W\d_]*(the )?(actual|observed|current (behaviou?r|result|output)|(steps )?to reproduce)\b`)
)

// rank returns the level of a heading, where 1 is the highest: 1 to 6 for Markdown's headings, 7 for bold text, and 8 for plain text.
func rank(heading string) int {
	switch level := len(heading) - len(strings.TrimLeft(heading, "#")); {
	case level > 0:
		return level
	case strings.HasPrefix(heading, "**"):
		return 7
	}
	return 8
}

// isWish reports whether a line must be skipped because it is in a section on the expected behavior, whose answers no server gave. Such a section is
// skipped only if commands precede it. A subheading does not end the section.
func (r *textReader) isWish(l line) bool {
	switch isHeading := heading.MatchString(l.text); {
	case l.block > 0:
	case wish.MatchString(l.text), mayWish.MatchString(l.text) && (isHeading || strings.HasSuffix(l.text, ":")):
		if r.wishRank == 0 || rank(l.text) <= r.wishRank {
			r.wishRank, r.wished = rank(l.text), len(r.Actions) > 0
			r.closeOutput()
		}
	case isHeading && rank(l.text) <= r.wishRank, fact.MatchString(l.text):
		r.wishRank, r.wished = 0, false
	}
	if r.wishRank == 0 {
		return false
	}
	switch _, rest, ok := cutPrompt(l); {
	case (!ok || rest == "") && !hasCLICommand(l.text) && !isCommand(l.text):
		if r.wished && !r.noteLookalikes(l, nil) {
			r.ignore(l, "is in a section on the expected behavior")
		}
	case r.wished:
		r.skip(rest, "the command is in a section on the expected behavior")
	default:
		r.Note(r.where(), "the report begins with the expected behavior, so this answer may be a wish; if so, remove the section")
	}
	return r.wished && !strings.HasPrefix(l.text, InstructionPrefix)
}

// Event is something that happens to a node without a command of the input.
type Event struct {
	Kind       EventKind
	Directives [][2]string // for EventStart: the server's options
	Slots      slot.Set    // for EventMove and EventStartMoving: the slots that migrate
}

// EventKind says what happens to a node.
type EventKind uint8

// The kinds of events.
const (
	EventStart EventKind = iota
	EventStop
	EventFailOver
	EventStartMoving
	EventMove
)

// InstructionPrefix starts a line that the user adds to a report, for a step that the report gives only in prose.
const InstructionPrefix = "slotdiff:"

// instructionText captures the verb, the slots and the node of an instruction, such as "move slot 42 to 7001".
var instructionText = lazyre.New(`^(?:(start|stop)|(fail over) to|(move|start moving) slots? (\S+) to) (\S+)$`)

func (r *textReader) instruction(text string) error {
	r.closeOutput()
	m := instructionText.FindStringSubmatch(strings.Join(strings.Fields(text), " "))
	if m == nil {
		return fmt.Errorf("after %q, want one of: move slot N to NODE, start moving slot N to NODE, fail over to NODE, stop NODE, start NODE",
			InstructionPrefix)
	}
	kinds := map[string]EventKind{
		"start": EventStart, "stop": EventStop, "fail over": EventFailOver, "start moving": EventStartMoving, "move": EventMove,
	}
	e := &Event{Kind: kinds[m[1]+m[2]+m[3]]}
	addr, err := statedAddress(m[5])
	if err == nil && m[4] != "" {
		e.Slots, err = slot.Parse(m[4])
	}
	if err != nil {
		return err
	}
	r.changesRoles = r.changesRoles || e.Kind == EventFailOver
	r.Add(&Action{Where: r.where(), Addr: addr, Event: e})
	return nil
}
