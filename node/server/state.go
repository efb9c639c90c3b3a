package server

import (
	"net"
	"sync/atomic"

	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
)

// loopState is the state of the event loop itself.
type loopState struct {
	now       int64    // the node's clock when this iteration began or input last arrived, in ms
	woke      int64    // when the last wait ended, on the scale of host.Micros
	yielded   int64    // when the loop last yielded to other goroutines, in ms
	postponed []any    // events that wait for the end of a long command or of loading
	fatal     error    // stops the loop
	cpu       loopTime // measured only if the node has the process to itself
	watchdog  watchdog
}

// clientState holds the client connections and their limits.
type clientState struct {
	listeners []net.Listener // on the client port
	unix      net.Listener   // nil without unixsocket
	conns     map[*command.Client]*conn

	readBuf  []byte     // shared by all clients
	spareBuf []byte     // replaces the shared buffer during a long command
	ahead    [][][]byte // scratch space for prefetch: commands
	keys     [][]byte   // scratch space for prefetch: their keys

	limits        limits
	overSoftLimit map[*conn]bool // clients whose output exceeds the soft limit
	clientMemory  int64          // the sum of conn.memory
	measuredLimit int64          // maxmemory-clients when all clients were last measured

	traffic       command.Usage // counters for INFO
	input, output recentPeak    // the largest query and output buffers of a client
}

// busState holds the cluster bus links and nodes.conf.
type busState struct {
	links   map[cluster.LinkID]*link
	accepts uint64 // inbound links so far, which numbers them
	joined  []byte // scratch space for sendFrames

	nodes       *nodesFile // nil in standalone mode
	saveMayFail bool       // set during CLUSTER SAVECONFIG, where a failed save is not fatal
	saveErr     error      // the error of that save

	// These fields repeat the last cluster.Report, so that an unchanged one is not sent.
	reportedQueues     bool // it listed a send queue
	reportedOffset     int64
	reportedMasterSeen int64
}

// aofState holds the append-only file and its rewrite.
type aofState struct {
	aof           *aof.Log // nil while appendonly is off
	aofBuf        []byte   // commands that flushAOF has yet to write
	aofWriteErr   error    // the result of the last write
	aofFailedAt   int64    // when a write last failed, in ms
	fsync         fsync
	rewriting     *snapshot // the running rewrite, if any
	rewriteFailed int64     // when a rewrite last failed, in ms; zero if none has
}

// rdbState holds the running save.
type rdbState struct {
	saving   *snapshot              // the background save, if any
	savingTo atomic.Pointer[string] // the temporary file of a foreground save, which a second SIGINT removes
}

// loadState tracks the loading of data.
type loadState struct {
	loaded       atomic.Bool                // the data has been loaded at startup
	progress     func() (read, total int64) // bytes of the files being loaded at startup; nil afterward
	loadDelay    atomic.Int64               // key-load-delay, for background loaders
	loadThrottle throttle
}

// transferState holds the connections that carry data between nodes: replication, slot migration and MIGRATE.
type transferState struct {
	master         *masterLink // nil without a connection to a master
	rdbChannel     *masterLink // nil unless a full sync uses the RDB channel
	sending        map[*command.Client]*snapshotSend
	slotWriters    int // goroutines that write a slot snapshot
	sources        sources
	migrateSockets migrateSockets
}
