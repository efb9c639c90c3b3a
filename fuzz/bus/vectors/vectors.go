// Package vectors has cluster-bus packets for in-process fuzzers and for a parser's unit tests, with the reaction of Redis or Valkey to each.
// It writes them in the formats of those tools, and needs no server.
package vectors

import (
	_ "embed"
	"errors"
	"fmt"
	"strings"

	"github.com/slotdiff/slotdiff/harness/peer/guard"
	"github.com/slotdiff/slotdiff/wire/bus"
)

//go:embed packets.txt
var redisTable string

//go:embed valkey.txt
var valkeyTable string

// The servers whose reactions the tables have.
const (
	redisVersion  = "8.6.3"
	valkeyVersion = "9.1.2"
)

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
	dialect  bus.Dialect
	reaction string // of the dialect's server
	reply    string // the type of the packet with which it answers on the same link; empty for none
	data     []byte
}

// The ids that the table writes as $sender, $receiver and $other.
var (
	senderID   = strings.Repeat("5", bus.IDLen)
	receiverID = strings.Repeat("a", bus.IDLen)
	otherID    = strings.Repeat("3", bus.IDLen)
)

// load returns all packets of a dialect's table. It panics on a bad line, which a test would have found.
func load(d bus.Dialect) []seed {
	all, failed := build(d)
	if failed != nil {
		panic(errors.Join(failed...))
	}
	return all
}

// build returns the packets of a dialect's table, and an error for each one that the codec fails to encode.
func build(d bus.Dialect) (all []seed, failed []error) {
	table, prefix := redisTable, ""
	if d == bus.Valkey {
		table, prefix = valkeyTable, "valkey-"
	}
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
		data, err := guard.Build(header, strings.Fields(parts[0]), parts[1:])
		if err != nil {
			failed = append(failed, fmt.Errorf("vectors: %s%s: %w", prefix, columns[0], err))
			continue
		}
		reaction, reply, _ := strings.Cut(columns[1], " ")
		all = append(all, seed{name: prefix + class + "-" + columns[0], dialect: d, class: class, reaction: reaction, reply: reply, data: data})
	}
	return all, failed
}

// verdict returns what a safe receiver does with the bytes, and the rule that says so.
func (s seed) verdict() (action string, rule bus.Rule) {
	if frame, _, err := guard.CutFrame(s.dialect.CutFrame, s.data); err == nil && frame == nil {
		return wait, bus.RuleNone
	}
	v := guard.Check(s.dialect, s.data)
	return v.Action.String(), v.Rule
}

// OnePerRule returns the first complete packet of a dialect's table for each rule that bytes on a socket can reach. The codec is under
// test, so missing counts the packets that it fails to encode.
func OnePerRule(d bus.Dialect) (frames [][]byte, missing int) {
	all, failed := build(d)
	seen := map[bus.Rule]bool{}
	for _, s := range all {
		if action, rule := s.verdict(); action != wait && !seen[rule] {
			seen[rule], frames = true, append(frames, s.data)
		}
	}
	return frames, len(failed)
}
