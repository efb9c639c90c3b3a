package cluster

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/slotdiff/slotdiff/wire/bus"
)

// reach dials puppet p and answers for it, and gives the link.
func (s *stage) reach(p *peer) LinkID {
	s.n.dial(p)
	s.n.Ready()
	l := s.n.lastLink
	s.step(LinkUp{Link: l, Local: s.ip, Peer: netip.MustParseAddr("10.0.0.50")})
	return l
}

func TestPingFromNewAddress(t *testing.T) {
	s := newStage(t)
	p := s.know('p')
	l := s.reach(p)
	s.recv(s.accept(), packet('p', func(p *bus.Packet, _ *bus.Ping) { p.IP, p.Port = bus.IPFrom("10.0.0.77"), 7077 }))
	if p.ip != "10.0.0.77" || p.port != 7077 || s.n.links[l] != nil {
		t.Errorf("nodes:\n%s", s.nodes())
	}
}

func TestSendbufLimit(t *testing.T) {
	s := newStage(t)
	set := s.n.set
	set.LinkSendbufLimit = 1000
	s.do(Configure{Settings: set})
	out := s.reach(s.know('p'))
	in := s.accept()
	s.recv(in, packet('p'))
	s.step(Report{SendQueues: []SendQueue{{out, 1000 - emptySendQueue}, {in, 1001 - emptySendQueue}}})
	s.step(Tick{})
	if s.n.links[out] == nil || s.n.links[in] != nil {
		t.Errorf("link of 1000 bytes lives %v, of 1001 bytes %v", s.n.links[out] != nil, s.n.links[in] != nil)
	}
	if !strings.Contains(string(s.n.AppendInfo(nil)), "total_cluster_links_buffer_limit_exceeded:1\r\n") {
		t.Errorf("CLUSTER INFO:\n%s", s.n.AppendInfo(nil))
	}
	s.step(Report{})
	if s.n.links[out].queued != 0 {
		t.Error("a link that is not reported has bytes queued")
	}
	set.LinkSendbufLimit = emptySendQueue - 1
	s.do(Configure{Settings: set})
	if s.step(Tick{}); s.n.links[out] != nil {
		t.Error("a limit below what an empty queue takes up leaves a link alone")
	}
}

func TestPorts(t *testing.T) {
	for _, c := range []struct {
		name                string
		edit                func(*Settings)
		port, pport, cport  uint16
		learnPort, learnTLS int
	}{
		{"plain", func(*Settings) {}, 7001, 0, 17001, 7050, 7051},
		{"both", func(s *Settings) { s.TLSPort = 7443 }, 7001, 7443, 17001, 7050, 7051},
		{"TLS bus", func(s *Settings) { s.TLSPort, s.TLSCluster = 7443, true }, 7443, 7001, 17443, 7051, 7050},
		{"announced", func(s *Settings) { s.AnnouncePort, s.AnnounceTLSPort, s.AnnounceBusPort = 1, 2, 3 }, 1, 2, 3, 7050, 7051},
		{"cluster-port", func(s *Settings) { s.BusPort = 9 }, 7001, 0, 9, 7050, 7051},
	} {
		net := newNet(t, 1, c.edit)
		s := &stage{host: net.hosts[0]}
		p := s.know('p')
		s.recv(s.accept(), packet('p', func(p *bus.Packet, _ *bus.Ping) { p.PPort = 7051 }))
		w := s.wrote[len(s.wrote)-1]
		if w.Port != c.port || w.PPort != c.pport || w.CPort != c.cport {
			t.Errorf("%s: announces %d, %d, %d; want %d, %d, %d", c.name, w.Port, w.PPort, w.CPort, c.port, c.pport, c.cport)
		}
		if p.port != c.learnPort || p.tlsPort != c.learnTLS {
			t.Errorf("%s: learned %d, %d; want %d, %d", c.name, p.port, p.tlsPort, c.learnPort, c.learnTLS)
		}
	}
}

func TestDropPacketFilter(t *testing.T) {
	s := newStage(t)
	set := s.n.set
	set.DropPacketFilter = int(bus.TypePing)
	s.do(Configure{Settings: set})
	s.recv(s.accept(), packet('p'))
	if len(s.wrote) != 0 || s.n.stats.Received[bus.TypePing] != 1 {
		t.Errorf("%d packets sent, %d received", len(s.wrote), s.n.stats.Received[bus.TypePing])
	}
}

// What was queued for a link that is closed at once is neither sent nor is the link dialed.
func TestCloseCancelsDialAndSend(t *testing.T) {
	s := newStage(t)
	p := s.know('p')
	s.n.dial(p)
	s.n.sendPing(p.out, bus.TypePing)
	s.n.closeLink(p.out)
	if rd := s.n.Ready(); len(rd.Dial)+len(rd.Send)+len(rd.Close) != 0 {
		t.Errorf("%d dials, %d sends, %d closes", len(rd.Dial), len(rd.Send), len(rd.Close))
	}
}
