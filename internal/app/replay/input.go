package replay

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/capture"
	"github.com/slotdiff/slotdiff/harness/capture/hexdump"
	"github.com/slotdiff/slotdiff/harness/runner"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/textfile"
	"github.com/slotdiff/slotdiff/internal/harness/vectors"
	"github.com/slotdiff/slotdiff/wire/bus"
)

const (
	// maxInput is the size of the largest input. Its case holds it twice, in hex.
	maxInput = 2 << 20
	// maxFrames is how many packets of an input get a step of their own. The rest is sent at once.
	maxFrames = 64
)

// ReadInput returns the bytes that a file of another fuzzer stands for: those in Go's corpus format or in a hex dump, or else its own.
func ReadInput(file string) ([]byte, error) {
	data, err := textfile.ReadAtMost(file, 8*maxInput) // Go's format takes up to four bytes for one, and twice that in UTF-16
	if err != nil {
		return nil, err
	}
	if data, err = decodeInput(data); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	switch {
	case len(data) == 0:
		return nil, fmt.Errorf("%s: the input is empty, so there is nothing to send", file)
	case len(data) > maxInput:
		return nil, fmt.Errorf("%s: the input is larger than the limit of %d MiB", file, maxInput>>20)
	}
	return data, nil
}

func decodeInput(data []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(data, []byte(bus.Signature)):
		return data, nil
	case bytes.HasPrefix(data, []byte("PK\x03\x04")), bytes.HasPrefix(data, []byte("\x1f\x8b\x08")):
		return nil, errors.New("this is an archive; unpack it, and pass the directory")
	case capture.Is(data):
		return nil, errors.New("this is a packet capture, not a single input; slotdiff decode shows its packets")
	}
	text, _, err := textfile.Decode(data)
	switch {
	case err != nil:
		return data, nil //nolint:nilerr // it only begins like text
	case vectors.IsGoCorpus(text):
		return vectors.ParseGoCorpus(text)
	case bytes.Contains(text, []byte("\n----\n")) && !bytes.Contains(text, []byte{0}):
		return nil, fmt.Errorf("this looks like a case; rename it to end in %s", scenario.Ext)
	}
	if parts, err := hexdump.Parse(string(text), []byte(bus.Signature)); err == nil {
		if dumped := slices.Concat(parts...); bytes.HasPrefix(dumped, []byte(bus.Signature)) {
			return dumped, nil
		}
	}
	return data, nil
}

// Describe says in a few words what an input begins with: "2304 bytes, PING, rule ext-padding".
func Describe(input []byte) string {
	text := fmt.Sprintf("%d bytes", len(input))
	d := bus.Detect(input)
	frame, _, err := d.CutFrame(input)
	if rule, ok := errors.AsType[*bus.RuleError](err); ok {
		return fmt.Sprintf("%s, rule %s: Redis closes the link after the first %d", text, rule.Rule, bus.PrefixLen)
	}
	if frame == nil {
		return text + ", an incomplete packet: a server waits for the rest and may never call its parser"
	}
	if t, ok := bus.TypeOf(frame); ok && bus.IsLight(frame) {
		text += ", light " + t.String()
	} else if ok {
		text += ", " + t.String()
	}
	if rule := d.Check(frame).Rule; rule != bus.RuleNone {
		text += ", rule " + rule.String()
	}
	return text
}

// InputCase returns the text of a case that sends an input to the target alone: first as a stranger, and then as a node that the
// target has met, because servers read more of a known sender's packet. name says where the input is from.
func InputCase(name string, input []byte) []byte {
	var b bytes.Buffer
	step := func(text, answer string) { fmt.Fprintf(&b, "%s\n----\n%s\n\n", text, answer) }
	send := func(puppet string) {
		for rest, n := input, 1; len(rest) > 0; n++ {
			frame, after, _ := bus.CutAnyFrame(rest)
			if frame == nil || n == maxFrames {
				frame, after = rest, nil
			}
			step(puppet+" send "+sendWords(frame), "ok")
			rest = after
		}
		step(puppet+" fence a within=1s", "ok")
	}
	fmt.Fprintf(&b, "# The input %q (%s).\n\ncompare: none\n\n", name, Describe(input))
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

// sendWords returns the words and lines of a send step for these bytes: the packet's fields if they give exactly the bytes, so that
// the case can be read and reduced, and else hex.
func sendWords(frame []byte) string {
	var head, body []string
	for line := range strings.Lines(bus.Detect(frame).FrameText(frame)) {
		line = strings.TrimSpace(line)
		if first, _, _ := strings.Cut(line, " "); head == nil || strings.Contains(first, "=") {
			head = append(head, line)
		} else {
			body = append(body, line)
		}
	}
	text := strings.Join(append([]string{strings.Join(head, " ")}, body...), "\n")
	if c, err := scenario.Parse("input"+scenario.Ext, []byte("puppet p\n----\nok\n\np send "+text+"\n----\nok\n")); err == nil {
		if sent := runner.Packets(c); len(sent) == 1 && bytes.Equal(sent[0].Frame, frame) {
			return text
		}
	}
	return "PING truncate=0 append=" + hex.EncodeToString(frame)
}
