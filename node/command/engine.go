package command

import (
	"fmt"
	"slices"

	"github.com/slotdiff/slotdiff/internal/compat"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/acl"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/command/table"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/repl"
	"github.com/slotdiff/slotdiff/node/script"
	"github.com/slotdiff/slotdiff/node/store"
)

// Version is the release of Redis whose behaviour the node has, and which it
// names where clients ask.
const Version = compat.Version

// Host is what the engine asks of the process around it.
type Host interface {
	// Log writes a line to the server's log.
	Log(level cluster.Level, text string)
	// Sleep stops the whole node for some microseconds (DEBUG SLEEP).
	Sleep(microseconds int64)
	// Apply puts a directive with an effect on the process into effect; CONFIG SET
	// fails with the error's text and undoes everything.
	Apply(directive string) error
	// Rewrite writes the text of CONFIG REWRITE to the configuration file.
	Rewrite(cfg *config.Config) error
}

// Facts are what INFO shows of the process.
type Facts struct {
	PID        int
	RunID      string // 40 hex digits
	TCPPort    int
	StartTime  int64 // ms
	Executable string
	ConfigFile string
	OS         string // name, release and machine
	Supervisor string // systemd or upstart; empty if there is none
}

// Engine executes commands one at a time. It is not safe for concurrent use.
type Engine struct {
	Cluster *cluster.Node
	DB      *store.DB
	Config  *config.Config
	kept    oftenAsked // see often
	lent    []byte     // see Keep
	Facts   Facts
	host    DataHost
	rand    cluster.Random
	onDrift func(cluster.Time, cluster.Drift) // may be nil

	now        int64 // ms of Unix time
	nowUS      int64 // microseconds
	ran        int64 // microseconds that commands took in this turn, beyond nowUS
	step       int64 // see SetStep
	steady     int64 // the time of SetNow, in milliseconds
	lastID     uint64
	scriptUses uint64
	// scriptsMayAll lets scripts call commands that are not for them (DEBUG SET-DISABLE-DENY-SCRIPTS).
	scriptsMayAll bool
	history       *repl.History
	follower      *repl.Follower
	replicas      []*Client // that asked for the stream
	selected      bool      // the stream has named its database
	synced        int64     // up to which offset the append-only file is on disk
	fed           int64     // when the stream got something last, ms

	standalone    bool
	handover      *handover           // nil: no FAILOVER is in progress
	localExpiries map[string]struct{} // see writeOnReplica

	inflow *inflow     // the master's stream, nil: nothing came yet
	held   *heldStream // the same while it has to wait, nil: it does not
	ackDue bool        // see TakeAck

	player  *Client   // runs replayed commands, nil: there was none, or one runs
	clients []*Client // in the order of their ids
	running *Client   // whose command is being executed
	repeats bool      // it ran before and had to wait
	later   []byte    // pushes to it, which come after its reply
	dirty   []*Client // have something in Out or closed
	ready   []*Client // became unblocked

	users    map[string]*acl.User
	aclLog   acl.Log
	scripts  map[string]*cached // by SHA-1
	watchers map[string]map[*Client]bool
	channels map[string]*subscribers
	patterns map[string]*subscribers
	shards   map[string]*subscribers
	events   eventClass // that are told
	tracking tracking
	script   *scriptRun // nil: none runs

	waiting    map[string][]*Client // blocked on a key, in order of arrival
	pushed     []string             // keys that got items in this turn
	waits      map[*Client]bool     // blocked clients
	postponed  uint64               // commands that CLIENT PAUSE made wait, ever
	pause      pause
	unpaused   bool        // a pause ended early: postponed commands run at the end of the turn
	master     *masterLink // nil: this node is a master
	promoted   bool        // by PSYNC FAILOVER, while the cluster core still has it as a replica
	shutdown   bool
	ending     *ending // nil: no shutdown waits
	oom        bool    // out of memory when the running command began
	busPort    int     // where the bus listens, once the port for clients was changed; 0: 10000 above it
	noExpire   bool    // DEBUG SET-ACTIVE-EXPIRE 0
	debugging  debugging
	journal    journal
	dropFilter int // DEBUG CLUSTER-DROP-PACKET-FILTER, -1: none

	rdb          *rdb.Encoder // see encoder
	saves        saves
	masterClient *Client // see ConnectMaster; nil: the link is down
	loading      loading
	rewrites     job    // of the append-only file
	logError     string // why the append-only file cannot be written, "": it can
	functions    functions
	home         *script.Home // of the functions
	lua          luaState
	stats        stats
	moves        slotMoves
	slotUse      map[int]*slotUse // of this node's slots, kept while cluster-slot-stats-enabled says so
	nested       int              // commands that run: more than one in a transaction or script
	slow         slowlog
	latencies    []*latencyEvent
	monitors     []*Client
	gauges       Gauges
	files        Host  // may be a [Reloader]
	reading      bool  // the log again: what it does is no change
	applying     bool  // the master's stream
	warned       int64 // of writes that are not on disk, ms
	paces        paces
	memory       highWater
	heap         heap
	hot          *hotkeys // nil: none were measured
	// memoryAtStart is what was in use before there was any key.
	memoryAtStart int64
	tracksMemory  bool  // of values: as at the start, until it is switched off
	lonely        int64 // since when there is no replica, ms
}

