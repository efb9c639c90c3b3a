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
	"strings"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/command/config"
	"github.com/slotdiff/slotdiff/node/compat"
	"github.com/slotdiff/slotdiff/node/policy"
	"github.com/slotdiff/slotdiff/node/store"
)

// server is a running node. Other goroutines may use the first group of fields and the atomic ones. Only the event loop accesses the rest.
type server struct {
	ctx         context.Context
	ownsProcess bool // the node has the process to itself
	embedded    bool // see [Embedding]
	log         *logger
	clock       *clock
	events      chan any
	stopped     chan struct{} // closed when the event loop has ended
	wg          sync.WaitGroup
	sockets     *sockets // nil if each client has a reader goroutine

	cfg      *config.Config
	file     string   // the configuration file, or "" if there is none
	dir      string   // the dir directive, as an absolute path
	dirFile  *os.File // an open handle of dir, which survives a rename
	engine   *command.Engine
	core     *cluster.Node
	policy   *policy.Policy
	ledger   *ledger
	gc       gcTuner
	resident residentSample
	oom      oomScore

	loopState
	clientState
	busState
	aofState
	rdbState
	loadState
	transferState
}

// Run runs a node until ctx ends or SHUTDOWN is executed. file is the path of the
// configuration file, empty if there is none; log lines go to stdout unless the
// logfile directive names a file.
func Run(ctx context.Context, cfg *config.Config, file string, stdout io.Writer) error {
	return run(ctx, cfg, file, stdout, newClock(realTimeRate), false, nil)
}

