package server

import (
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/syslog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/node/aof"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/policy"
	"github.com/slotdiff/slotdiff/node/store"
)

// server is a running node. All fields below the line belong to the owner.
type server struct {
	ctx     context.Context
	alone   bool // the process is this node's own
	log     *logger
	clock   *clock
	events  chan any
	stopped chan struct{} // closed when the owner is gone
	wg      sync.WaitGroup

	sockets *sockets // nil: goroutines listen to the clients

	// ---
	cpu           loopTime // measured only if alone
	garbage       collecting
	watchdog      watchdog
	read          []byte     // what came last, see hear
	spare         []byte     // for that, while a command runs that takes long
	ahead         [][][]byte // commands and
	keys          [][]byte   // keys, see foresee
	cfg           *config.Config
	file          string
	dir           string   // the dir directive, absolute
	home          *os.File // the directory itself, see followDir
	engine        *command.Engine
	core          *cluster.Node
	policy        *policy.Policy
	ledger        *ledger
	nodes         *nodesFile // nil in standalone mode
	data          *aof.Log   // nil: appendonly is off
	text          []byte     // that writeLog has still to write
	fsync         fsync
	logError      error         // why the log could not be written last, nil: it could
	tried         int64         // when that was
	traffic       command.Usage // counters
	input, output recentPeak    // of the bytes that wait for one client
	woke          int64         // when the last wait for events ended, see host.Micros
	refusal       error         // why nodes.conf could not be saved for CLUSTER SAVECONFIG
	mayFail       bool          // to save nodes.conf
	conns         map[*command.Client]*conn
	limits        limits
	lagging       map[*conn]bool // over the soft limit of their output
	weight        int64          // of all clients, see weigh
	weighed       int64          // the limit when all were weighed
	links         map[cluster.LinkID]*link
	clients       []net.Listener // of the port for clients
	unix          net.Listener   // nil: none
	oom           oomScore
	targets       targets
	saving        *snapshot // to the RDB file, in the background
	sending       map[*command.Client]*sending
	master        *masterLink // nil: there is no connection to a master
	beside        *masterLink // nil: there is no other connection to it
	sources       sources     // connections to the node that slots are imported from
	accepts       uint64

	postponed []any  // events, see Attend
	queued    bool   // the last Report named a send queue
	joined    []byte // frames to one link, on their way
	offset    int64  // the last Report's ReplOffset
	heard     int64  // and its MasterSeen
	now       int64
	yielded   int64 // see yieldEvery
	fatal     error

	serves        atomic.Bool                // it has loaded its data
	progress      func() (read, total int64) // bytes of the files being loaded at startup; nil afterwards
	loadDelay     atomic.Int64               // key-load-delay, for loaders in the background
	loadPacer     pacer
	savingTo      atomic.Pointer[string] // the temporary file of a save in the foreground
	rewriting     *snapshot              // to the base of the log, in the background
	rewriteFailed int64                  // when, 0: never
}

// Run runs a node until ctx ends or SHUTDOWN is executed. file is the path of the
// configuration file, empty if there is none; log lines go to stdout unless the
// logfile directive names a file.
func Run(ctx context.Context, cfg *config.Config, file string, stdout io.Writer) error {
	return run(ctx, cfg, file, stdout, newClock(wallRate), false)
}

