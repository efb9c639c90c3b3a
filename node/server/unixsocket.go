package server

import (
	"net"
	"os"
	"strconv"
	"time"
)

// listenUnix opens the Unix socket, if unixsocket is set. Mirrors unix.c:connUnixListen.
func (s *server) listenUnix() error {
	name := s.cfg.Text("unixsocket")
	if name == "" {
		return nil
	}
	path := s.inDir(name)
	if old, err := os.Lstat(path); err == nil && old.Mode().Type() == os.ModeSocket { // Redis removes any file of that name
		if nc, err := net.DialTimeout("unix", path, time.Second); err == nil {
			nc.Close()
			s.log.warning("Failed opening Unix socket: %s is in use by another server", path)
			return startupErrorf("Failed listening on port 0 (unix), aborting.")
		}
		_ = os.Remove(path) // it is from an earlier server; if it stays, Listen fails
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		s.log.warning("Failed opening Unix socket: %s: %s", "bind", listenCause(err))
		return startupErrorf("Failed listening on port 0 (unix), aborting.")
	}
	if perm, err := strconv.ParseUint(s.cfg.Text("unixsocketperm"), 8, 32); err == nil && perm != 0 {
		if err := os.Chmod(path, os.FileMode(perm)); err != nil {
			s.log.warning("Failed opening Unix socket: chmod: %s", reason(err))
			l.Close()
			return startupErrorf("Failed listening on port 0 (unix), aborting.")
		}
	}
	s.unix = l
	s.spawn(func() { s.accept(l, acceptClient) })
	return nil
}
