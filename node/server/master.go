package server

import (
	"net"

	"github.com/slotdiff/slotdiff/internal/tcpreset"
	"github.com/slotdiff/slotdiff/node/cluster"
	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/repl"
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

// armReset makes the connection end with a TCP reset. m may be nil.
func (m *masterLink) armReset() {
	if m != nil && m.out != nil {
		tcpreset.Arm(m.out.nc)
	}
}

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
		s.master.write(r.Last)
		s.rdbChannel.write(r.LastBeside)
		if r.Reset {
			s.master.armReset()
		}
		if r.ResetBeside {
			s.rdbChannel.armReset()
		}
		if r.Close {
			s.dropMaster()
			s.engine.CutStream()
		}
		if r.Close && f.State() == repl.Connect { // a link that was up or in a transfer is dialed at once, as in replicationHandleMasterDisconnection
			f.Tick(s.now, s.engine.FollowSettings())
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
		s.master.write(r.Send)
		s.rdbChannel.write(r.SendBeside)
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

// write sends b if the link, which may be nil, is connected.
func (m *masterLink) write(b []byte) {
	if len(b) > 0 && m != nil && m.out != nil {
		m.out.write(b)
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
	m := &masterLink{done: make(chan struct{}, 1), isRDBChannel: isRDBChannel, ended: make(chan struct{})}
	s.dialInBackground(s.dialer(s.replTimeout()), host, port, func(nc *net.TCPConn, err error) any {
		return func() { s.handleMasterDialed(m, nc, err) }
	})
	return m
}

func (s *server) handleMasterDialed(m *masterLink, nc *net.TCPConn, err error) {
	s.driveReplica()
	if nc == nil {
		s.handleMasterLost(m, err)
		return
	}
	out, err := s.newOutbox(nc)
	if err != nil || m.closed {
		nc.Close()
		return
	}
	m.out, m.peer, m.local = out, nc.RemoteAddr().String(), nc.LocalAddr().String()
	m.fd = descriptor(nc)
	if m.isRDBChannel {
		s.engine.ReplicaLink().RDBChannelDialed(s.now)
	} else {
		s.engine.ReplicaLink().Dialed(s.now)
	}
	m.listen(s, 64<<10, func(b []byte) { s.handleMasterData(m, b) }, func(err error) { s.handleMasterLost(m, err) })
}

func (s *server) handleMasterData(m *masterLink, b []byte) {
	s.driveReplica()
	s.traffic.MasterIn += int64(len(b))
	m.paused = true
	f := s.engine.ReplicaLink()
	switch {
	case m.closed:
	case m.isRDBChannel:
		f.RecvRDBChannel(s.now, b)
		s.driveReplica()
		if s.master != nil && s.master.receiver.full() {
			return
		}
	default:
		f.Recv(s.now, b)
		s.driveReplica() // resumes the reader, unless too much is buffered
		return
	}
	m.resume()
}

// handleMasterDrained resumes reading once a diskless load can accept more data.
func (s *server) handleMasterDrained(m *masterLink) {
	if m == s.master {
		if s.rdbChannel != nil {
			s.rdbChannel.resume()
		} else if !s.engine.ReplicaLink().Full() {
			m.resume()
		}
	}
}

func (s *server) handleMasterLost(m *masterLink, err error) {
	s.driveReplica()
	if !m.closed {
		s.engine.ReplicaLink().Disconnected(s.now, err.Error())
	}
}

func (s *server) handleMasterLoaded(m *masterLink, db *store.DB, head rdb.Head, err error) {
	s.driveReplica()
	switch {
	case m.closed:
	case err != nil:
		s.engine.ReplicaLink().Lost(s.now, "can't load the master's snapshot: "+err.Error())
	default:
		s.engine.Replace(db, head)
		s.engine.Loaded(db.Len(), 0)
		if s.aof != nil {
			if err := s.restartAOF(); err != nil {
				s.fatal = err
			}
		}
		s.engine.ReplicaLink().Loaded(s.now)
	}
}
