package server

import (
	"net"

	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
)

// masterLink is a connection to the master: the main connection or the RDB channel. repl.Replica interprets its data.
type masterLink struct {
	dataLink
	isRDBChannel bool
	receiver     *rdbReceiver // the snapshot in transfer, if any; set only on the main connection
	peer, local  string
	fd           int
	client       *command.Client // nil until the command stream starts
	ended        chan struct{}   // closed by end, which stops a loader
}

// end closes the connection and discards an incomplete snapshot. m may be nil.
func (m *masterLink) end() {
	if m == nil {
		return
	}
	close(m.ended)
	m.close()
	m.receiver.end()
	m.receiver = nil
}

// Events of the connections to the master.
type (
	masterDialed struct {
		m   *masterLink
		nc  *net.TCPConn // nil on failure
		err error
	}
	masterData struct {
		m *masterLink
		b []byte
	}
	// masterDrained is the event that a diskless load can accept more data.
	masterDrained struct{ m *masterLink }
	masterLost    struct {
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

// driveReplica performs the pending effects of repl.Replica. Every master link event calls it first, because a command earlier in the same
// iteration may have closed that link.
func (s *server) driveReplica() {
	f := s.engine.ReplicaLink()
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
			s.rdbChannel.end()
			s.rdbChannel = nil
		}
		if r.DialBeside {
			s.rdbChannel = s.dialMaster(f.Host, f.Port, true)
		}
		if len(r.Send) > 0 && s.master != nil && s.master.out != nil {
			s.master.out.write(r.Send)
		}
		if len(r.SendBeside) > 0 && s.rdbChannel != nil && s.rdbChannel.out != nil {
			s.rdbChannel.out.write(r.SendBeside)
		}
		if err := s.receiveRDB(r.Snapshot, r.Whole); err != nil {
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
	if s.master != nil && !f.Full() && (s.rdbChannel != nil || !s.master.receiver.full()) {
		s.master.resume()
	}
	if s.core.FailoverDue() && s.engine.ReplOffset() != s.reportedOffset {
		s.report()
		s.performReady()
	}
}

// dropMaster closes both connections to the master and discards an incomplete snapshot.
func (s *server) dropMaster() {
	if s.master != nil && s.master.client != nil {
		s.engine.Disconnect(s.master.client)
	}
	s.master.end()
	s.rdbChannel.end()
	s.master, s.rdbChannel = nil, nil
}

func (s *server) dialMaster(host string, port int, isRDBChannel bool) *masterLink {
	m := &masterLink{dataLink: dataLink{done: make(chan struct{}, 1)}, isRDBChannel: isRDBChannel, ended: make(chan struct{})}
	s.dialInBackground(s.dialer(s.replTimeout()), host, port, func(nc *net.TCPConn, err error) any { return masterDialed{m, nc, err} })
	return m
}

func (s *server) handleMasterDialed(ev masterDialed) {
	s.driveReplica()
	if ev.nc == nil {
		s.handleMasterLost(ev.m, ev.err.Error())
		return
	}
	out, err := s.newOutbox(ev.nc)
	if err != nil || ev.m.closed {
		ev.nc.Close()
		return
	}
	ev.m.out, ev.m.peer, ev.m.local = out, ev.nc.RemoteAddr().String(), ev.nc.LocalAddr().String()
	ev.m.fd = descriptor(ev.nc)
	if ev.m.isRDBChannel {
		s.engine.ReplicaLink().RDBChannelDialed(s.now)
	} else {
		s.engine.ReplicaLink().Dialed(s.now)
	}
	s.spawn(func() {
		ev.m.read(s, ev.nc, 64<<10, func(b []byte) any { return masterData{ev.m, b} }, func(err error) any { return masterLost{ev.m, err} })
	})
}

func (s *server) handleMasterData(ev masterData) {
	s.driveReplica()
	s.traffic.MasterIn += int64(len(ev.b))
	ev.m.paused = true
	f := s.engine.ReplicaLink()
	switch {
	case ev.m.closed:
	case ev.m.isRDBChannel:
		f.RecvRDBChannel(s.now, ev.b)
		s.driveReplica()
		if s.master != nil && s.master.receiver.full() {
			return
		}
	default:
		f.Recv(s.now, ev.b)
		s.driveReplica() // resumes the reader, unless too much is buffered
		return
	}
	ev.m.resume()
}

func (s *server) handleMasterDrained(m *masterLink) {
	if m == s.master {
		if s.rdbChannel != nil {
			s.rdbChannel.resume()
		} else if !s.engine.ReplicaLink().Full() {
			m.resume()
		}
	}
}

func (s *server) handleMasterLost(m *masterLink, why string) {
	s.driveReplica()
	if !m.closed {
		s.engine.ReplicaLink().Disconnected(s.now, why)
	}
}

func (s *server) handleMasterLoaded(ev masterLoaded) {
	s.driveReplica()
	switch {
	case ev.m.closed:
	case ev.err != nil:
		s.engine.ReplicaLink().Lost(s.now, "can't load the master's snapshot: "+ev.err.Error())
	default:
		s.engine.Replace(ev.db, ev.head)
		s.engine.Loaded(ev.db.Len(), 0)
		if s.aof != nil {
			if err := s.restartAOF(); err != nil {
				s.fatal = err
			}
		}
		s.engine.ReplicaLink().Loaded(s.now)
	}
}
