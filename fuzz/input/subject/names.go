package subject

import (
	"cmp"
	"slices"
	"strings"

	"github.com/slotdiff/slotdiff/harness/cause"
	"github.com/slotdiff/slotdiff/harness/scenario"
	"github.com/slotdiff/slotdiff/harness/step/verb"
	"github.com/slotdiff/slotdiff/harness/verdict/causekey"
	"github.com/slotdiff/slotdiff/internal/lazyre"
)

// This file names the commands and packets that a case sends, without running it. The trigger of a bug in a case consists of such names.

// packetPrefix keeps the packet PING apart from the command.
const packetPrefix = "packet "

// PacketName returns the name of a packet.
func PacketName(frame []byte) string { return packetPrefix + cause.PacketName(frame) }

// StepNames returns the command or packet name of each step. The name is empty for a step that only waits, reads or starts something.
func StepNames(c *scenario.Case) []string {
	packets := map[*scenario.Step]string{}
	for _, p := range verb.Packets(c) {
		packets[p.Step] = PacketName(p.Frame)
	}
	var names []string
	for _, st := range c.Steps() {
		name := packets[st]
		if name == "" && !verb.HasCondition(st) {
			name = commandName.FindString(strings.TrimPrefix(verb.Describe(c, st), "send "))
		}
		names = append(names, name)
	}
	return names
}

var commandName = lazyre.New(`^[A-Z].*`)

// setsUp matches the inputs without which a fuzzer cannot build a cluster or fill it.
var setsUp = lazyre.New(`^(` + packetPrefix + `(PING|PONG|MEET|MFSTART)|SET|CLUSTER (MEET|ADDSLOTS|ADDSLOTSRANGE))$`)

var reveals = lazyre.New(`^(PING|CLUSTER (SAVECONFIG|NODES))$`)

// CaseTrigger returns the last input of a case at or before line; zero means the end. If state is set, it includes the previous input too, because a
// wrong value comes from the command that wrote it. It does the same if the last command only reveals corrupt state.
func CaseTrigger(c *scenario.Case, line int, state bool) (trigger []string) {
	steps, most := c.StepList(), 1
	if state {
		most = 2
	}
	for i, name := range slices.Backward(StepNames(c)) {
		closing := name == packetPrefix+causekey.ClosingPacket && c.Header.Source == causekey.BusEpisode
		if later := line > 0 && steps[i].Line > line; later || closing || name == "" {
			continue
		}
		if trigger == nil && reveals.MatchString(name) {
			most = 2
		}
		if len(trigger) < most && !slices.Contains(trigger, name) {
			trigger = slices.Insert(trigger, 0, name)
		}
	}
	return trigger
}

// Avoidable filters names, in place, down to the inputs that a fuzzer can do without.
func Avoidable(names []string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return setsUp.MatchString(name) || reveals.MatchString(name) })
}

// bareCommand matches the name of a command at the start of a feature, with its subcommand if it has any.
var bareCommand = lazyre.New(`^((ACL|CLIENT|CLUSTER|COMMAND|COMMANDLOG|CONFIG|DEBUG|FUNCTION|HOTKEYS|LATENCY|MEMORY|MODULE|OBJECT|PUBSUB|` +
	`SCRIPT|SLOWLOG|XGROUP|XINFO) )?[A-Z]\S*`)

// WithoutOptions returns "SET" for the feature "SET NX", and "CLIENT KILL" for "CLIENT KILL TYPE". It leaves a feature that is no command,
// such as a directive, as it is.
func WithoutOptions(feature string) string { return cmp.Or(bareCommand.FindString(feature), feature) }
