package command

import (
	"slices"

	"github.com/slotdiff/slotdiff/node/asm"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/internal/access"
	"github.com/slotdiff/slotdiff/node/internal/client"
	"github.com/slotdiff/slotdiff/node/internal/clock"
	"github.com/slotdiff/slotdiff/node/internal/datacmd"
	"github.com/slotdiff/slotdiff/node/internal/env"
	"github.com/slotdiff/slotdiff/node/internal/propagate"
	"github.com/slotdiff/slotdiff/node/internal/pubsub"
	"github.com/slotdiff/slotdiff/node/internal/replication"
	"github.com/slotdiff/slotdiff/node/internal/scripting"
	"github.com/slotdiff/slotdiff/node/internal/stats"
	"github.com/slotdiff/slotdiff/node/internal/tracking"
	"github.com/slotdiff/slotdiff/node/repl"
	"github.com/slotdiff/slotdiff/node/store"
)

// Facts describe the process for INFO.
type Facts struct {
	PID        int
	RunID      string // 40 hex digits
	TCPPort    int
	StartTime  int64 // in Unix milliseconds
	Executable string
	ConfigFile string
	OS         string // name, release and machine
	Supervisor string // systemd or upstart; empty if there is none
}

// Options are the arguments of New. All but Standalone are required.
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

// Engine executes commands one at a time. It is not safe for concurrent use, and a driver must not replace its exported fields.
type Engine struct {
	Cluster *cluster.Node
	DB      *store.DB
	Config  *config.Config
	Facts   Facts

	// env is shared with every part. The three pointers after it are shorthands for its fields.
	env      env.Env
	clock    *clock.Clock
	settings *env.Settings
	clients  *client.Registry
	host     capabilities
	// handlers is indexed by command ID. It is nil for a command that the node does not execute.
	handlers []boundHandler
	// beforeRequest is nil until [Engine.BeforeRequest] sets it.
	beforeRequest func(now int64)

	keys        *datacmd.Keyspace
	propagation *propagate.Buffer
	upstream    *replication.Upstream
	downstream  *replication.Downstream
	users       *access.Users
	scripts     *scripting.Store
	pubsub      *pubsub.Hub
	tracking    *tracking.Table
	stats       *stats.Stats

	watchers    watchers
	blocking    blocking
	pause       pause
	persistence persistence
	replayer    replayer
	migration   migration
	lua         luaState
	shutdown    shutdownState
	debug       debugState

	monitors []*client.Conn
	// localExpiries are the keys that got an expiry from a client of this writable replica.
	localExpiries map[string]struct{}
	// namesDue is when [Engine.Tick] next expires idempotent IDs.
	namesDue clock.Mono
	// oom is set if memory was above maxmemory when the running command began.
	oom bool
	// busPort is where the bus still listens after CONFIG SET port. It is zero until then.
	busPort int
	onDrift func(cluster.Time, cluster.Drift) // may be nil

	infoSections []infoSection // nil until the first INFO
	infoText     []byte        // the buffer of INFO, which is reused so that polling makes little garbage
}

// New returns an engine without clients.
func New(o Options) *Engine {
	e := &Engine{Cluster: o.Cluster, DB: o.DB, Config: o.Config, Facts: o.Facts}
	e.env = env.Env{Cluster: o.Cluster, DB: o.DB, Config: o.Config, Rand: o.Rand, Standalone: o.Standalone, Log: o.Host.Log}
	e.clock, e.settings, e.clients = &e.env.Clock, &e.env.Settings, &e.env.Clients
	*e.clients = client.NewRegistry(e.clock)
	o.Config.Watch(func() { *e.settings = env.ParseSettings(o.Config) })
	userFile, hasData := e.resolveHost(o.Host)

	shared, server, backlog := &e.env, services{e}, repl.NewBacklog(e.Facts.RunID)
	e.stats = stats.New(shared, server)
	e.propagation = propagate.New(shared, backlog, server)
	e.keys = datacmd.New(shared, server, &e.stats.Counters, e.propagation)
	e.upstream, e.downstream = replication.New(shared, backlog, server, server, e.stats, e.propagation)
	e.downstream.CanSnapshot = hasData
	e.tracking = &tracking.Table{Env: shared}
	e.users = access.New(shared, userFile, &e.stats.Counters, e.tracking.BroadcastTo)
	e.scripts = scripting.New(shared, server, &e.stats.Counters, e.propagation)
	e.pubsub = pubsub.New(shared, e.stats)
	e.watchers = watchers{Env: shared, byKey: map[string]map[*client.Conn]bool{}}
	e.blocking = blocking{Env: shared, byKey: map[string][]*client.Conn{}, blocked: map[*client.Conn]bool{}}
	e.persistence = persistence{Env: shared, host: e.host.DataHost, propagation: e.propagation, saves: saves{last: e.Facts.StartTime / 1000}}
	e.migration.Manager = asm.New(migrationView{e}, o.Rand)
	e.debug.dropFilter = -1
	e.handlers = e.commandTable(o.Standalone)

	e.DB.OnExpire = func(key string) { e.keyExpired([]byte(key)) }
	*e.DB.Limits = e.encodingLimits()
	return e
}

// OnDrift sets the function that is called for every sign that routing has gone wrong.
func (e *Engine) OnDrift(observe func(cluster.Time, cluster.Drift)) { e.onDrift = observe }

// SetStep sets the offset of real time from the monotonic time given to SetNow, in microseconds. It is negative if the system clock was set
// back. Keys and clients use real time; the cluster, replication and slot migration use monotonic time.
func (e *Engine) SetStep(us int64) { e.clock.Step = us }

// SetNow begins an iteration of the event loop at a time in Unix microseconds. It never goes back.
func (e *Engine) SetNow(us int64) {
	e.stats.Cycles++
	e.AdvanceClock(us)
}

// AdvanceClock is SetNow between two commands of one iteration.
func (e *Engine) AdvanceClock(us int64) {
	e.clock.Set(us)
	e.DB.Access.Now = uint32(e.clock.Now.Seconds())
	e.keepExpired()
}

// BeforeSleep runs deferred work. The driver calls it after it has handled all pending events, and then performs the cluster core's
// effects.
func (e *Engine) BeforeSleep() {
	e.downstream.AdvanceFailover()
	e.tracking.Limit()
	e.tracking.Broadcast()
	e.migration.BeforeSleep(e.clock.Mono.Ms())
	e.performMigration()
	e.upstream.ReleaseStream()
	if e.migration.resume || e.pause.lifted {
		e.migration.resume, e.pause.lifted = false, false
		e.resumeAll(slices.Clone(e.clients.All))
	}
}

// keepExpired disables expiration on a replica, which waits for its master's DEL, and while writes are paused (PAUSE_ACTION_EXPIRE).
func (e *Engine) keepExpired() {
	e.DB.KeepExpired = e.upstream.Master != nil || e.Cluster.Replica() || e.migration.paused || e.shutdown.pending != nil || e.clock.Now < e.pause.until || e.clock.Mono < e.pause.failover
}

// Standalone reports whether the node runs with cluster-enabled no.
func (e *Engine) Standalone() bool { return e.env.Standalone }

// Mode is "cluster" or "standalone", as INFO and HELLO report it.
func (e *Engine) Mode() string {
	if e.env.Standalone {
		return "standalone"
	}
	return "cluster"
}
