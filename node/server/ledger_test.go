//go:build slow

package server

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/node/policy"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// peerLine returns a nodes.conf with one other node, from which nothing has been received yet.
func peerLine(self, peer bus.ID) string {
	return self.String() + " 127.0.0.1:0@0 myself,master - 0 0 0 connected\n" + peer.String() + " 127.0.0.1:1@2 master - 0 0 0 connected\nvars currentEpoch 0 lastVoteEpoch 0\n"
}

// exchange sends a packet to the node's bus port and returns the answer.
func (n *testNode) exchange(p *bus.Packet) *bus.Packet {
	n.t.Helper()
	c, _ := dial(n.t, "tcp", "127.0.0.1:"+strconv.Itoa(n.port+bus.PortIncrement))
	defer c.Close()
	c.Write(p.Seal().Append(nil))
	r := frameReader{}
	for {
		err := r.fill(c)
		if frames, _ := r.frames(); len(frames) > 0 {
			answer, err := bus.Parse(frames[0])
			if err != nil {
				n.t.Fatal(err)
			}
			return answer
		}
		if err != nil {
			n.t.Fatal(err)
		}
	}
}

// oddName is a PING of a known node that claims a slot, and has a host name that Redis writes to a nodes.conf which it cannot read.
func oddName(from bus.ID) *bus.Packet {
	p := &bus.Packet{Type: bus.TypePing, Sender: from, Port: 1, CPort: 2, ConfigEpoch: 1, Flags: bus.FlagMaster | bus.FlagMyself}
	p.Slots.Add(7)
	p.Body = &bus.Ping{Exts: []bus.Extension{bus.HostnameExt("x y")}}
	return p
}

// In hardened mode, the valid part of an unsafe packet is applied, and the ledger records that before any effect is visible. In strict
// mode, or if the ledger cannot be written, none of it is. The packet is always answered.
func TestModes(t *testing.T) {
	self, peer := bus.IDFrom(strings.Repeat("a", bus.IDLen)), bus.IDFrom(strings.Repeat("b", bus.IDLen))
	for _, tc := range []struct {
		name     string
		args     []string
		takes    []bool // whether each packet's slot claim is applied
		log      string
		recorded []string
	}{
		{"strict", nil, []bool{false}, "unsafe name, failed closed", nil},
		{"hardened", []string{"--mode", "hardened"}, []bool{true}, "unsafe name, defended", []string{"A1"}},
		{"budget", []string{"--mode", "hardened", "--hardened-budget", "1"}, []bool{true, false}, policy.ReasonBudgetExhausted, []string{"A1", "A2"}},
		{"no ledger", []string{"--mode", "hardened", "--hardened-ledger", "/dev/full"}, []bool{true, false}, "can't write the hardened-ledger file", nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			dir := dirWith(t, "nodes.conf", peerLine(self, peer))
			n := start(t, dir, tc.args...)
			for i, takes := range tc.takes {
				p := oddName(peer)
				p.Slots.Add(uint16(10 + i))
				if answer := n.exchange(p); answer.Type != bus.TypePong {
					t.Errorf("answered with %s", answer.Type)
				}
				if got := strings.Contains(n.do("CLUSTER", "SLOTS"), ":"+strconv.Itoa(10+i)+"\r\n"); got != takes {
					t.Errorf("packet %d is taken: %v", i+1, got)
				}
			}
			if !strings.Contains(n.log.String(), tc.log) {
				t.Errorf("the log does not say %q:\n%s", tc.log, n.log.String())
			}
			text, _ := os.ReadFile(filepath.Join(dir, "hardened.jsonl")) // a missing file counts as empty
			var actions []string
			for line := range strings.Lines(string(text)) {
				var r policy.Record
				if err := json.Unmarshal([]byte(line), &r); err != nil {
					t.Fatal(err)
				}
				actions = append(actions, r.Action)
			}
			if !slices.Equal(actions, tc.recorded) {
				t.Errorf("recorded were %v, want %v", actions, tc.recorded)
			}
			if got := n.do("CONFIG", "GET", "mode"); got != "*0\r\n" && got != "%0\r\n" {
				t.Errorf("CONFIG GET mode: %q; Redis has no such directive", got)
			}
		})
	}
}
