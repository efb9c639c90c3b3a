package server

import (
	"net"
	"strconv"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
)

// masterLink is a connection to the master: that of the stream, or one beside it that brings the snapshot. What comes is the business of
// repl.Follower.
type masterLink struct {
	beside      bool
	out         *outbox // nil while it is being dialled
	in          *intake // of the snapshot that comes, of the one for the stream; nil: none
	peer, local string
	fd          int
	client      *command.Client // nil until the stream arrives
	gone        bool
	held        bool // its reader waits until there is room for more
	done        chan struct{}
	ended       chan struct{} // closed by end, which stops a loader
}

// end closes it.
func (m *masterLink) end() {
	if m == nil {
		return
	}
	m.gone = true
	close(m.ended)
	if m.out != nil {
		m.out.end(true)
	}
	m.release()
	m.in.end()
	m.in = nil
}

// release lets the reader go on.
func (m *masterLink) release() {
	if m.held {
		m.held = false
		m.done <- struct{}{}
	}
}

// The events of the connection to the master.
type (
	masterDialled struct {
		m   *masterLink
		nc  *net.TCPConn // nil: failed
		err error
	}
	masterData struct {
		m *masterLink
		b []byte
	}
	// masterRoom says that a snapshot can go on.
	masterRoom struct{ m *masterLink }
	masterLost struct {
		m   *masterLink
		err error
	}
	masterLoaded struct {
		m    *masterLink
		db   *store.DB
		head rdb.Head
		err  error
	}
)

// followMaster does what the follower asks for. Every event of a link calls it first, because a command earlier in the turn may have
// given that link up.
func (s *server) followMaster() {
	f := s.engine.Follower()
	if m := s.master; m != nil && m.client != nil && m.client.Closing() && s.engine.MasterLinkUp() {
		f.Lost(s.now, "closed by CLIENT KILL")
	}
	for {
		if m := s.master; m != nil && m.client == nil && s.engine.MasterLinkUp() {
			m.client = s.engine.ConnectMaster(m.peer, m.local)
			m.client.FD = m.fd
		}
		r := f.Ready()
		if r.Empty() {
			break
		}
		for _, l := range r.Log {
			level := cluster.LevelNotice
			if l.Warning {
				level = cluster.LevelWarning
			}
			s.log.Log(level, l.Text)
		}
		if r.Close {
			s.dropMaster()
			s.engine.CutStream()
		}
		if r.Dial {
			s.dropMaster()
			s.master = s.dialMaster(f.Host, f.Port, false)
		}
		if r.CloseBeside {
			s.beside.end()
			s.beside = nil
		}
		if r.DialBeside {
			s.beside = s.dialMaster(f.Host, f.Port, true)
		}
		if len(r.Send) > 0 && s.master != nil && s.master.out != nil {
			s.master.out.write(r.Send)
		}
		if len(r.SendBeside) > 0 && s.beside != nil && s.beside.out != nil {
			s.beside.out.write(r.SendBeside)
		}
		if err := s.takeSnapshot(r.Snapshot, r.Whole); err != nil {
			f.Lost(s.now, err.Error())
			continue
		}
		if r.Renamed {
			s.engine.DetachReplicas()
		}
		if len(r.Stream) > 0 {
			if err := s.engine.Apply(r.Stream); err != nil {
				f.Lost(s.now, err.Error())
				continue
			}
			if s.engine.TakeAck() {
				f.Ack(s.now)
			}
		}
	}
	if s.master != nil && !f.Full() && (s.beside != nil || !s.master.in.full()) {
		s.master.release()
	}
	if s.core.FailoverDue() && s.engine.ReplOffset() != s.offset {
		s.report()
		s.performReady()
	}
}

// dropMaster closes the connections and forgets what came of a snapshot.
func (s *server) dropMaster() {
	if s.master != nil && s.master.client != nil {
		s.engine.Disconnect(s.master.client)
	}
	s.master.end()
	s.beside.end()
	s.master, s.beside = nil, nil
}

func (s *server) dialMaster(host string, port int, beside bool) *masterLink {
	m := &masterLink{beside: beside, done: make(chan struct{}, 1), ended: make(chan struct{})}
	dialer := s.dialer(s.clock.wall(s.cfg.Int("repl-timeout") * 1e6))
	s.spawn(func() {
		ev := masterDialled{m: m}
		ev.nc, ev.err = s.dialFrom(dialer, net.JoinHostPort(host, strconv.Itoa(port)))
		if !s.send(ev) && ev.nc != nil {
			ev.nc.Close()
		}
	})
	return m
}

func (s *server) handleMasterDialled(ev masterDialled) {
	s.followMaster()
	if ev.nc == nil {
		s.handleMasterLost(ev.m, ev.err.Error())
		return
	}
	out, err := s.newOutbox(ev.nc)
	if err != nil || ev.m.gone {
		ev.nc.Close()
		return
	}
	ev.m.out, ev.m.peer, ev.m.local = out, ev.nc.RemoteAddr().String(), ev.nc.LocalAddr().String()
	ev.m.fd = descriptor(ev.nc)
	if ev.m.beside {
		s.engine.Follower().DialledBeside(s.now)
	} else {
		s.engine.Follower().Dialled(s.now)
	}
	s.spawn(func() { s.readMaster(ev.m, ev.nc) })
}

// readMaster is the goroutine of the connection.
func (s *server) readMaster(m *masterLink, nc net.Conn) {
	b := make([]byte, 64<<10)
	for {
		n, err := nc.Read(b)
		if n > 0 {
			if !s.send(masterData{m, b[:n]}) {
				return
			}
			select {
			case <-m.done:
			case <-s.stopped:
				return
			}
		}
		if err != nil {
			s.send(masterLost{m, err})
			return
		}
	}
}

func (s *server) handleMasterData(ev masterData) {
	s.followMaster()
	s.traffic.MasterIn += int64(len(ev.b))
	ev.m.held = true
	f := s.engine.Follower()
	switch {
	case ev.m.gone:
	case ev.m.beside:
		f.RecvBeside(s.now, ev.b)
		s.followMaster()
		if s.master != nil && s.master.in.full() {
			return
		}
	default:
		f.Recv(s.now, ev.b)
		s.followMaster() // which reads on, unless too much waits for the snapshot
		return
	}
	ev.m.release()
}

func (s *server) handleMasterRoom(m *masterLink) {
	if m == s.master {
		if s.beside != nil {
			s.beside.release()
		} else if !s.engine.Follower().Full() {
			m.release()
		}
	}
}

func (s *server) handleMasterLost(m *masterLink, why string) {
	s.followMaster()
	if !m.gone {
		s.engine.Follower().Disconnected(s.now, why)
	}
}

func (s *server) handleMasterLoaded(ev masterLoaded) {
	s.followMaster()
	switch {
	case ev.m.gone:
	case ev.err != nil:
		s.engine.Follower().Lost(s.now, "the snapshot cannot be read: "+ev.err.Error())
	default:
		s.engine.Replace(ev.db, ev.head)
		s.engine.Loaded(ev.db.Len(), 0)
		if s.data != nil {
			if err := s.renewLog(); err != nil {
				s.fatal = err
			}
		}
		s.engine.Follower().Loaded(s.now)
	}
}
