package check

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/slotdiff/slotdiff/fuzz/input/record"
	"github.com/slotdiff/slotdiff/harness/bugs"
	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/wire/bus"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// checkSaved checks that the nodes.conf in dir has the epoch that a packet commits its sender to. A kill would rarely hit the moment
// between sending and a late save, so the file is read while the packet is in the relay.
func checkSaved(name, dir string, packet bus.View) *record.Violation {
	if dir == "" {
		return nil
	}
	text, _ := os.ReadFile(filepath.Join(dir, "nodes.conf")) // a missing or partial file proves nothing, and has no vars line
	_, vars, _ := strings.Cut(string(text), "\nvars ")
	var current, lastVote uint64
	if _, err := fmt.Sscanf(vars, "currentEpoch %d lastVoteEpoch %d\n", &current, &lastVote); err != nil {
		return nil //nolint:nilerr // the result is a violation, and a partial file is none
	}
	sender := packet.Sender()
	for _, self := range client.NodeLines(string(text)) {
		if self.ID != sender.String() || !self.Has("myself") {
			continue
		}
		what, sent, saved, bug := "a config epoch", packet.ConfigEpoch(), self.Epoch, ""
		switch {
		case packet.Type() == bus.TypeAuthAck:
			what, sent, saved, bug = "a vote", packet.CurrentEpoch(), lastVote, bugs.VoteBeforeSave
		case packet.Type() == bus.TypeAuthRequest:
			what, sent, saved, bug = "a request for votes", packet.CurrentEpoch(), current, bugs.VoteBeforeSave
		case self.Master != "": // the line has its new master's epoch
			return nil
		}
		if saved < sent {
			return record.Violated(record.Saved, what+" is sent before it is saved", "%s sends epoch %d, and its nodes.conf has %d", name, sent, saved).
				Like(bug)
		}
	}
	return nil
}

// SavedView checks that a node's nodes.conf has the roles, slots and config epochs of its view. A partial file proves nothing.
func SavedView(name, conf string, v *View) *record.Violation {
	saved, _ := ParseView(resp.Value{Str: []byte(conf)})
	if saved == nil || !strings.Contains(conf, "\nvars ") {
		return nil
	}
	for _, want := range v.Lines {
		got := saved.Line(want.ID)
		sameRole := got != nil && got.Master == want.Master
		sameClaim := sameRole && got.Slots == want.Slots && (want.Slots.Empty() || got.Epoch == want.Epoch)
		if !sameRole || want.Master == "" && !sameClaim {
			return record.Violated(record.Saved, "nodes.conf lags behind a cluster that has converged", "on %s, about %.8s", name, want.ID)
		}
	}
	return nil
}
