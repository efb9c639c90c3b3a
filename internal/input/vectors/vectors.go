// Package vectors has cluster-bus packets for in-process fuzzers and for a parser's unit tests, with Redis's reaction to each.
// It writes them in the formats of those tools, and needs no server.
package vectors

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/wire/bus"
)

//go:embed packets.txt
var table string

// redisVersion is the server whose reactions the table has.
const redisVersion = "8.6.3"

// Reactions of a receiver. The first three are the names of [bus.Action].
const (
	accept    = "accept"
	ignore    = "ignore"
	closeLink = "close-link"
	wait      = "wait"
	crash     = "crash"
	undefined = "undefined"
)

// seed is one packet of the table.
type seed struct {
	name     string
	class    string // valid, boundary or malformed
	reaction string // of Redis
	reply    string // the type of the packet with which Redis answers on the same link; empty for none
	data     []byte
}

// The ids that the table writes as $sender, $receiver and $other.
var (
	senderID   = strings.Repeat("5", bus.IDLen)
	receiverID = strings.Repeat("a", bus.IDLen)
	otherID    = strings.Repeat("3", bus.IDLen)
)

// load builds the packets of the table. It panics on a bad line, which a test would have found.
func load() (all []seed) {
	ids := strings.NewReplacer("$sender", senderID, "$receiver", receiverID, "$other", otherID)
	// A receiver dials the ports, so they are ones at which nothing listens.
	header := bus.Header{
		Sender: bus.IDFrom(senderID), Port: 1, CPort: 2, CurrentEpoch: 7, ConfigEpoch: 3, Flags: bus.FlagMaster | bus.FlagMyself,
	}
	header.MFlags[0] = bus.MFlagExtData
	class := ""
	for line := range strings.Lines(ids.Replace(table)) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if line[0] == '[' {
			class = strings.Trim(line, "[]")
			continue
		}
		columns := strings.Split(line, " | ")
		parts := strings.Split(columns[2], " + ")
		data, err := bus.Build(header, strings.Fields(parts[0]), parts[1:])
		if err != nil {
			panic(fmt.Sprintf("vectors: packets.txt: %s: %v", columns[0], err))
		}
		reaction, reply, _ := strings.Cut(columns[1], " ")
		all = append(all, seed{name: class + "-" + columns[0], class: class, reaction: reaction, reply: reply, data: data})
	}
	return all
}

// verdict returns what a safe receiver does with the bytes, and the rule that says so.
func (s seed) verdict() (action string, rule bus.Rule) {
	if frame, _, err := bus.CutFrame(s.data); err == nil && frame == nil {
		return wait, bus.RuleNone
	}
	v := bus.Check(s.data)
	return v.Action.String(), v.Rule
}

// OnePerRule returns the first complete packet of the table for each rule that bytes on a socket can reach.
func OnePerRule() (frames [][]byte) {
	seen := map[bus.Rule]bool{}
	for _, s := range load() {
		if action, rule := s.verdict(); action != wait && !seen[rule] {
			seen[rule], frames = true, append(frames, s.data)
		}
	}
	return frames
}
