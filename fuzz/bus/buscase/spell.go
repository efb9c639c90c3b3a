package buscase

import (
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/bus/busgen"
	"github.com/slotdiff/slotdiff/harness/peer/packettext"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// named replaces canonical IDs and ports with references.
func named(text string) string {
	text = strings.ReplaceAll(text, string(busgen.NodeID[:]), "$a.id")
	for a, id := range busgen.ActorIDs {
		n := busgen.ActorNames[a]
		text = strings.ReplaceAll(text, string(id[:]), "$"+n+".id")
		text = strings.ReplaceAll(text, fmt.Sprintf("%d@%d", busgen.ActorPort(a), busgen.ActorPort(a)+bus.PortIncrement), "$"+n+".port@$"+n+".cport")
		text = strings.ReplaceAll(text, fmt.Sprintf("port=%d", busgen.ActorPort(a)), "port=$"+n+".port")
		text = strings.ReplaceAll(text, fmt.Sprintf("cport=%d", busgen.ActorPort(a)+bus.PortIncrement), "cport=$"+n+".cport")
	}
	return text
}

// Spell returns the words and lines of a puppet's send step that produce exactly the bytes of a canonical frame.
func Spell(d bus.Dialect, a int, frame []byte) (words, lines []string) {
	words, lines = packettext.Spell(d, busgen.Template(a), frame)
	for i := range words {
		words[i] = named(words[i])
	}
	for i := range lines {
		lines[i] = named(lines[i])
	}
	return words, lines
}
