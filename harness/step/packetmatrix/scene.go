package packetmatrix

import (
	"fmt"
	"strings"
)

// Scene has what the packet of one step depends on besides the step's words: the peer, and the number from which the step's node ids are made.
type Scene struct {
	// Peer is the id of a master that the receiver knows, and PeerPort and PeerBusPort are its ports.
	Peer                  string
	PeerPort, PeerBusPort uint16
	// Number counts the steps of a case, from 1. It gives each step new ids, because after CLUSTER FORGET a node refuses the forgotten id for a
	// minute.
	Number int
	// NoSecret leaves Redis's internal secret out of the packet. To a node of another dialect, such as Valkey, that extension's type means something
	// else.
	NoSecret bool
}

// deadPort and deadBusPort are the ports of the nodes that a step makes up, such as {sender}. Nothing listens on them, so the receiver gets no
// packet that the step has not sent.
const (
	deadPort    = 1
	deadBusPort = 2
)

// senderEpoch is the config epoch in a packet's header. The receiver knows the sender with epoch 0, so the change shows that it has accepted
// the packet, whatever its type.
const senderEpoch = 2

// peerEpoch is the config epoch that a sheet's set-up gives to its puppet, the one peer that the receiver knows.
const peerEpoch = 1

// The placeholders that a step may use for ids.
const (
	// sender and other are made-up masters that the sheet's puppet has introduced to the receiver by gossip.
	sender = "{sender}"
	other  = "{other}"
	// stranger is unknown to the receiver.
	stranger = "{stranger}"
	shard    = "{shard}"
	secret   = "{secret}"
)

var placeholders = []string{sender, other, stranger, shard, secret}

// value returns the 40 bytes that a placeholder, such as {sender}, stands for in this step.
func (s Scene) value(placeholder string) string {
	if placeholder == secret { // a node keeps the smallest secret, so each must be below any random or earlier one
		return fmt.Sprintf("+%039d", 999_999-s.Number)
	}
	// The leading zeros keep an id below the receiver's id. The order of two ids decides which node takes a new epoch when their config epochs
	// collide.
	kind := map[string]string{sender: "a", other: "b", stranger: "c", shard: "d"}[placeholder]
	return fmt.Sprintf("%033d%s%06d", 0, kind, s.Number)
}

// expand replaces each placeholder in a text, such as {sender}, with its id for this step.
func (s Scene) expand(text string) string {
	for _, p := range placeholders {
		if strings.Contains(text, p) {
			text = strings.ReplaceAll(text, p, s.value(p))
		}
	}
	return text
}

// fold replaces this step's ids in a text with their placeholders, such as {sender}. It is the reverse of [Scene.expand].
func (s Scene) fold(text string) string {
	for _, p := range placeholders {
		text = strings.ReplaceAll(text, s.value(p), p)
	}
	return text
}

// header returns a packet without a body, from a master.
func header(typ uint64, id string, epoch uint64, port, busPort uint16) []byte {
	b := make([]byte, HeaderLen)
	putText(b, "sig", "RCmb")
	putNumber(b, "totlen", HeaderLen)
	putNumber(b, "ver", 1)
	putNumber(b, "type", typ)
	putText(b, "sender", id)
	putNumber(b, "configEpoch", epoch)
	putNumber(b, "port", uint64(port))
	putNumber(b, "cport", uint64(busPort))
	putNumber(b, "flags", flagMaster|flagMyself)
	putNumber(b, "mflags", flagExtData)
	return b
}

// withGossip appends a gossip entry about a master to a packet, and increments the header's count of entries.
func withGossip(packet []byte, id string) []byte {
	entry := make([]byte, GossipLen)
	putText(entry, "gossip.id", id)
	putText(entry, "gossip.ip", "127.0.0.1")
	putNumber(entry, "gossip.port", deadPort)
	putNumber(entry, "gossip.cport", deadBusPort)
	putNumber(entry, "gossip.flags", flagMaster)
	putNumber(packet, "count", readNumber(packet, "count")+1)
	return append(packet, entry...)
}

// Heartbeat returns a PING in the name of the known peer, s.Peer, that changes nothing.
func (s Scene) Heartbeat() []byte {
	return header(typePing, s.Peer, peerEpoch, s.PeerPort, s.PeerBusPort)
}

// Introduction returns the PING in which the known peer, s.Peer, gossips about {sender} and {other}, so that the receiver knows them.
func (s Scene) Introduction() []byte {
	b := withGossip(withGossip(s.Heartbeat(), s.value(sender)), s.value(other))
	putNumber(b, "totlen", uint64(len(b)))
	return b
}
