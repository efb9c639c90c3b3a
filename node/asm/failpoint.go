package asm

import (
	"slices"
	"strings"
)

// failChannel is a channel on which DEBUG ASM-FAILPOINT can break a migration.
type failChannel uint8

// The channels.
const (
	noFailure failChannel = iota
	importMain
	importSnapshot
	migrateMain
	migrateSnapshot
)

var failChannels = [...]string{
	importMain: "import-main-channel", importSnapshot: "import-rdb-channel",
	migrateMain: "migrate-main-channel", migrateSnapshot: "migrate-rdb-channel",
}

// SetFailPoint makes migrations fail when a channel reaches a state. Two empty names clear the fail point. It returns false for an unknown
// name. Mirrors asmDebugSetFailPoint.
func (m *Manager) SetFailPoint(channel, state string) bool {
	m.fail.channel = noFailure
	if channel == "" && state == "" {
		m.logf(true, "ASM fail point is cleared")
		return true
	}
	c := slices.Index(failChannels[:], strings.ToLower(channel))
	s, ok := parseState(state)
	if c <= int(noFailure) || !ok {
		return false
	}
	m.fail.channel, m.fail.state = failChannel(c), s
	m.logf(false, "ASM fail point set: channel=%s, state=%s", channel, state)
	return true
}

func (m *Manager) failing(c failChannel, s State) bool {
	if m.fail.channel != c || m.fail.state != s {
		return false
	}
	m.logf(false, "ASM fail point active: channel=%s, state=%s", failChannels[c], s)
	return true
}

// breaks closes one of the destination's connections if the fail point matches its state, and reports whether it did.
func (m *Manager) breaks(ch Channel, t *Task) bool {
	c, s := importMain, t.State
	if ch == Snapshot {
		c, s = importSnapshot, t.snapshot
	}
	if !m.failing(c, s) {
		return false
	}
	m.lost(t, ch, "Success")
	return true
}
