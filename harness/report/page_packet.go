package report

import (
	"strings"

	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/internal/safetext"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// packetLine matches the first line of a packet's text form.
var packetLine = lazyre.New(`^[A-Z_]+[0-9]* sender=`)

// isPacket reports whether an answer is the text form of a packet.
func isPacket(lines []string) bool { return len(lines) > 0 && packetLine.MatchString(lines[0]) }

// field is a word of a packet's header.
type field struct{ name, value string }

// fields splits the text form of a packet into the words of its header and the lines of its body.
func fields(lines []string) (header []field, body []string) {
	for i, line := range lines {
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
			continue
		case i == 0:
			header = append(header, field{"type", words[0]})
			words = words[1:]
		case !strings.Contains(words[0], "="):
			body = append(body, words[0]+" "+strings.Join(words[1:], " "))
			continue
		}
		for _, w := range words {
			name, value, _ := strings.Cut(w, "=")
			header = append(header, field{name, value})
		}
	}
	return header, body
}

// packetRows compares two packets field by field. The equal fields are returned as one string.
func packetRows(want, got []string) (rows []diffRow, same string) {
	wantHeader, wantBody := fields(want)
	gotHeader, gotBody := fields(got)
	var equal []string
	add := func(name string, w, g *field) {
		r := diffRow{Kind: Changed, Label: name, Meaning: meanings[name]}
		switch {
		case g == nil:
			r.Kind, r.Want = Missing, []Span{{Text: safetext.EscapeAll(w.value), Mark: true}}
		case w == nil:
			r.Kind, r.Got = Extra, []Span{{Text: safetext.EscapeAll(g.value), Mark: true}}
		case w.value == g.value:
			if name != "type" { // the table heading shows the type
				equal = append(equal, safetext.EscapeAll(name+"="+w.value))
			}
			return
		default:
			r.Want, r.Got = marks(w.value, g.value)
		}
		rows = append(rows, r)
	}
	for i := range wantHeader {
		w := &wantHeader[i]
		add(w.name, w, named(gotHeader, w.name))
	}
	for i := range gotHeader {
		if g := &gotHeader[i]; named(wantHeader, g.name) == nil {
			add(g.name, nil, g)
		}
	}
	for _, r := range Align(wantBody, gotBody) {
		if r.Kind == Same {
			equal = append(equal, r.Want[0].Text)
		} else {
			rows = append(rows, diffRow{Row: r, Label: "body"})
		}
	}
	return rows, strings.Join(equal, " ")
}

func named(list []field, name string) *field {
	for i := range list {
		if list[i].name == name {
			return &list[i]
		}
	}
	return nil
}

// meanings says in a few words what the fields of a header are.
var meanings = func() map[string]string {
	out := map[string]string{"type": "type of the packet"}
	for _, w := range bus.HeaderWords() {
		doc, _, _ := strings.Cut(w.Doc, ":")
		out[w.Key], _, _ = strings.Cut(doc, ", or ")
	}
	return out
}()
