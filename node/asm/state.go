package asm

import "strings"

// State is the state of a task or of its snapshot channel.
type State uint8

// The states. Which of them a task can be in depends on its side.
const (
	None State = iota
	Connecting
	AuthReply
	Canceled
	Failed
	Completed

	// The destination's states.
	SendHandshake
	HandshakeReply
	SendSyncSlots
	SyncSlotsReply
	InitSnapshotChannel
	AccumulateBuffer
	ReadyToStream
	StreamingBuffer
	WaitStreamEOF
	TakeOver

	// The source's states.
	WaitSnapshotChannel
	WaitSnapshotStart
	SendSnapshotAndStream
	SendStream
	HandoffPrep
	Handoff
	StreamEOF

	// The snapshot channel's states.
	ChannelRequest
	ChannelReply
	ChannelTransfer

	stateCount
)

var stateNames = [stateCount]string{
	None: "none", Connecting: "connecting", AuthReply: "auth-reply", Canceled: "canceled", Failed: "failed", Completed: "completed",
	SendHandshake: "send-handshake", HandshakeReply: "handshake-reply", SendSyncSlots: "send-syncslots", SyncSlotsReply: "syncslots-reply",
	InitSnapshotChannel: "init-rdbchannel", AccumulateBuffer: "accumulate-buffer", ReadyToStream: "ready-to-stream",
	StreamingBuffer: "streaming-buffer", WaitStreamEOF: "wait-stream-eof", TakeOver: "takeover",
	WaitSnapshotChannel: "wait-rdbchannel", WaitSnapshotStart: "wait-bgsave-start", SendSnapshotAndStream: "send-bulk-and-stream",
	SendStream: "send-stream", HandoffPrep: "handoff-prep", Handoff: "handoff", StreamEOF: "stream-eof",
	ChannelRequest: "rdbchannel-request", ChannelReply: "rdbchannel-reply", ChannelTransfer: "rdbchannel-transfer",
}

// String returns the state's name in CLUSTER MIGRATION STATUS.
func (s State) String() string { return stateNames[s] }

// parseState finds a state by its name, ignoring case.
func parseState(name string) (State, bool) {
	for s, n := range stateNames {
		if strings.EqualFold(n, name) {
			return State(s), true
		}
	}
	return None, false
}
