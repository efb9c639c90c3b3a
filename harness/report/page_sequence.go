package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/evidence"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
)

// sequence is the sequence diagram of a case, up to the difference. Each actor has a lane (a vertical line), and each message is a
// labeled arrow between lanes.
type sequence struct {
	Lanes []string
	Rows  []event
}

// event is a row of a sequence.
type event struct {
	Phase  string // a title; if set, no other field is
	Who    string // "client to a", for screen readers
	Path   string // the SVG path of the arrow, or of the mark for a local action
	Text   string
	Answer string
	Packet bool // cluster bus, not a command
	// Wrong says what is wrong with the answer, if something is.
	Wrong string
}

// client names the harness, which sends the commands, in a sequence diagram.
const client = "client"

// laneWidth is the distance between the actors' vertical lines in a sequence diagram, and midRow the vertical offset of an arrow in
// its row.
const (
	laneWidth = 40
	midRow    = 10
)

// newSequence draws the steps of a case. It is empty for summaries that do not have them.
func newSequence(c *evidence.CaseEntry) sequence {
	d := drawing{lanes: []string{client}, puppet: map[string]bool{}, links: map[string]string{}}
	steps := 0
	for i := range c.Phases {
		p := &c.Phases[i]
		steps += len(p.Passed)
		d.phase(p)
	}
	if steps == 0 {
		return sequence{}
	}
	if !slices.ContainsFunc(d.messages, func(m diagramMessage) bool { return m.from == client || m.to == client }) {
		d.lanes = d.lanes[1:]
	}
	s := sequence{Lanes: d.lanes}
	for _, m := range d.messages {
		m.Path = arrow(slices.Index(d.lanes, m.from), slices.Index(d.lanes, m.to))
		if m.Who = m.from; m.from != m.to {
			m.Who += " to " + m.to
		}
		s.Rows = append(s.Rows, m.event)
	}
	return s
}

// arrow returns the SVG path of an arrow from one actor's line to another's in a sequence diagram, or of a square on a single line.
func arrow(from, to int) string {
	x := func(lane int) int { return lane*laneWidth + laneWidth/2 }
	switch {
	case from < 0:
		return ""
	case from == to:
		return fmt.Sprintf("M%d %dh7v7h-7z", x(from)-3, midRow-3)
	case from < to:
		return fmt.Sprintf("M%d %dH%dv-4l7 4-7 4v-4", x(from), midRow, x(to)-7)
	default:
		return fmt.Sprintf("M%d %dH%dv-4l-7 4 7 4v-4", x(from), midRow, x(to)+7)
	}
}

// drawing collects the actors and the messages of a sequence diagram from the text of the steps.
type drawing struct {
	lanes    []string
	puppet   map[string]bool   // has every started actor; true for puppets
	links    map[string]string // "puppet link" -> the node at the other end
	messages []diagramMessage
}

type diagramMessage struct {
	event
	from, to string
}

func (d *drawing) phase(p *evidence.Phase) {
	if len(p.Passed)+len(p.Bad) == 0 {
		return
	}
	if p.Title != "" {
		d.messages = append(d.messages, diagramMessage{Phase: safetext.EscapeAll(p.Title)})
	}
	passed, bad := p.Passed, p.Bad
	for len(passed)+len(bad) > 0 {
		// Line 0 is the check after the last step.
		if len(bad) == 0 || len(passed) > 0 && (bad[0].Line == 0 || passed[0].Line < bad[0].Line) {
			d.step(passed[0].Text, event{Answer: passed[0].Answer})
			passed = passed[1:]
			continue
		}
		_, name, _, _ := bad[0].Sides()
		e := event{Wrong: "differs"}
		if answer := answerOf(&bad[0], name); len(answer) > 0 {
			e.Answer = answer[0]
		}
		for _, a := range []*evidence.AnswerEntry{bad[0].Oracle, bad[0].Target} {
			if a != nil && a.Fault != "" {
				e.Wrong, _, _ = strings.Cut(a.Fault, ":")
			}
		}
		d.step(bad[0].Text, e)
		bad = bad[1:]
	}
}

