package server

import (
	"errors"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/node/command"
)

// busOffset is how far the bus port is above the client port (CLUSTER_PORT_INCR).
const busOffset = 10000

// checkPlaces refuses what no cluster node can listen on. It comes after nodes.conf is made, and
// before anything is opened. Mirrors the end of cluster_legacy.c:clusterInit.
func (s *server) checkPlaces() error {
	set := command.Settings(s.cfg)
	port := set.Port
	if set.TLSCluster {
		port = set.TLSPort
	}
	switch {
	case s.engine.Standalone():
	case set.BusPort == 0 && port > 65535-busOffset:
		return refusal("Redis port number too high. Cluster communication port is 10,000 port numbers higher than your Redis port. Your Redis port number must be 55535 or less.")
	case len(bindAddresses(s.cfg.Text("bind"))) == 0:
		return refusal("No bind address is configured, but it is required for the Cluster bus.")
	}
	return nil
}

// listen opens both ports, that for clients as s.clients, and accepts on them. Mirrors server.c:initListeners and
// cluster_legacy.c:clusterInitLast.
func (s *server) listen() (ls []net.Listener, err error) {
	set := command.Settings(s.cfg)
	busPort := set.BusPort
	if busPort == 0 {
		busPort = set.Port + busOffset
	}
	switch {
	case set.TLSPort != 0 || set.TLSCluster || set.TLSReplication:
		s.log.warning("slotnode speaks no TLS")
		err = refusal("Failed to configure TLS. Check logs for more info.")
	case set.Port == 0 && (!s.engine.Standalone() || s.cfg.Text("unixsocket") == ""):
		return nil, refusal("Configured to not listen anywhere, exiting.")
	case set.Port != 0 && !s.listenOn(&s.clients, set.Port, acceptClient):
		err = refuse("Failed listening on port %d (tcp), aborting.", set.Port)
	case !s.engine.Standalone() && !s.listenOn(&ls, busPort, func(nc net.Conn) any { return busAccepted{nc.(*net.TCPConn)} }):
		err = refuse("Failed listening on port %d (cluster), aborting.", busPort)
	default:
		if err = s.listenUnix(); err == nil {
			return ls, nil
		}
	}
	closeAll(ls)
	closeAll(s.clients)
	return nil, err
}

func acceptClient(nc net.Conn) any { return accepted{nc} }

func closeAll(ls []net.Listener) {
	for _, l := range ls {
		l.Close()
	}
}

// relisten opens the port for clients anew, where port or bind have changed; connections stay. If it cannot, it goes on with the old
// places. The bus keeps its own. Mirrors config.c:updatePort and applyBind.
func (s *server) relisten(failure string) error {
	old := s.clients
	s.clients = nil
	closeAll(old) // the new places may be some of the old ones
	if s.listenOn(&s.clients, int(s.cfg.Int("port")), acceptClient) {
		return nil
	}
	closeAll(s.clients)
	s.clients = nil
	for _, l := range old {
		again, err := (&net.ListenConfig{KeepAlive: -1, Control: s.mark}).Listen(s.ctx, "tcp", l.Addr().String())
		if err != nil {
			s.log.warning("Could not listen on %s again: %v", l.Addr(), err)
			continue
		}
		s.clients = append(s.clients, again)
		s.spawn(func() { s.accept(again, acceptClient) })
	}
	return errors.New(failure)
}

// listenOn opens a port on every address of the bind directive. An optional address that the
// machine does not have is passed over, as is a protocol that it does not speak; any other
// failure is logged and reported. Mirrors server.c:listenToPort.
func (s *server) listenOn(ls *[]net.Listener, port int, accept func(nc net.Conn) any) bool {
	lc := net.ListenConfig{KeepAlive: -1, Control: s.mark} // see keepAlive
	for _, a := range bindAddresses(s.cfg.Text("bind")) {
		l, err := lc.Listen(s.ctx, a.network, net.JoinHostPort(a.host, itoa(port)))
		if err != nil {
			s.log.warning("Warning: Could not create server TCP listening socket %s:%d: %s", a.name, port, listenCause(err))
			if a.optional && errors.Is(err, syscall.EADDRNOTAVAIL) || noProtocol(err) {
				continue
			}
			return false
		}
		setBacklog(l, int(s.cfg.Int("tcp-backlog")))
		*ls = append(*ls, l)
		s.spawn(func() { s.accept(l, accept) })
	}
	return true
}

// mark marks a socket that is going to listen, by the directive socket-mark-id.
func (s *server) mark(_, address string, c syscall.RawConn) error {
	id := s.cfg.Int("socket-mark-id")
	if id == 0 {
		return nil
	}
	var err error
	if failed := c.Control(func(fd uintptr) { err = markSocket(fd, id) }); failed != nil {
		return failed
	}
	if err != nil {
		s.log.warning("The socket %s is not marked: %v", address, err)
	}
	return nil
}

// setBacklog says how many connections may wait to be accepted: the runtime has asked for as many as the system allows.
func setBacklog(l net.Listener, n int) {
	if raw, err := l.(*net.TCPListener).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Listen(int(fd), n) }) // it listens already
	}
}

func noProtocol(err error) bool {
	for _, no := range []syscall.Errno{syscall.ENOPROTOOPT, syscall.EPROTONOSUPPORT, syscall.ESOCKTNOSUPPORT, syscall.EPFNOSUPPORT, syscall.EAFNOSUPPORT} {
		if errors.Is(err, no) {
			return true
		}
	}
	return false
}

// listenCause is what anet.c says: the call that failed and the error number's text.
func listenCause(err error) string {
	if se, ok := errors.AsType[*os.SyscallError](err); ok {
		return se.Syscall + ": " + capital(se.Err.Error())
	}
	return err.Error()
}

// accept hands the connections of a listener to the owner until it is closed.
func (s *server) accept(l net.Listener, wrap func(nc net.Conn) any) {
	for {
		nc, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			s.log.warning("Accepting client connection: %v", err)
			if !s.pauseAccept() {
				return
			}
			continue
		}
		if !s.send(wrap(nc)) {
			nc.Close()
		}
	}
}

// pauseAccept waits a moment when the process has no file descriptor left.
func (s *server) pauseAccept() bool {
	t := time.NewTimer(10 * time.Millisecond)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-s.stopped:
		return false
	}
}

// warnOfOpenDoors logs who may connect without a password. Mirrors server.c:warnAboutInsecureConfig.
func (s *server) warnOfOpenDoors() {
	if s.engine.Unauthenticated(&command.Client{}) {
		return
	}
	but, who := "", "any IP address on the configured network interface"
	if s.cfg.Bool("protected-mode") {
		who = "any local client"
	} else if slices.ContainsFunc(bindAddresses(s.cfg.Text("bind")), func(a address) bool { return a.host == "0.0.0.0" || a.host == "::" }) {
		but, who = " and is not protected by network restrictions", "any IP address on any network interface"
	}
	s.log.warning("WARNING: Redis does not require authentication%s. Redis will accept connections from %s.", but, who)
}
