package packettext

import (
	"errors"
	"fmt"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// Explain describes a frame in one line, and says which field is wrong. For example: "MODULE of 2265 bytes; module at offset 2256: 9 bytes of 13;
// rule module-short".
func Explain(frame []byte) string {
	d, name := bus.Detect(frame), "a frame"
	if bus.IsLight(frame) {
		name = "light " + bus.View(frame).BaseType().String()
	} else if len(frame) >= bus.LightHeaderLen { // a full header has its type within the length of Valkey's light header too
		name = bus.View(frame).Type().String()
	}
	text := fmt.Sprintf("%s of %d bytes", name, len(frame))
	_, err := guard.Parse(d, frame)
	if damage, ok := errors.AsType[*bus.FormatError](err); ok {
		text += "; " + damage.Error()
	}
	if rule := guard.Check(d, frame).Rule; rule != bus.RuleNone {
		text += "; rule " + rule.String()
	}
	return text
}