// within matches the timeout of a step, which the diagram omits.
var within = lazyre.New(` within=\S+`)

// sentBy extracts the sender from the first line of a packet's text form.
var sentBy = lazyre.New(`^[A-Z_]+[0-9]* sender=\$(\w+)\.`)

// step draws one step. An unknown step becomes a mark on the client's line of the diagram.
func (d *drawing) step(text string, e event) {
	first, input, _ := strings.Cut(text, "\n")
	words := strings.Fields(first)
	for len(words) > 0 && strings.HasPrefix(words[0], "[") {
		words = words[1:]
	}
	e.Text = first
	m := diagramMessage{from: client, to: client, event: e}
	if len(words) >= 2 {
		d.draw(&m, words, input)
	}
	for _, actor := range []string{m.from, m.to} {
		if !slices.Contains(d.lanes, actor) {
			d.lanes = append(d.lanes, actor)
		}
	}
	if m.Answer == "ok" || m.Answer == "+OK" {
		m.Answer = ""
	}
	m.Text, m.Answer, m.Wrong = safetext.EscapeAll(within.ReplaceAllString(m.Text, "")), safetext.EscapeAll(m.Answer), safetext.EscapeAll(m.Wrong)
	d.messages = append(d.messages, m)
}

func (d *drawing) draw(m *diagramMessage, words []string, input string) {
	actor, _, _ := strings.Cut(words[1], "/")
	question, _, _ := strings.Cut(input, "\n")
	switch words[0] {
	case "node", "puppet":
		d.puppet[actor] = words[0] == "puppet"
		m.from, m.to, m.Text = actor, actor, strings.Join(append([]string{"starts"}, words[2:]...), " ")
	case "kill", "restart", "pause", "resume", "cut", "heal", "delay":
		m.from, m.to = actor, actor
	case "snapshot":
		m.to = actor
	case "wait", "hold":
		m.to, m.Text = actor, words[0]+": "+question
	case "agree":
		m.Text = "all agree: " + question
	default:
		actor, _, _ = strings.Cut(words[0], "/")
		if _, started := d.puppet[actor]; !started {
			return
		}
		m.Text = strings.Join(words[1:], " ")
		if d.puppet[actor] {
			d.packet(m, actor, words[1:])
			return
		}
		m.to = actor
		if words[1] == "recv" {
			m.from, m.to = actor, client
		}
	}
}

// packet draws what a puppet does.
func (d *drawing) packet(m *diagramMessage, puppet string, words []string) {
	m.from, m.to, m.Packet = puppet, puppet, true
	link := "out"
	for _, w := range words {
		if name, ok := strings.CutPrefix(w, "link="); ok {
			link = name
		}
	}
	switch words[0] {
	case "set", "close":
		m.Packet = false
	case "dial":
		if len(words) > 1 {
			d.links[puppet+" "+link], m.to = words[1], words[1]
		}
	case "recv":
		m.from = d.peer(puppet, link)
		if who := sentBy.FindStringSubmatch(m.Answer); who != nil {
			m.from = who[1]
			d.links[puppet+" in"] = who[1]
			m.Text, _, _ = strings.Cut(m.Answer, " ")
			m.Answer = ""
		} else if m.Answer == "nothing" {
			m.from = puppet
		}
	case "fence":
		if len(words) > 1 {
			m.to = words[1]
		}
	default: // send, reply
		m.to = d.peer(puppet, link)
	}
}

// peer returns the node at the other end of a puppet's link, as far as the steps show.
func (d *drawing) peer(puppet, link string) string {
	for _, l := range []string{link, "in", "out"} {
		if node := d.links[puppet+" "+l]; node != "" {
			return node
		}
	}
	for _, lane := range d.lanes[1:] {
		if !d.puppet[lane] {
			return lane
		}
	}
	return puppet
}
