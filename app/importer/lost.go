package importer

import (
	"strings"

	"github.com/slotdiff/slotdiff/app/importer/session"
)

// This file decides whether a command reached its node, if redis-cli printed that it could not connect.

func connectionWasLost(a *session.Action) bool {
	return len(a.Reply) > 0 && session.LostConnection.MatchString(a.Reply[0])
}

func couldNotConnect(a *session.Action) bool {
	return connectionWasLost(a) && strings.HasPrefix(a.Reply[0], "Could not")
}

// wasRunning reports whether a node may have been up when it was sent a command for which redis-cli printed a connection error. The error alone does
// not tell: redis-cli reconnects when a server closes the connection, so it prints the same for a command that kills the server as for a command that
// it never sent.
func (b *builder) wasRunning(a *session.Action, h *host) bool {
	switch {
	case h.down, h.last != nil && connectionWasLost(h.last):
		return false
	case b.Hints&session.HintStop != 0:
		return b.ShowsCrash
	}
	hadConnection := a.ShowsDB || h.last != nil // redis-cli's prompt shows the address only while connected
	return hadConnection || b.AboutCrash
}
