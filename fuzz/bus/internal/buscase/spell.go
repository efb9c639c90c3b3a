package buscase

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/internal/busgen"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// named replaces canonical IDs and ports with references.
func named(text string) string {
	text = strings.ReplaceAll(text, string(busgen.NodeID[:]), "$a.id")
	for a, id := range busgen.ActorIDs {
		n := busgen.ActorNames[a]
		text = strings.ReplaceAll(text, string(id[:]), "$"+n+".id")
		text = strings.ReplaceAll(text, fmt.Sprintf("%d@%d", busgen.ActorPort(a), busgen.ActorPort(a)+busgen.BusOffset), "$"+n+".port@$"+n+".cport")
		text = strings.ReplaceAll(text, fmt.Sprintf("port=%d", busgen.ActorPort(a)), "port=$"+n+".port")
		text = strings.ReplaceAll(text, fmt.Sprintf("cport=%d", busgen.ActorPort(a)+busgen.BusOffset), "cport=$"+n+".cport")
	}
	return text
}

// Spell returns the words and lines of a puppet's send step that produce exactly the bytes of a canonical frame.
func Spell(d bus.Dialect, a int, frame []byte) (words, lines []string) {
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
	built, err := bus.Build(busgen.Template(a), unquoted(words), lines)
	if err != nil {
		panic(fmt.Sprintf("buscase: %v %q: %v", words, lines, err))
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
			panic(fmt.Sprintf("buscase: %q is not one word", w))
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
	own := (&bus.Packet{Header: busgen.Template(a)})
	own.Type, own.Body = p.Type, p.Body
	own.TotLen, own.Count, own.Extensions = p.TotLen, p.Count, p.Extensions
	mine, usual := textOf(d, p), textOf(d, own)
	words = []string{strings.Fields(mine[0])[0]}
	known, _ := split(usual)
	head, body := split(mine)
	for _, w := range head {
		key, _, _ := strings.Cut(w, "=")
		isLength := key == "count" || key == "extcount" || key == "totlen"
		if !slices.Contains(known, w) || isLength {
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
		if slices.Contains([]string{"gossip", "ext", "raw", "about", "publish", "module"}, kind) {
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
	unchangedAddress := func(at int) bool { return bus.IsAddress(at) && have[at] == want[at] }
	for i := 0; i < len(have); {
		if have[i] == want[i] {
			i++
			continue
		}
		end, last := i+1, i+1
		for end < len(have) && end-last < 8 && !unchangedAddress(end) { // the puppet fills in its ports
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
