// Package packettext turns bus packets, valid or not, into text for people: either the steps of a case that send exactly the same bytes, or one line
// that says what a packet is. The text form of valid packets is left to wire/bus.
package packettext

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/internal/lazyre"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Spell returns the words and lines of a send step that produces exactly frame, given a puppet whose header template is tmpl. Even a damaged packet
// is spelled with its own type and fields. Only what no field can express is left to the words raw@, truncate and append.
func Spell(d bus.Dialect, tmpl bus.Header, frame []byte) (words, lines []string) {
	return spell(d, &tmpl, frame)
}

// spell is [Spell] with an optional header template. If template is nil, the words set every field.
func spell(d bus.Dialect, template *bus.Header, frame []byte) (words, lines []string) {
	tmpl := *cmp.Or(template, new(bus.Header))
	base := frame
	if n, err := guard.FrameLen(d.FrameLen, frame); err == nil && n > bus.HeaderLen && n < len(frame) {
		base = frame[:n]
	}
	isLight := d == bus.Valkey && bus.View(frame).Light()
	p, err := guard.Parse(d, base)
	if err != nil && !isLight {
		p = salvage(d, tmpl, base)
	}
	switch {
	case p != nil:
		words, lines = spellPacket(d, tmpl, p, base, template == nil)
	case isLight && template != nil:
		words = []string{"PING", "header=light"}
	default:
		return inHex(frame), nil
	}
	var built []byte
	fault := guard.Parsing.Do(frame, func() { built, err = bus.Build(tmpl, words, lines) })
	if fault != nil || err != nil { // the codec cannot read back its own text
		return inHex(frame), nil
	}
	return append(words, patches(built, frame)...), lines
}

// inHex returns the words of a send step that gives the whole frame in hexadecimal, and so depends on neither a header template nor the codec.
func inHex(frame []byte) []string {
	return []string{"PING", "truncate=0", "append=" + hex.EncodeToString(frame)}
}

// spellPacket returns the text form of p. Unless all is set, it leaves out the fields that are the same in tmpl. It also leaves out the text fields
// that would need quotes, which the caller must add with patches. frame has the bytes that p was parsed from.
func spellPacket(d bus.Dialect, tmpl bus.Header, p *bus.Packet, frame []byte, all bool) (words, lines []string) {
	keepPlain(p.Sender[:], tmpl.Sender[:])
	keepPlain(p.ReplicaOf[:], tmpl.ReplicaOf[:])
	keepPlain(p.IP[:], tmpl.IP[:])
	own := &bus.Packet{Header: tmpl, Body: p.Body}
	own.Type, own.TotLen, own.Count, own.Extensions = p.Type, p.TotLen, p.Count, p.Extensions
	mine, usual := textOf(d, p, frame), textOf(d, own, frame)
	words = []string{strings.Fields(mine[0])[0]}
	known, _ := split(usual)
	head, body := split(mine)
	for _, w := range head {
		key, _, _ := strings.Cut(w, "=")
		isLength := key == "count" || key == "extcount" || key == "totlen"
		if all || isLength || !slices.Contains(known, w) {
			words = append(words, w)
		}
	}
	hasFlags := slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(w, "mflags=") })
	if ping, isPing := p.Body.(*bus.Ping); isPing && len(ping.Exts) > 0 && !hasFlags {
		words = append(words, fmt.Sprintf("mflags=%x", p.MFlags[:]))
	}
	for _, l := range body {
		lines = append(lines, strings.TrimSpace(l))
	}
	return words, lines
}

// plain matches a field of text that needs no quotes in a case.
var plain = lazyre.New(`^([0-9a-zA-Z.:][0-9a-zA-Z.:-]*)?\x00*$`)

// keepPlain leaves a text field of a header as it is if a case can write it without quotes. Otherwise it overwrites the field with other.
func keepPlain(field, other []byte) {
	if !plain.Match(field) {
		copy(field, other)
	}
}

func textOf(d bus.Dialect, p *bus.Packet, frame []byte) []string {
	var text []byte
	if guard.Parsing.Do(frame, func() { text = d.AppendText(nil, p) }) != nil {
		return []string{p.Type.String()}
	}
	return strings.Split(strings.TrimRight(string(text), "\n"), "\n")
}

// split separates the text form of a packet into the words of its header and the lines of its body.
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

// patches returns the words of a send step, such as raw@OFFSET=HEX, that turn the bytes have into want.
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
		for end < len(have) && end-last < 8 && !unchangedAddress(end) { // never patch an unchanged address: the puppet fills in its own ports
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
