package replay

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/fuzz/bus/vectors"
	"github.com/slotdiff/slotdiff/harness/peer/capture"
	"github.com/slotdiff/slotdiff/harness/peer/capture/hexdump"
	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/harness/peer/packettext"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/internal/textfile"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// maxInput is the size in bytes of the largest input that can be replayed. The generated case holds the input twice, in hex.
const maxInput = 2 << 20

// ReadInput returns the input that a file of another fuzzer holds. It decodes Go's corpus format and a hex dump of a bus packet, and otherwise returns the
// file's bytes as they are.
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
	frame, _, err := guard.CutFrame(d.CutFrame, input)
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
	if rule := guard.Check(d, frame).Rule; rule != bus.RuleNone {
		text += ", rule " + rule.String()
	}
	return text
}

// InputCase returns the text of a case that sends an input to the target alone. name says where the input is from.
func InputCase(name string, input []byte) []byte {
	return packettext.Case(fmt.Sprintf("The input %q (%s).", name, Describe(input)), input)
}