func run(ctx context.Context, cfg *config.Config, file string, stdout io.Writer, c *clock, alone bool) (err error) {
	var sockets *sockets
	if alone {
		if sockets, err = newSockets(); err != nil {
			return err
		}
		defer sockets.close() // when no goroutine is left
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	logfile := cfg.Text("logfile")
	if logfile != "" && !filepath.IsAbs(logfile) {
		logfile = filepath.Join(cfg.Text("dir"), logfile)
	}
	log, err := newLogger(logfile, stdout, level(cfg))
	if err != nil {
		return err
	}
	defer func() { _ = log.close() }() // where it cannot be written there is nobody to tell
	log.logToSystem(cfg, syslog.New)
	s := &server{
		ctx: ctx, alone: alone, log: log, clock: c, sockets: sockets, cfg: cfg, file: file, read: make([]byte, readAtOnce), garbage: newCollecting(alone),
		events: make(chan any, 256), stopped: make(chan struct{}),
		lagging: map[*conn]bool{},
		conns:   map[*command.Client]*conn{}, links: map[cluster.LinkID]*link{}, targets: targets{}, sending: map[*command.Client]*sending{},
	}
	if err := s.enter(cfg.Text("dir")); err != nil {
		log.warning("%v", err)
		return err
	}
	defer func() { err = errors.Join(err, s.home.Close()) }()
	if alone {
		defer s.hearSignals()()
		s.cpu.lock()
		defer s.cpu.unlock()
	}
	if err := s.start(); err != nil {
		if _, logged := errors.AsType[errLogged](err); !logged {
			log.warning("%v", err)
		}
		return err
	}
	defer s.nodes.close()
	defer func() { err = errors.Join(err, s.ledger.close()) }()
	err = s.checkPlaces()
	var listeners []net.Listener
	if err == nil {
		listeners, err = s.listen()
	}
	if err != nil {
		log.warning("%v", err)
		return err
	}
	defer s.writePIDFile()()
	_ = s.adjustOOM() // the log says why not
	log.notice("Server initialized")
	if err = s.load(); s.engine.ShuttingDown() {
		err = nil
	} else if err != nil {
		log.warning("%v", err)
	} else {
		s.serves.Store(true)
		log.notice("Ready to accept connections tcp")
		if s.unix != nil {
			log.notice("Ready to accept connections unix")
		}
		s.warnOfOpenDoors()
		s.tellSupervisor(ready)
		err = s.own()
		s.tellSupervisor(stopping)
	}
	if s.data != nil {
		if err == nil && s.data.Aside() { // without a base nothing of it would be there
			err = s.data.Renew(s.engine.AppendState(nil))
		}
		err = errors.Join(err, s.closeLog())
	}
	closeAll(listeners)
	closeAll(s.clients)
	if s.unix != nil {
		log.notice("Removing the unix socket file.")
		s.unix.Close()
	}
	for _, c := range s.conns {
		c.end(true)
	}
	for _, l := range s.links {
		if l.out != nil {
			l.out.end(true)
		}
	}
	s.targets.close(0, true)
	s.dropMaster()
	s.sources.close()
	cancel()
	close(s.stopped)
	s.wg.Wait()
	s.discardEvents()
	if err == nil {
		log.warning("Redis is now ready to exit, bye bye...")
	}
	return err
}

// start makes the core and the engine. Mirrors the order of server.c:main.
func (s *server) start() error {
	cfg := s.cfg
	s.log.notice("oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo")
	f := facts(cfg, s.file, s.clock.start)
	if s.alone {
		f.Supervisor = supervisor(cfg)
	}
	s.log.notice("Redis version=%s, bits=64, commit=00000000, modified=0, pid=%d, just started", command.Version, f.PID)
	s.log.notice("Configuration loaded")
	for _, text := range cfg.Idle(cfg.Touched()...) {
		s.log.notice("%s", text)
	}
	mode := "standalone"
	if cfg.Bool("cluster-enabled") {
		mode = "cluster"
	}
	if cfg.Bool("always-show-logo") { // Redis shows this line in its logo, and its own tests look for it
		s.log.notice("Running in %s mode. Port: %d PID: %d", mode, f.TCPPort, f.PID)
	} else {
		s.log.notice("Running mode=%s, port=%d.", mode, f.TCPPort)
	}
	if s.cfg.Text("mode") == "hardened" {
		s.log.notice("Hardened mode: what Redis does not survive is defended against, with a ledger in %s", s.cfg.Text("hardened-ledger"))
	}
	var seed [32]byte
	cryptorand.Read(seed[:])
	chance := rand.NewChaCha8(seed)
	s.policy = s.newPolicy()
	if err := s.startCore(chance); err != nil {
		return err
	}
	s.core.SetRemember(remembers())
	db := store.New()
	db.Limits.ChunkLists = true
	s.engine = command.New(command.Options{
		Cluster: s.core, DB: db, Config: cfg, Facts: f, Host: (*host)(s), Rand: chance, Standalone: !cfg.Bool("cluster-enabled"),
	})
	s.engine.OnDrift(s.observeDrift)
	s.engine.SetOwnHeap(s.alone)
	s.setNow()
	if err := s.engine.StartUsers(); err != nil {
		s.nodes.close()
		return refuse("Aborting Redis startup because of ACL errors: %v", err)
	}
	s.engine.FollowConfigured()
	s.performReady()
	return s.fatal
}

// send hands an event to the owner; false when it is gone.
func (s *server) send(ev any) bool {
	select {
	case s.events <- ev:
		s.sockets.wake()
		return true
	case <-s.stopped:
		return false
	}
}

// discardEvents closes the connections that nobody took in any more.
func (s *server) discardEvents() {
	for n := len(s.events); n > 0; n-- {
		s.postponed = append(s.postponed, <-s.events)
	}
	for _, ev := range s.postponed {
		switch ev := ev.(type) {
		case accepted:
			ev.nc.Close()
		case busAccepted:
			ev.nc.Close()
		case dialled:
			if ev.nc != nil {
				ev.nc.Close()
			}
		}
	}
}

func (s *server) setNow() {
	us := s.clock.micros()
	s.now = us / 1000
	s.engine.SetStep(s.clock.stepped())
	s.engine.SetNow(us)
}

// own is the owner's loop. A panic is a bug of ours: it is logged where scripts
// look for a crash of redis-server, and ends the node with an error.
func (s *server) own() (err error) {
	defer func() {
		if p := recover(); p != nil {
			c, is := p.(panicked)
			if !is {
				c = panicked{p, debug.Stack()}
			}
			s.log.warning("=== REDIS BUG REPORT START: Cut & paste starting from here ===")
			if !s.cfg.Bool("crash-log-enabled") {
				c.stack = nil
			}
			s.log.warning("slotnode crashed by panic: %v %s", c.value, c.stack)
			err = fmt.Errorf("crashed by panic: %v", c.value)
		}
	}()
	timer := time.NewTimer(0)
	defer timer.Stop()
	take := func() error { return s.takeEvents(timer) }
	if s.sockets != nil {
		take = s.takeSockets
		defer context.AfterFunc(s.ctx, s.sockets.wake)()
	}
	s.setWatchdog()
	defer func() { s.watchdog.period = 0; s.calmWatchdog() }()
	for s.fatal == nil && !s.engine.ShuttingDown() {
		s.calmWatchdog()
		if err := take(); err != nil {
			return err
		}
		if s.ctx.Err() != nil {
			return s.end()
		}
		s.turn()
		s.traffic.Busy += (*host)(s).Micros() - s.woke
	}
	return s.fatal
}

// handle takes one event.
func (s *server) handle(ev any) {
	switch ev := ev.(type) {
	case heard:
		s.handleHeard(ev)
	case frames:
		s.handleFrames(ev)
	case accepted:
		s.handleAccepted(ev.nc)
	case busAccepted:
		s.handleBusAccepted(ev.nc)
	case wantKeys:
		s.handleWantKeys(ev.sn)
	case sent:
		s.handleSent(ev)
	case masterDialled:
		s.handleMasterDialled(ev)
	case masterData:
		s.handleMasterData(ev)
	case masterRoom:
		s.handleMasterRoom(ev.m)
	case masterLost:
		s.handleMasterLost(ev.m, ev.err.Error())
	case masterLoaded:
		s.handleMasterLoaded(ev)
	case sourceDialled:
		s.handleSourceDialled(ev)
	case sourceData:
		s.handleSourceData(ev)
	case sourceLost:
		s.handleSourceLost(ev.l, ev.err)
	case slotsSent:
		s.handleSlotsSent(ev)
	case rewritten:
		s.handleRewritten(ev)
	case fsynced:
		s.handleFsynced(ev)
	case saved:
		s.handleSaved(ev)
	case dialled:
		s.handleDialled(ev)
	case linkLost:
		s.lose(ev.l, ev.reason)
	case hungUp:
		s.hangUp(ev.c)
	case signalled:
		s.handleSignal(ev.Signal)
	case panicked:
		panic(ev)
	default:
		panic(fmt.Sprintf("node/server: unknown event %T", ev))
	}
}

// turn does what is due after the events that were there: it is the beforeSleep
// of Redis. Replies are written last, so that what they rest on is durable.
func (s *server) turn() {
	s.handlePostponed()
	s.performReady() // in Redis a packet has had its effects, on blocked clients too, before a cron looks
	if s.engine.CronPaused() {
		s.engine.Tick()
	} else if s.now >= s.core.NextTick() {
		s.report()
		s.step(cluster.Tick{})
		s.followDir()
		s.engine.Tick()
		s.engine.MigrationCron()
		s.maybeRewrite()
		s.engine.Follower().Tick(s.now, s.engine.FollowSettings())
		s.targets.close(s.now, false)
		s.cutLagging()
		s.garbage.tend(s.now)
	} else if wake := s.engine.NextWake(); wake != 0 && s.now >= wake {
		s.engine.Tick()
	}
	s.performReady()
	s.engine.BeforeSleep()
	s.feedSources()
	s.performReady()
	for {
		ready := s.engine.TakeUnblocked()
		if len(ready) == 0 {
			break
		}
		for _, cl := range ready {
			if c := s.conns[cl]; c != nil {
				s.proceed(c)
			}
		}
		s.performReady()
	}
	s.followMaster()
	s.writeLog()
	if s.fatal != nil {
		return // nobody is told what is not on disk
	}
	for _, cl := range s.engine.TakeDirty() {
		s.flush(cl)
	}
	s.evictClients()
	s.log.setReplica(s.engine.IsReplica())
	s.followRole()
}

// pausedTurn is how often a node looks at its blocked clients that does nothing else because of the time alone, in ms.
const pausedTurn = 100

func (s *server) untilNextTick() time.Duration {
	next := s.core.NextTick()
	if s.engine.CronPaused() {
		next = max(next, s.now+pausedTurn)
	}
	if wake := s.engine.NextWake(); wake != 0 {
		next = min(next, wake)
	}
	return max(s.clock.wall(next*1000-s.clock.micros()), 0)
}

// step feeds the core.
func (s *server) step(ev cluster.Event) {
	if err := s.core.Step(s.now, ev); err != nil {
		panic(err) // the time never falls: our bug
	}
}

// report tells the core what it cannot see of the data plane, if that changed.
func (s *server) report() {
	r := cluster.Report{ReplOffset: s.engine.ReplOffset(), MasterLinkUp: s.engine.MasterLinkUp(), MasterSeen: s.engine.MasterSeen()}
	if s.engine.Resyncing() {
		r.ReplOffset = 0
	}
	for id, l := range s.links {
		n := l.held
		if l.out != nil {
			n = l.out.queued()
		}
		if n > 0 {
			r.SendQueues = append(r.SendQueues, cluster.SendQueue{Link: id, Bytes: n})
		}
	}
	if len(r.SendQueues) > 0 || s.queued || r.ReplOffset != s.offset || r.MasterSeen != s.heard {
		s.queued, s.offset, s.heard = len(r.SendQueues) > 0, r.ReplOffset, r.MasterSeen
		s.step(r)
	}
}