// masterLink is the master that the node follows.
type masterLink struct {
	host string
	port int
}

// stats are the counters of INFO.
type stats struct {
	connections, commands, errors int64
	turns                         int64 // of the owner
	micros                        int64 // that commands ran
	hits, misses, expired         int64
	expiredActive                 int64 // of those, without anybody looking at them
	expiredFields                 int64
	expiredFieldsActive           int64 // of those, without anybody looking at them
	evicted                       int64
	unexpected                    int64 // errors of replayed commands
	rejected                      int64 // connections
	traffic                       Usage // when they were reset
	evictedScripts                int64
	evictedClients                int64
	queryCut, outputCut           int64 // clients that reached a limit
	lazyFreed                     int64 // keys of migrated slots, which were left to the garbage collector in bulk
	expireMicros                  int64 // spent on deleting expired keys
	expireCutShort                int64 // times that this used up its budget
	overLimit                     int64 // ms during which memory was above maxmemory, without the current period
	overLimitSince                int64 // when the current period began, ms; 0: there is none
	payloadsChecked               int64 // by RESTORE

	fullSyncs, partialOK, partialErr int64    // of replicas
	perCommand                       []*calls // by ID, nil: never called
	byError                          map[string]int64
	denied                           [acl.DeniedChannel + 1]int64 // by reason
}

// Options are what New needs; all but Standalone are required.
type Options struct {
	Cluster *cluster.Node
	DB      *store.DB
	Config  *config.Config
	Facts   Facts
	Host    Host // may be a [DataHost]
	Rand    cluster.Random
	// Standalone turns off routing and the cluster commands, and allows REPLICAOF. Cluster must then serve every slot.
	Standalone bool
}

// OnDrift sets the function that is called for every sign that routing has gone wrong.
func (e *Engine) OnDrift(observe func(cluster.Time, cluster.Drift)) { e.onDrift = observe }

// New returns an engine without clients.
func New(o Options) *Engine {
	e := &Engine{
		Cluster: o.Cluster, DB: o.DB, Config: o.Config, Facts: o.Facts, rand: o.Rand, standalone: o.Standalone,
		users:      map[string]*acl.User{"default": acl.Default()},
		scripts:    map[string]*cached{},
		watchers:   map[string]map[*Client]bool{},
		channels:   map[string]*subscribers{},
		patterns:   map[string]*subscribers{},
		shards:     map[string]*subscribers{},
		waiting:    map[string][]*Client{},
		waits:      map[*Client]bool{},
		dropFilter: -1,
		debugging:  debugging{replyPeakReset: compat.ReplyPeakReset},
		home:       &script.Home{},
		lastID:     3, // Redis gives the first three to clients of its own
	}
	e.host = withData(o.Host, e)
	e.files = o.Host
	e.gauges = noGauges{}
	if g, ok := o.Host.(Gauges); ok {
		e.gauges = g
	}
	e.memoryAtStart = int64(usedMemory())
	e.tracksMemory = e.wantsMemoryTracked()
	e.moves = e.newSlotMoves(o.Host)
	e.history = repl.NewHistory(e.Facts.RunID)
	e.follower = repl.NewFollower(e.history)
	e.saves.last = e.Facts.StartTime / 1000
	e.resetStats()
	e.setRequirePass()
	e.DB.OnExpire = func(key string) { e.lapsed([]byte(key)) }
	e.events = parseEvents(e.Config.Text("notify-keyspace-events"))
	*e.DB.Limits = e.limits()
	return e
}

func (e *Engine) resetStats() {
	e.slotUse, e.paces = nil, paces{}
	e.saves.count, e.saves.failures, e.rewrites.count, e.rewrites.failures = 0, 0, 0, 0
	e.stats = stats{perCommand: make([]*calls, table.IDs), byError: map[string]int64{}}
}

// SetStep says how far the machine's clock was set ahead, or back where it is negative, since the time of SetNow began, in microseconds.
// Keys and clients go by the machine's clock, the cluster, replication and slot migration do not.
func (e *Engine) SetStep(us int64) { e.step = us }

// systemTime converts a time of the monotonic clock to the system clock, in ms. Values below 1 mean "never" and stay as they are.
func (e *Engine) systemTime(monotonic int64) int64 {
	if monotonic <= 0 {
		return monotonic
	}
	return monotonic + e.step/1000
}

