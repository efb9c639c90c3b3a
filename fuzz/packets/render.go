package packets

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/target/feature"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Case renders an episode as a case that starts from nothing and ends with the node's state. Fences separate the windows (fences.go).
func Case(e *Episode) *scenario.Case { return caseOf(e, nil, nil, &gaps{}) }

// caseOf renders the case for a failure, which may be nil. The case reads the answers on the link that differs and shows the view that
// differs, or else all views that are not hidden.
func caseOf(e *Episode, f *failure, h hidden, g *gaps) *scenario.Case {
	w := newWriter(e, g)
	c := w.c
	if f != nil {
		note, _, _ := strings.Cut(f.text, "\n")
		c.Comments = append(c.Comments, strings.Map(printable, strings.ToValidUTF8(note, "?")))
	}
	w.hidden, w.listens = h, f.shows("messages")
	w.begin(e)
	c.Sections = append(c.Sections, scenario.Section{Title: "episode"})
	sc := scriptOf(e)
	for i := range sc.steps {
		st := &sc.steps[i]
		w.later = sc.steps[i+1:]
		w.fencesBefore(st)
		w.step(st, f.isAbout(st.link))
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
	e       *Episode
	dialed  map[Link]bool
	later   []step
	got     int // answers read so far on the link that differs
	listens bool
	hidden  hidden
	gaps    *gaps
	linkStates
}

func newWriter(e *Episode, g *gaps) *writer {
	return &writer{e: e, gaps: g, linkStates: linkStates{dialect: e.Dialect}, dialed: map[Link]bool{}, c: &scenario.Case{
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
		panic(fmt.Sprintf("fuzz/packets: %q: %v", line, err))
	}
	sec := &w.c.Sections[len(w.c.Sections)-1]
	actor, _ := words[0].Literal()
	sec.Steps = append(sec.Steps, scenario.Step{Actor: actor, Words: words[1:], Input: input, Expect: expect})
}

var okAnswer = []string{"ok"}

// begin starts the node and the actors and lets them meet.
func (w *writer) begin(e *Episode) {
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
	w.add(fmt.Sprintf("a CLUSTER MEET 127.0.0.1 $%s.port", actorNames[a]), nil, []string{"+OK"})
}

// handshake answers the packet with which the node greets an actor.
func (w *writer) handshake(a int, greeting string) {
	w.add(fmt.Sprintf("%s reply %s PONG within=5s link=in", actorNames[a], greeting), nil, okAnswer)
	w.add(actorNames[a]+" send PING link=in", nil, okAnswer)
}

// start starts the node and the actors that the episode uses.
func (w *writer) start(e *Episode) {
	line := []string{"node a"}
	for _, d := range w.gaps.sharedDirectives() {
		line = append(line, d[0]+"="+d[1])
	}
	var conf []string
	if w.gaps.StartsFull && !w.gaps.Lacks.Has(feature.NodesConf) {
		conf = textLines(emptyConf())
	}
	w.add(strings.Join(line, " "), conf, okAnswer)
	used := map[int]bool{}
	for _, a := range e.Met {
		used[a] = true
	}
	for i := range e.Ops {
		if e.Ops[i].Do == DoSend || e.Ops[i].Do == DoDial {
			used[e.Ops[i].Link.Actor] = true
		}
		// An actor may be mentioned without sending anything.
		for a, id := range actorIDs {
			if strings.Contains(string(e.Ops[i].Frame)+strings.Join(e.Ops[i].Args, " "), string(id[:])) {
				used[a] = true
			}
		}
	}
	for a := range actorCount {
		if used[a] {
			epochs := ""
			if h := template(a); h.ConfigEpoch > 0 {
				epochs = fmt.Sprintf(" currentEpoch=%d configEpoch=%d", h.CurrentEpoch, h.ConfigEpoch)
			}
			w.add(fmt.Sprintf("puppet %s id=%s%s", actorNames[a], actorIDs[a], epochs), nil, okAnswer)
		}
	}
}

// end closes each link, which proves that everything was processed, and shows the view that differs or all views.
func (w *writer) end(f *failure) {
	w.fences(Link{}, true)
	for a := range actorCount {
		for _, which := range []Which{Out, Out2} {
			if l := (Link{a, which}); w.dialed[l] {
				w.add(fmt.Sprintf("%s send PING totlen=9 link=%s", actorNames[a], which), nil, nil)
				if f.isAbout(l) { // an extra answer is a difference too
					w.add(fmt.Sprintf("%s recv within=5s link=%s show=extensions", actorNames[a], which), nil, nil)
				}
				w.add(fmt.Sprintf("%s recv MFSTART within=5s link=%s", actorNames[a], which), nil, nil)
			}
		}
	}
	view := ""
	if f != nil {
		view = f.view
	}
	switch view {
	case "messages":
		w.add("a/sub PING", nil, nil) // its reply follows the earlier messages
	case "slots", "shards":
		w.add("snapshot a "+view, nil, nil)
	case "role":
		w.add("a ROLE", nil, nil)
	case "conf":
		w.conf()
	case "nodes", "info", "links":
		if !w.gaps.lacks("CLUSTER", "LINKS") {
			view = "state"
		}
		w.add("snapshot a "+view, nil, nil)
	default:
		views := []string{"state", "slots", "shards"}
		if w.gaps.lacks("CLUSTER", "LINKS") {
			views[0] = "nodes"
		}
		for _, v := range views {
			if !w.hidden[v] {
				w.add("snapshot a "+v, nil, nil)
			}
		}
		if !w.hidden["conf"] && !w.hidden[confAddress] {
			w.conf()
		}
	}
}

func (w *writer) conf() {
	w.add("a CLUSTER SAVECONFIG", nil, nil)
	w.add("snapshot a conf", nil, nil)
}

// step adds one step of the script.
func (w *writer) step(s *step, matters bool) {
	n := actorNames[s.link.Actor]
	switch s.do {
	case DoDial:
		if w.dialed[s.link] {
			w.add(fmt.Sprintf("%s close link=%s", n, s.link.Which), nil, nil)
		}
		w.dialed[s.link] = true
		w.opened(s.link)
		w.add(fmt.Sprintf("%s dial a link=%s", n, s.link.Which), nil, nil)
	case DoClose:
		delete(w.dialed, s.link)
		w.opened(s.link)
		w.add(fmt.Sprintf("%s close link=%s", n, s.link.Which), nil, nil)
	case DoAdmin:
		args := make([]string, len(s.args))
		for i, a := range s.args {
			args[i] = named(a)
		}
		w.add("a "+strings.Join(args, " "), nil, nil)
		if w.listens && !w.gaps.lacks("SSUBSCRIBE") {
			for _, c := range shardChannels {
				w.add(fmt.Sprintf("a/sub SSUBSCRIBE %q", c), nil, nil)
			}
		}
	case DoSettle:
		for _, a := range s.dialed {
			// The node's first packet has random gossip, so the case reads it only if a later step needs the link.
			in := Link{a, In}
			if slices.ContainsFunc(w.later, func(x step) bool { return x.do == DoSend && x.link == in }) {
				w.add(actorNames[a]+" recv within=5s link=in", nil, nil)
			}
		}
	case DoSend:
		if len(s.frame) > 0 {
			w.send(s)
			w.wrote(s)
		}
		if s.awaitClose {
			delete(w.dialed, s.link)
			w.opened(s.link)
			w.add(fmt.Sprintf("%s recv MFSTART within=5s link=%s", n, s.link.Which), nil, nil)
			return
		}
		// Other PONGs are not read, because their gossip is random.
		if matters {
			for ; w.got < s.await; w.got++ {
				w.add(fmt.Sprintf("%s recv within=5s link=%s show=extensions", n, s.link.Which), nil, nil)
			}
		}
	}
}

// send adds the step that sends a frame.
func (w *writer) send(s *step) {
	words, lines := spell(w.dialect, s.link.Actor, s.frame)
	line := fmt.Sprintf("%s send %s link=%s", actorNames[s.link.Actor], strings.Join(words, " "), s.link.Which)
	if s.times > 1 {
		line += fmt.Sprintf(" times=%d", s.times)
	} else if len(s.cuts) > 0 {
		var cuts []string
		for _, c := range s.cuts {
			if c > 0 && c < len(s.frame) {
				cuts = append(cuts, fmt.Sprint(c))
			}
		}
		if len(cuts) > 0 {
			line += " cut=" + strings.Join(cuts, ",")
		}
	}
	w.add(line, lines, nil)
}

// named replaces canonical IDs and ports with references.
func named(text string) string {
	text = strings.ReplaceAll(text, string(nodeID[:]), "$a.id")
	for a, id := range actorIDs {
		n := actorNames[a]
		text = strings.ReplaceAll(text, string(id[:]), "$"+n+".id")
		text = strings.ReplaceAll(text, fmt.Sprintf("%d@%d", actorPort(a), actorPort(a)+busOffset), "$"+n+".port@$"+n+".cport")
		text = strings.ReplaceAll(text, fmt.Sprintf("port=%d", actorPort(a)), "port=$"+n+".port")
		text = strings.ReplaceAll(text, fmt.Sprintf("cport=%d", actorPort(a)+busOffset), "cport=$"+n+".cport")
	}
	return text
}

// Spell returns the words and lines of a puppet's send step that produce exactly the bytes of a canonical frame.
func Spell(a int, frame []byte) (words, lines []string) { return spell(bus.Redis, a, frame) }

func spell(d bus.Dialect, a int, frame []byte) (words, lines []string) {
	base := frame
	if n, err := d.FrameLen(frame); err == nil && n > bus.HeaderLen && n < len(frame) {
		base = frame[:n]
	}
	words, lines, ok := spellPacket(d, a, base)
	if !ok {
		words, lines = []string{"PING"}, nil
		if d == bus.Valkey && bus.View(frame).Light() {
			words = append(words, "header=light")
		}
	}
	built, err := bus.Build(template(a), unquoted(words), lines)
	if err != nil {
		panic(fmt.Sprintf("fuzz/packets: %v %q: %v", words, lines, err))
	}
	words = append(words, patches(built, frame)...)
	for i := range words {
		words[i] = named(words[i])
	}
	for i := range lines {
		lines[i] = named(lines[i])
	}
	return words, lines
}

// unquoted removes one level of quotes, as the case parser does.
func unquoted(words []string) []string {
	out := make([]string, len(words))
	for i, w := range words {
		parsed, _, err := scenario.ParseWords(w)
		if err != nil || len(parsed) != 1 {
			panic(fmt.Sprintf("fuzz/packets: %q is not one word", w))
		}
		out[i], _ = parsed[0].Literal()
	}
	return out
}

// spellPacket returns the text form of a frame that parses. Patches must add what that form cannot express.
func spellPacket(d bus.Dialect, a int, frame []byte) (words, lines []string, ok bool) {
	p, err := d.Parse(frame)
	if err != nil {
		return nil, nil, false
	}
	own := (&bus.Packet{Header: template(a)})
	own.Type, own.Body = p.Type, p.Body
	own.TotLen, own.Count, own.Extensions = p.TotLen, p.Count, p.Extensions
	mine, usual := textOf(d, p), textOf(d, own)
	words = []string{strings.Fields(mine[0])[0]}
	known, _ := split(usual)
	head, body := split(mine)
	for _, w := range head {
		if key, _, _ := strings.Cut(w, "="); !slices.Contains(known, w) || key == "count" || key == "extcount" || key == "totlen" {
			if strings.ContainsAny(w, "\"\\ '#$|") {
				return nil, nil, false // a patch needs less quoting
			}
			words = append(words, w)
		}
	}
	hasFlags := slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "mflags=") })
	if ping, isPing := p.Body.(*bus.Ping); isPing && len(ping.Exts) > 0 && !hasFlags {
		words = append(words, fmt.Sprintf("mflags=%x", p.MFlags[:]))
	}
	for _, l := range body {
		l = strings.TrimSpace(l)
		kind, rest, _ := strings.Cut(l, " ")
		if kind == "gossip" || kind == "ext" || kind == "raw" || kind == "about" || kind == "publish" || kind == "module" {
			lines = append(lines, kind+" "+rest)
		}
	}
	return words, lines, true
}

