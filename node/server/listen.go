package server

import (
	"errors"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/wire/bus"
)

// checkPorts rejects ports and addresses that a cluster node cannot listen on. It runs after nodes.conf is created and before any socket is
// opened. Mirrors the end of cluster_legacy.c:clusterInit.
func (s *server) checkPorts() error {
	set := command.Settings(s.cfg)
	port := set.Port
	if set.TLSCluster {
		port = set.TLSPort
	}
	switch {
	case s.engine.Standalone():
	case set.BusPort == 0 && port > 65535-bus.PortIncrement:
		return startupError("Redis port number too high. Cluster communication port is 10,000 port numbers higher than your Redis port. " +
			"Your Redis port number must be 55535 or less.")
	case len(bindAddresses(s.cfg.Text("bind"))) == 0:
		return startupError("No bind address is configured, but it is required for the Cluster bus.")
	}
	return nil
}

// listen opens the client port and the bus port and starts accepting. It returns the bus listeners, and stores the others in s.listeners.
// Mirrors server.c:initListeners and cluster_legacy.c:clusterInitLast.
func (s *server) listen() (ls []net.Listener, err error) {
	set := command.Settings(s.cfg)
	busPort := set.BusPort
	if busPort == 0 {
		busPort = set.Port + bus.PortIncrement
	}
	switch {
	case set.TLSPort != 0 || set.TLSCluster || set.TLSReplication:
		s.log.warning("slotnode does not support TLS: remove tls-port, tls-cluster and tls-replication")
		err = startupError("Failed to configure TLS. Check logs for more info.")
	case set.Port == 0 && (!s.engine.Standalone() || s.cfg.Text("unixsocket") == ""):
		return nil, startupError("Configured to not listen anywhere, exiting.")
	case set.Port != 0 && !s.listenOn(&s.listeners, set.Port, acceptClient):
		err = startupErrorf("Failed listening on port %d (tcp), aborting.", set.Port)
	case !s.engine.Standalone() && !s.listenOn(&ls, busPort, func(nc net.Conn) any { return busAccepted{nc.(*net.TCPConn)} }):
		err = startupErrorf("Failed listening on port %d (cluster), aborting.", busPort)
	default:
		if err = s.listenUnix(); err == nil {
			return ls, nil
		}
	}
	closeAll(ls)
	closeAll(s.listeners)
	return nil, err
}

func acceptClient(nc net.Conn) any { return accepted{nc} }

func closeAll(ls []net.Listener) {
	for _, l := range ls {
		l.Close()
	}
}

// relisten reopens the client port after port or bind has changed. On failure it restores the old listeners. Existing connections and the
// bus listeners are not affected. Mirrors config.c:updatePort and applyBind.
func (s *server) relisten(failure string) error {
	old := s.listeners
	s.listeners = nil
	closeAll(old) // the new addresses may overlap the old ones
	if s.listenOn(&s.listeners, int(s.cfg.Int("port")), acceptClient) {
		return nil
	}
	closeAll(s.listeners)
	s.listeners = nil
	for _, l := range old {
		again, err := (&net.ListenConfig{KeepAlive: -1, Control: s.mark}).Listen(s.ctx, "tcp", l.Addr().String())
		if err != nil {
			s.log.warning("Could not listen on %s again: %v", l.Addr(), err)
			continue
		}
		s.listeners = append(s.listeners, again)
		s.spawn(func() { s.accept(again, acceptClient) })
	}
	return errors.New(failure)
}

// listenOn opens a port on every address of the bind directive. It skips an optional address that the machine lacks, and an unsupported
// protocol. It logs any other failure and returns false. Mirrors server.c:listenToPort.
func (s *server) listenOn(ls *[]net.Listener, port int, accept func(nc net.Conn) any) bool {
	lc := net.ListenConfig{KeepAlive: -1, Control: s.mark} // keepAlive configures each accepted connection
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

// mark applies socket-mark-id to a socket that is about to listen.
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
		s.log.warning("Can't apply socket-mark-id to %s: %v", address, err)
	}
	return nil
}

// setBacklog applies tcp-backlog. The Go runtime has listened with the system's maximum.
func setBacklog(l net.Listener, n int) {
	if raw, err := l.(*net.TCPListener).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = syscall.Listen(int(fd), n) }) // on failure the socket keeps its old backlog
	}
}

func noProtocol(err error) bool {
	for _, no := range []syscall.Errno{
		syscall.ENOPROTOOPT, syscall.EPROTONOSUPPORT, syscall.ESOCKTNOSUPPORT, syscall.EPFNOSUPPORT, syscall.EAFNOSUPPORT,
	} {
		if errors.Is(err, no) {
			return true
		}
	}
	return false
}

// listenCause formats an error as anet.c does: the failed call and the errno text.
func listenCause(err error) string {
	if se, ok := errors.AsType[*os.SyscallError](err); ok {
		return se.Syscall + ": " + capitalize(se.Err.Error())
	}
	return err.Error()
}

// accept passes a listener's connections to the event loop until the listener is closed.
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

// pauseAccept backs off after an accept error, such as running out of file descriptors. It returns false if the node has stopped.
func (s *server) pauseAccept() bool {
	select {
	case <-time.After(10 * time.Millisecond):
		return true
	case <-s.stopped:
		return false
	}
}

// warnIfBusIsOpen logs that anyone may use the bus, unless it only listens on loopback. Mirrors config.c:clusterBusWarnIfUnprotected, which does not
// look at the addresses.
func (s *server) warnIfBusIsOpen() {
	isRemote := func(a address) bool { return a.host != "localhost" && !net.ParseIP(a.host).IsLoopback() }
	if s.cfg.Bool("cluster-enabled") && slices.ContainsFunc(bindAddresses(s.cfg.Text("bind")), isRemote) {
		s.log.warning("WARNING: the cluster bus port is not authenticated. Any host that reaches it can join the cluster, so keep it from untrusted hosts.")
	}
}

// warnIfInsecure logs who may connect without a password. Mirrors server.c:warnAboutInsecureConfig.
func (s *server) warnIfInsecure() {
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

// keepAlive enables TCP keepalive, so that a dead peer is detected within about twice the given seconds. Zero disables it. A loopback peer
// cannot vanish silently, so the four system calls are saved there. Mirrors anet.c:anetKeepAlive.
func keepAlive(nc *net.TCPConn, seconds int64) {
	if seconds <= 0 || nc.RemoteAddr().(*net.TCPAddr).IP.IsLoopback() {
		return
	}
	// If this fails, the connection is broken and the next read reports it.
	_ = nc.SetKeepAliveConfig(net.KeepAliveConfig{
		Enable: true, Idle: time.Duration(seconds) * time.Second, Interval: time.Duration(max(seconds/3, 1)) * time.Second, Count: 3,
	})
}