func run(ctx context.Context, cfg *config.Config, file string, stdout io.Writer, c *clock, alone bool, embedding *Embedding) (err error) {
	var sockets *sockets
	if alone {
		if sockets, err = newSockets(); err != nil {
			return err
		}
		defer sockets.close() // runs after all goroutines have ended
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
	defer func() { _ = log.close() }() // there is nowhere left to report an error
	log.enableSyslog(cfg, syslog.New)
	s := &server{
		ctx: ctx, ownsProcess: alone, embedded: embedding != nil, log: log, clock: c, sockets: sockets, cfg: cfg, file: file,
		gc:     newGCTuner(alone),
		events: make(chan any, 256), stopped: make(chan struct{}),
		conns: map[*command.Client]*conn{}, overSoftLimit: map[*conn]bool{}, readBuf: make([]byte, readAtOnce),
		links:          map[cluster.LinkID]*link{},
		migrateSockets: migrateSockets{}, sending: map[*command.Client]*snapshotSend{},
	}
	if err := s.openDataDir(cfg.Text("dir")); err != nil {
		log.warning("%v", err)
		return err
	}
	defer func() { err = errors.Join(err, s.dirFile.Close()) }()
	if alone {
		defer s.watchSignals()()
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
	err = s.checkPorts()
	var listeners []net.Listener
	if err == nil {
		listeners, err = s.listen()
	}
	if err != nil {
		log.warning("%v", err)
		return err
	}
	defer s.writePIDFile()()
	_ = s.adjustOOM() // it logs its errors
	log.notice("Server initialized")
	if err = s.load(); s.engine.ShuttingDown() {
		err = nil
	} else if err != nil {
		log.warning("%v", err)
	} else {
		s.loaded.Store(true)
		log.notice("Ready to accept connections tcp")
		if s.unix != nil {
			log.notice("Ready to accept connections unix")
		}
		s.warnIfInsecure()
		s.warnIfBusIsOpen()
		s.notifySupervisor(ready)
		if embedding != nil {
			s.spawn(func() { s.forward(embedding.Requests) })
		}
		err = s.eventLoop()
		s.notifySupervisor(stopping)
	}
	if s.aof != nil {
		if err == nil && s.aof.Aside() { // without a base, the AOF would be lost
			err = s.aof.Renew(s.engine.AppendState(nil))
		}
		err = errors.Join(err, s.closeAOF())
	}
	closeAll(listeners)
	closeAll(s.listeners)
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
	s.migrateSockets.close(0, true)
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

// start creates the core and the engine. Mirrors the order of server.c:main.
func (s *server) start() error {
	cfg := s.cfg
	s.log.notice("oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo")
	f := facts(cfg, s.file, s.clock.start)
	if s.ownsProcess {
		f.Supervisor = supervisor(cfg)
	}
	s.log.notice("Redis version=%s, bits=64, commit=00000000, modified=0, pid=%d, just started", compat.Version, f.PID)
	s.log.notice("Configuration loaded")
	for _, text := range cfg.NoEffectNotices(cfg.Touched()...) {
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
		s.log.notice("Hardened mode is on; decisions are logged to %s", s.cfg.Text("hardened-ledger"))
	}
	var seed [32]byte
	cryptorand.Read(seed[:])
	random := rand.NewChaCha8(seed)
	s.policy = s.newPolicy()
	if err := s.startCore(random); err != nil {
		return err
	}
	s.core.SetRemember(remembers())
	db := store.New()
	s.engine = command.New(command.Options{
		Cluster: s.core, DB: db, Config: cfg, Facts: f, Host: (*host)(s), Rand: random, Standalone: !cfg.Bool("cluster-enabled"),
	})
	s.engine.OnDrift(s.observeDrift)
	s.engine.BeforeRequest(s.reportOffset)
	s.engine.SetOwnHeap(s.ownsProcess)
	s.setNow()
	if err := s.engine.StartUsers(); err != nil {
		s.nodes.close()
		return startupErrorf("Aborting Redis startup because of ACL errors: %v", err)
	}
	s.engine.FollowConfigured()
	s.performReady()
	return s.fatal
}

// send passes an event to the event loop. It returns false if the loop has stopped.
func (s *server) send(ev any) bool {
	select {
	case s.events <- ev:
		s.sockets.wake()
		return true
	case <-s.stopped:
		return false
	}
}

// lend sends an event that refers to a reader's buffer, and waits until the event loop signals done. It returns false if the loop has stopped.
func (s *server) lend(ev any, done <-chan struct{}) bool {
	if !s.send(ev) {
		return false
	}
	select {
	case <-done:
		return true
	case <-s.stopped:
		return false
	}
}

// discardEvents closes the connections in events that were never handled.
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
		case dialed:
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

// inputArrived must be called after input is read and before it is handled. The process may have been stopped or descheduled since the
// iteration began, and no command or packet may see a time before it was sent.
func (s *server) inputArrived() {
	us := s.clock.micros()
	s.now = us / 1000
	s.engine.AdvanceClock(us)
}

// eventLoop runs until the node stops. A panic is a bug in the node: it is logged in the form in which scripts look for a crash of
// redis-server, and returned as an error.
func (s *server) eventLoop() (err error) {
	defer func() {
		if p := recover(); p != nil {
			c, is := p.(panicked)
			if !is {
				c = panicked{p, debug.Stack()}
			}
			s.log.warning("=== REDIS BUG REPORT START: Cut & paste starting from here ===")
			s.log.warning("slotnode crashed by panic: %v", c.value)
			if s.cfg.Bool("crash-log-enabled") {
				s.log.write(cluster.LevelWarning, strings.TrimSpace(string(c.stack)))
			}
			err = fmt.Errorf("crashed by panic: %v", c.value)
		}
	}()
	timer := time.NewTimer(0)
	defer timer.Stop()
	take := func() error { return s.waitEvents(timer) }
	if s.sockets != nil {
		take = s.waitSockets
		defer context.AfterFunc(s.ctx, s.sockets.wake)()
	}
	s.setWatchdog()
	defer func() { s.watchdog.period = 0; s.resetWatchdog() }()
	for s.fatal == nil && !s.engine.ShuttingDown() {
		s.resetWatchdog()
		if err := take(); err != nil {
			return err
		}
		if s.ctx.Err() != nil {
			return s.shutdown()
		}
		s.beforeSleep()
		s.traffic.Busy += (*host)(s).Micros() - s.woke
	}
	return s.fatal
}

// handle runs one event. The events of clients and of the cluster bus have types of their own, because a long command or a load lets only
// those through. All others are functions.
func (s *server) handle(ev any) {
	switch ev := ev.(type) {
	case clientData:
		s.handleClientData(ev)
	case frames:
		s.handleFrames(ev)
	case accepted:
		s.handleAccepted(ev.nc)
	case busAccepted:
		s.handleBusAccepted(ev.nc)
	case dialed:
		s.handleDialed(ev)
	case linkLost:
		s.linkDown(ev.l, ev.reason)
	case clientClosed:
		s.closeClient(ev.c)
	case func():
		ev()
	case panicked:
		panic(ev)
	default:
		panic(fmt.Sprintf("node/server: unknown event %T", ev))
	}
}

// beforeSleep does the work that is due after a batch of events, like its namesake in Redis, and runs the crons. Replies are written last,
// so that the state they depend on is durable.
func (s *server) beforeSleep() {
	s.handlePostponed()
	s.performReady() // as in Redis, a packet takes effect, even on blocked clients, before any cron runs
	if s.engine.CronPaused() {
		s.engine.Tick()
	} else if s.now >= s.core.NextTick() {
		s.report()
		s.step(cluster.Tick{})
		s.followDir()
		s.engine.Tick()
		s.engine.MigrationCron()
		s.maybeRewrite()
		s.engine.ReplicaLink().Tick(s.now, s.engine.FollowSettings())
		s.migrateSockets.close(s.now, false)
		s.checkSoftLimits()
		s.gc.tick(s.now)
	} else if wake := s.engine.NextWake(); wake != 0 && s.now >= wake {
		s.engine.Tick()
	}
	s.performReady()
	s.engine.BeforeSleep()
	s.resumeSources()
	s.performReady()
	for {
		ready := s.engine.TakeUnblocked()
		if len(ready) == 0 {
			break
		}
		for _, cl := range ready {
			if c := s.conns[cl]; c != nil {
				s.processInput(c)
			}
		}
		s.performReady()
	}
	s.driveReplica()
	s.flushAOF()
	if s.fatal != nil {
		return // do not acknowledge writes that are not on disk
	}
	s.flushDirty()
	s.evictClients()
	s.log.setReplica(s.engine.IsReplica())
	s.adjustOOMForRole()
}

// pausedTick is how often blocked clients are checked for timeouts while the cron is paused, in ms.
const pausedTick = 100

func (s *server) untilNextTick() time.Duration {
	next := s.core.NextTick()
	if s.engine.CronPaused() {
		next = max(next, s.now+pausedTick)
	}
	if wake := s.engine.NextWake(); wake != 0 {
		next = min(next, wake)
	}
	return max(s.clock.realDuration(next*1000-s.clock.micros()), 0)
}

// step passes an event to the core.
func (s *server) step(ev cluster.Event) {
	if err := s.core.Step(s.now, ev); err != nil {
		panic(err) // our bug: the clock never goes backward
	}
}

// reportOffset gives the core the current offset before a command makes it send a packet, such as that of PUBLISH. now is the command's time.
func (s *server) reportOffset(now int64) {
	if s.engine.ReplOffset() != s.reportedOffset {
		s.now = max(s.now, now)
		s.report()
	}
}

// report sends the replication state and the lengths of the send queues to the core, if they have changed.
func (s *server) report() {
	r := cluster.Report{ReplOffset: max(s.engine.ReplOffset(), 0), MasterLinkUp: s.engine.MasterLinkUp(), MasterSeen: s.engine.MasterSeen()}
	if s.engine.Resyncing() || s.engine.LacksMaster() {
		r.ReplOffset = 0
	}
	for id, l := range s.links {
		n := l.earlyBytes
		if l.out != nil {
			n = l.out.queued()
		}
		if n > 0 {
			r.SendQueues = append(r.SendQueues, cluster.SendQueue{Link: id, Bytes: n})
		}
	}
	if len(r.SendQueues) > 0 || s.reportedQueues || r.ReplOffset != s.reportedOffset || r.MasterSeen != s.reportedMasterSeen {
		s.reportedQueues, s.reportedOffset, s.reportedMasterSeen = len(r.SendQueues) > 0, r.ReplOffset, r.MasterSeen
		s.step(r)
	}
}