func textOf(d bus.Dialect, p *bus.Packet) []string {
	return strings.Split(strings.TrimRight(string(d.AppendText(nil, p)), "\n"), "\n")
}

// split separates the text form into header words and body lines.
func split(text []string) (head, body []string) {
	head = strings.Fields(text[0])[1:]
	for _, l := range text[1:] {
		if words := strings.Fields(l); strings.Contains(words[0], "=") {
			head = append(head, words...)
		} else {
			body = append(body, l)
		}
	}
	return head, body
}

// patches returns the words that turn have into want.
func patches(have, want []byte) (words []string) {
	if len(have) > len(want) {
		words = append(words, fmt.Sprintf("truncate=%d", len(want)))
		have = have[:len(want)]
	}
	for i := 0; i < len(have); {
		if have[i] == want[i] {
			i++
			continue
		}
		end, last := i+1, i+1
		for end < len(have) && end-last < 8 && !(bus.IsAddress(end) && have[end] == want[end]) { // the puppet fills in its ports
			if have[end] != want[end] {
				last = end + 1
			}
			end++
		}
		words = append(words, fmt.Sprintf("raw@%d=%x", i, want[i:last]))
		i = last
	}
	if len(want) > len(have) {
		words = append(words, fmt.Sprintf("append=%x", want[len(have):]))
	}
	return words
}
