package buscase

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/observe/state"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
)

// Target is what a case must take into account about the server under test.
type Target struct {
	busgen.Gaps
	// Directives configure the node, and Conf is the nodes.conf from which it starts, if it needs one.
	Directives [][2]string
	Conf       []string
	// NoMeet is set if the server has no CLUSTER MEET. The actors of a [Solo] case then introduce themselves.
	NoMeet bool
}

// Focus says what a case must show. The zero value shows the whole state.
type Focus struct {
	// Note describes the failure. Its first line becomes a comment.
	Note string
	// View names the part of the state that differs, or is empty.
	View string
	// Answers is the link on which the answers differ, or nil.
	Answers *busgen.Link
	// Hidden has the views that are left out of the whole state.
	Hidden map[string]bool
}

// isAbout reports whether the answers on l differ.
func (f *Focus) isAbout(l busgen.Link) bool { return f.Answers != nil && *f.Answers == l }

// Compared renders an episode as a case for both sides. The case reads the answers on the link that differs and shows the view that
// differs, or else all views that are not hidden.
func Compared(e *busgen.Episode, t Target, f Focus) *scenario.Case {
	w := newWriter(e, t)
	c := w.c
	c.Header.Source = causekey.BusEpisode
	if f.Note != "" {
		note, _, _ := strings.Cut(f.Note, "\n")
		c.Comments = append(c.Comments, strings.Map(printable, strings.ToValidUTF8(note, "?")))
	}
	w.listens = f.View == "messages"
	w.begin(e)
	c.Sections = append(c.Sections, scenario.Section{Title: "episode"})
	sc := e.Script()
	for i := range sc.Steps {
		st := &sc.Steps[i]
		w.later = sc.Steps[i+1:]
		w.fencesBefore(st)
		w.step(st, f.isAbout(st.Link))
	}
	w.end(f)
	return c
}

// printable replaces characters that a case may not contain.
func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '?'
}

// writer adds steps to a case.
type writer struct {
	c       *scenario.Case
	e       *busgen.Episode
	dialed  map[busgen.Link]bool
	later   []busgen.Step
	got     int // answers read so far on the link that differs
	listens bool
	target  Target
	linkStates
}

func newWriter(e *busgen.Episode, t Target) *writer {
	return &writer{e: e, target: t, dialect: e.Dialect, dialed: map[busgen.Link]bool{}, c: &scenario.Case{
		Comments: []string{fmt.Sprintf("An episode of slotdiff fuzz bus, seed %d.", e.Seed)},
		Header: scenario.Header{
			Scenario: "FR-P2C-007-E009", Contract: "B09", Anchors: []string{"A12"}, Class: "adversarial",
			Reason: "cluster.packet_parse_failclosed_violation", Source: "slotdiff fuzz bus",
		},
		Sections: []scenario.Section{{}},
	}}
}

func (w *writer) add(line string, input, expect []string) {
	words, _, err := scenario.ParseWords(line)
	if err != nil {
		panic(fmt.Sprintf("buscase: %q: %v", line, err))
	}
	sec := &w.c.Sections[len(w.c.Sections)-1]
	actor, _ := words[0].Literal()
	sec.Steps = append(sec.Steps, scenario.Step{Actor: actor, Words: words[1:], Input: input, Expect: expect})
}

var okAnswer = []string{"ok"}

// begin starts the node and the actors and lets them meet.
func (w *writer) begin(e *busgen.Episode) {
	w.start(e)
	if w.listens {
		w.add("a/sub HELLO 3", nil, nil)
		w.add("a/sub PSUBSCRIBE *", nil, nil)
	}
	for _, a := range e.Met {
		w.meet(a)
	}
	for _, a := range e.Met {
		w.handshake(a, "MEET")
	}
}

func (w *writer) meet(a int) {
	w.add(fmt.Sprintf("a CLUSTER MEET 127.0.0.1 $%s.port", busgen.ActorNames[a]), nil, []string{"+OK"})
}

// handshake answers the packet with which the node greets an actor.
func (w *writer) handshake(a int, greeting string) {
	w.add(fmt.Sprintf("%s reply %s PONG within=5s link=in", busgen.ActorNames[a], greeting), nil, okAnswer)
	w.add(busgen.ActorNames[a]+" send PING link=in", nil, okAnswer)
}

// start starts the node and the actors that the episode uses.
func (w *writer) start(e *busgen.Episode) {
	line := []string{"node a"}
	for _, d := range w.target.Directives {
		line = append(line, d[0]+"="+d[1])
	}
	w.add(strings.Join(line, " "), w.target.Conf, okAnswer)
	used := map[int]bool{}
	for _, a := range e.Met {
		used[a] = true
	}
	for i := range e.Ops {
		if e.Ops[i].Do == busgen.DoSend || e.Ops[i].Do == busgen.DoDial {
			used[e.Ops[i].Link.Actor] = true
		}
		// An actor may be mentioned without sending anything.
		for a, id := range busgen.ActorIDs {
			if strings.Contains(string(e.Ops[i].Frame)+strings.Join(e.Ops[i].Args, " "), string(id[:])) {
				used[a] = true
			}
		}
	}
	for a := range busgen.ActorCount {
		if used[a] {
			epochs := ""
			if h := busgen.Template(a); h.ConfigEpoch > 0 {
				epochs = fmt.Sprintf(" currentEpoch=%d configEpoch=%d", h.CurrentEpoch, h.ConfigEpoch)
			}
			w.add(fmt.Sprintf("puppet %s id=%s%s", busgen.ActorNames[a], busgen.ActorIDs[a], epochs), nil, okAnswer)
		}
	}
}

