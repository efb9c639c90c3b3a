package commands

import (
	"bytes"
	"strings"
)

// class numbers a class of replies: their type, and for errors the text up to the first quote or digit.
type class uint16

// classes numbers the classes in the order in which they are seen.
type classes struct {
	byText map[string]class
	text   []string
	types  [256]class // the classes of replies other than errors, by first byte; 0 if not seen yet
}

func newClasses() *classes { return &classes{byText: map[string]class{"": 0}, text: []string{""}} }

func (k *classes) named(text []byte) class {
	if c, ok := k.byText[string(text)]; ok {
		return c
	}
	c := class(len(k.text))
	k.text = append(k.text, string(text))
	k.byText[string(text)] = c
	return c
}

// of returns the class of a reply.
func (k *classes) of(frame []byte) class {
	if frame[0] != '-' {
		b := frame[0]
		// A missing or empty value is a class of its own.
		hasLength := b == '$' || b == '*'
		if hasLength && (frame[1] == '-' || frame[1] == '0') {
			return k.named(frame[:2])
		}
		if k.types[b] == 0 {
			k.types[b] = k.named(frame[:1])
		}
		return k.types[b]
	}
	return k.named(wording(frame))
}

// maxWording limits how much of an error's text distinguishes classes.
const maxWording = 48

// wording returns an error reply up to its first variable part.
func wording(frame []byte) []byte {
	text := frame[:min(len(frame)-2, maxWording)]
	if i := bytes.IndexAny(text, "'\"0123456789:\\"); i > 0 {
		text = text[:i]
	}
	return bytes.TrimRight(text, " ,")
}

// routes maps the prefixes of routing errors to their tokens. The first match counts.
var routes = [][2]string{
	{"-MOVED", "route:moved"},
	{"-ASK", "route:ask"},
	{"-TRYAGAIN", "route:tryagain"},
	{"-CROSSSLOT", "route:crossslot"},
	{"-CLUSTERDOWN Hash slot not served", "route:unbound"},
	{"-CLUSTERDOWN The cluster is down and only", "route:down-read-only"},
	{"-CLUSTERDOWN The cluster is down", "route:down"},
}

// routeOf returns the token of a routing error, or "" for any other class.
func routeOf(text string) string {
	for _, r := range routes {
		if strings.HasPrefix(text, r[0]) {
			return r[1]
		}
	}
	return ""
}