// SetNow moves the engine's time, in microseconds of Unix time. It never falls. All commands of a turn see the same time.
func (e *Engine) SetNow(us int64) {
	e.steady = us / 1000
	e.nowUS = us + e.step
	e.now = e.nowUS / 1000
	e.DB.Access.Now = uint32(e.now / 1000)
	e.ran = 0
	e.stats.turns++
	e.keepExpired()
}

// keepExpired lets keys expire or not: a replica waits for its master, and nothing changes while writes are paused
// (PAUSE_ACTION_EXPIRE).
func (e *Engine) keepExpired() {
	e.DB.KeepExpired = e.master != nil || e.Cluster.Replica() || e.moves.paused || e.ending != nil || e.now < e.pause.until || e.steady < e.pause.failover
}

// Connect adds a client. Peer and local are ip:port.
func (e *Engine) Connect(peer, local string) *Client {
	e.lastID++
	c := &Client{
		ID: e.lastID, Peer: peer, Local: local, resp: int(e.Config.Int("client-default-resp")), created: e.now, lastActive: e.now,
		FD:            -1,
		authenticated: e.openDefault(), user: e.users["default"],
	}
	e.clients = append(e.clients, c)
	e.stats.connections++
	return c
}

// Disconnect forgets a client, whose connection is gone or must go.
func (e *Engine) Disconnect(c *Client) {
	if c.gone {
		return
	}
	c.gone = true
	if c == e.masterClient {
		e.masterClient = nil
	}
	e.moves.Gone(e.steady, c.ID)
	defer e.performMoves()
	if c.blocked != nil {
		e.release(c)
	}
	e.unwatch(c)
	e.unsubscribeAll(c)
	e.tracking.untrack(c)
	e.replicaGone(c)
	if i := slices.Index(e.monitors, c); i >= 0 {
		e.monitors = slices.Delete(e.monitors, i, i+1)
	}
	for i, x := range e.clients {
		if x == c {
			e.clients = append(e.clients[:i], e.clients[i+1:]...)
			break
		}
	}
}

// ReplOffset is master_repl_offset, which other nodes are told.
func (e *Engine) ReplOffset() int64 { return e.history.Offset }

// Clients returns how many clients are connected.
func (e *Engine) Clients() int { return len(e.clients) }

// Rejected counts a connection that was turned away.
func (e *Engine) Rejected() { e.stats.rejected++ }

// Connections is what maxclients bounds.
func (e *Engine) Connections() int { return len(e.clients) + e.clusterConnections() }

// clusterConnections are two to each other node, whether they stand or not. Mirrors cluster_legacy.c:getClusterConnectionsCount.
func (e *Engine) clusterConnections() int { return 2 * (e.Cluster.Known() - 1) }

// touch marks a client as having output (or an end) for the driver.
func (e *Engine) touch(c *Client) {
	if !c.listed {
		c.listed = true
		e.dirty = append(e.dirty, c)
	}
}

// TakeDirty returns the clients that have output or are closing since the last
// call. The driver takes Out and leaves it empty.
func (e *Engine) TakeDirty() []*Client {
	d := e.dirty
	e.dirty = e.dirty[len(e.dirty):]
	for _, c := range d {
		c.listed, c.lastActive = false, e.now // output counts as activity
	}
	return d
}

// TakeUnblocked returns the clients that may go on with their next command.
func (e *Engine) TakeUnblocked() []*Client {
	r := e.ready
	e.ready = nil
	return r
}

// ShuttingDown reports whether SHUTDOWN was accepted.
func (e *Engine) ShuttingDown() bool { return e.shutdown }

// logf writes a notice.
func (e *Engine) logf(level cluster.Level, format string, args ...any) {
	e.host.Log(level, fmt.Sprintf(format, args...))
}

// do asks the cluster core to act and replies with its answer.
func (e *Engine) do(c *Client, req cluster.Request) cluster.Answer {
	a, err := e.Cluster.Do(e.steady, req)
	if err != nil {
		panic(err) // the driver's time went backwards: our bug
	}
	switch a.Kind {
	case cluster.AnswerOK:
		c.ok()
	case cluster.AnswerStatus:
		c.status(a.Text)
	case cluster.AnswerInt:
		c.int(a.Value)
	case cluster.AnswerError:
		c.err(a.Text)
	}
	return a
}

// ProtocolError ends a client that sent what is no command; reply is the answer.
// Mirrors networking.c:setProtocolError.
func (e *Engine) ProtocolError(c *Client, reply []byte) {
	c.Out = append(c.Out, reply...)
	c.flags |= closing
	e.countError(reply)
	e.touch(c)
}