// end closes each link, which proves that everything was processed, and shows the view that differs or all views.
func (w *writer) end(f Focus) {
	w.fences(busgen.Link{}, true)
	for a := range busgen.ActorCount {
		for _, which := range []busgen.Which{busgen.Out, busgen.Out2} {
			if l := (busgen.Link{Actor: a, Which: which}); w.dialed[l] {
				w.add(fmt.Sprintf("%s send PING totlen=9 link=%s", busgen.ActorNames[a], which), nil, nil)
				if f.isAbout(l) { // an extra answer is a difference too
					w.add(fmt.Sprintf("%s recv within=5s link=%s show=extensions", busgen.ActorNames[a], which), nil, nil)
				}
				w.add(fmt.Sprintf("%s recv MFSTART within=5s link=%s", busgen.ActorNames[a], which), nil, nil)
			}
		}
	}
	switch view := f.View; view {
	case state.FactsView:
		w.add("snapshot", nil, nil)
	case "messages":
		w.add("a/sub PING", nil, nil) // its reply follows the earlier messages
	case "slots", "shards":
		w.add("snapshot a "+view, nil, nil)
	case "role":
		w.add("a ROLE", nil, nil)
	case "conf":
		w.conf()
	case "nodes", "info", "links":
		if !w.target.Lacks("CLUSTER", "LINKS") {
			view = "state"
		}
		w.add("snapshot a "+view, nil, nil)
	default:
		views := []string{"state", "slots", "shards"}
		if w.target.Lacks("CLUSTER", "LINKS") {
			views[0] = "nodes"
		}
		for _, v := range views {
			if !f.Hidden[v] {
				w.add("snapshot a "+v, nil, nil)
			}
		}
		if !f.Hidden["conf"] {
			w.conf()
		}
	}
}

func (w *writer) conf() {
	w.add("a CLUSTER SAVECONFIG", nil, nil)
	w.add("snapshot a conf", nil, nil)
}

// step adds one step of the script.
func (w *writer) step(s *busgen.Step, matters bool) {
	n := busgen.ActorNames[s.Link.Actor]
	switch s.Do {
	case busgen.DoDial:
		if w.dialed[s.Link] {
			w.add(fmt.Sprintf("%s close link=%s", n, s.Link.Which), nil, nil)
		}
		w.dialed[s.Link] = true
		w.opened(s.Link)
		w.add(fmt.Sprintf("%s dial a link=%s", n, s.Link.Which), nil, nil)
	case busgen.DoClose:
		delete(w.dialed, s.Link)
		w.opened(s.Link)
		w.add(fmt.Sprintf("%s close link=%s", n, s.Link.Which), nil, nil)
	case busgen.DoAdmin:
		args := make([]string, len(s.Args))
		for i, a := range s.Args {
			args[i] = named(a)
		}
		w.add("a "+strings.Join(args, " "), nil, nil)
		if w.listens && !w.target.Lacks("SSUBSCRIBE") {
			for _, c := range busgen.ShardChannels {
				w.add(fmt.Sprintf("a/sub SSUBSCRIBE %q", c), nil, nil)
			}
		}
	case busgen.DoSettle:
		for _, a := range s.Dialed {
			// The node's first packet has random gossip, so the case reads it only if a later step needs the link.
			in := busgen.Link{Actor: a, Which: busgen.In}
			if slices.ContainsFunc(w.later, func(x busgen.Step) bool { return x.Do == busgen.DoSend && x.Link == in }) {
				w.add(busgen.ActorNames[a]+" recv within=5s link=in", nil, nil)
			}
		}
	case busgen.DoSend:
		if len(s.Frame) > 0 {
			w.send(s)
			w.wrote(s)
		}
		if s.AwaitClose {
			delete(w.dialed, s.Link)
			w.opened(s.Link)
			w.add(fmt.Sprintf("%s recv MFSTART within=5s link=%s", n, s.Link.Which), nil, nil)
			return
		}
		// Other PONGs are not read, because their gossip is random.
		if matters {
			for ; w.got < s.Await; w.got++ {
				w.add(fmt.Sprintf("%s recv within=5s link=%s show=extensions", n, s.Link.Which), nil, nil)
			}
		}
	}
}

// send adds the step that sends a frame.
func (w *writer) send(s *busgen.Step) {
	words, lines := Spell(w.dialect, s.Link.Actor, s.Frame)
	line := fmt.Sprintf("%s send %s link=%s", busgen.ActorNames[s.Link.Actor], strings.Join(words, " "), s.Link.Which)
	if s.Times > 1 {
		line += fmt.Sprintf(" times=%d", s.Times)
	} else if len(s.Cuts) > 0 {
		var cuts []string
		for _, c := range s.Cuts {
			if c > 0 && c < len(s.Frame) {
				cuts = append(cuts, fmt.Sprint(c))
			}
		}
		if len(cuts) > 0 {
			line += " cut=" + strings.Join(cuts, ",")
		}
	}
	w.add(line, lines, nil)
}
