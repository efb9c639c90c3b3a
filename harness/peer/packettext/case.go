package packettext

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// MaxFrames limits the number of steps in which a case sends a raw input. Each packet gets its own step, and the last allowed step sends all
// remaining bytes at once.
const MaxFrames = 64

// Case returns the text of a case that sends an input to the target alone: first from a peer that the target does not know, and then from a peer
// that the target has met, because servers read more of a known sender's packet. comment becomes the first line of the case.
func Case(comment string, input []byte) []byte {
	var b bytes.Buffer
	step := func(text, answer string) { fmt.Fprintf(&b, "%s\n----\n%s\n\n", text, answer) }
	send := func(puppet string) {
		for rest, n := input, 1; len(rest) > 0; n++ {
			frame, after, _ := guard.CutFrame(bus.CutAnyFrame, rest)
			if frame == nil || n == MaxFrames {
				frame, after = rest, nil
			}
			step(puppet+" send "+Absolute(frame), "ok")
			rest = after
		}
		step(puppet+" fence a within=1s", "ok")
	}
	fmt.Fprintf(&b, "# %s\n\ncompare: none\n\n", comment)
	step("node a", "ok")
	step("puppet u", "ok")
	step("u dial a", "ok")
	send("u")
	peer := "puppet p"
	if len(input) >= bus.HeaderLen && bus.View(input).Sender().Valid() {
		peer += " id=" + bus.View(input).Sender().String()
	}
	step(peer, "ok")
	step("a CLUSTER MEET 127.0.0.1 $p.port", "+OK")
	step("p reply MEET PONG within=5s link=in", "ok")
	step("p fence a within=5s link=in", "ok")
	step("p set auto=pong", "ok")
	step("p dial a", "ok")
	step("p send PING", "ok")
	send("p")
	step("hold a for=300ms\nPING", "+PONG") // some packets do their harm in the next cron tick
	return append(bytes.TrimRight(b.Bytes(), "\n"), '\n')
}

// Absolute returns the words and lines of a send step that produces frame. The words set every field, so the step does not depend on the puppet that
// sends it.
func Absolute(frame []byte) string {
	words, lines := spell(bus.Detect(frame), nil, frame)
	return strings.Join(slices.Insert(lines, 0, strings.Join(words, " ")), "\n")
}

// CaseOfFault returns the case that reproduces a bug in the code that slotdiff shares with the bundled node.
func CaseOfFault(f guard.Finding) []byte {
	if f.Case != nil {
		return f.Case
	}
	return Case("Fails in "+f.Title()+".", f.Input)
}
