package cluster

import "github.com/slotdiff/slotdiff/wire/bus"

// Protocol constants, from cluster_legacy.h and cluster_legacy.c of Redis 8.6.3. Durations are in milliseconds unless stated otherwise.
const (
	cronPeriod       = 100
	minHandshakeTime = 1000 // the handshake timeout is the larger of this and the node timeout
	pingEveryTicks   = 10   // ticks between two pings of a random node
	pingCandidates   = 5    // random nodes among which the longest silent one is pinged

	failReportValidityMult = 2 // CLUSTER_FAIL_REPORT_VALIDITY_MULT, times the node timeout
	failUndoTimeMult       = 2 // CLUSTER_FAIL_UNDO_TIME_MULT, times the node timeout

	maxRejoinDelay = 5000 // CLUSTER_MAX_REJOIN_DELAY
	minRejoinDelay = 500  // CLUSTER_MIN_REJOIN_DELAY
	writableDelay  = 2000 // CLUSTER_WRITABLE_DELAY

	manualFailoverTimeout = 5000 // CLUSTER_MF_TIMEOUT
	manualFailoverPause   = 2    // CLUSTER_MF_PAUSE_MULT, times the timeout

	blacklistTTL = 60 // CLUSTER_BLACKLIST_TTL, seconds

	emptySendQueue = 48 // sizeof(list): the bytes that an empty send queue takes

	gossipMin       = 3   // the minimum number of gossip entries
	gossipFraction  = 10  // otherwise, one in this many known nodes
	gossipFuture    = 500 // how far a gossiped pong time may be ahead of this clock
	gossipTriesMult = 3

	lastModuleType = 255 // the highest MODULE message type; Redis's table of receivers ends one before it

	busPortIncrement = bus.PortIncrement
)

// todo is work deferred to the end of a batch of events (CLUSTER_TODO_*).
type todo uint8

const (
	todoFailover todo = 1 << iota
	todoUpdateState
	todoSave
	todoSync // has no effect without todoSave
	todoManualFailover
	todoBroadcastPong
)
