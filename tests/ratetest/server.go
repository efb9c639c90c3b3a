package ratetest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"

	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/references"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// network has the servers of one trial. They have no sockets, so their ports need no reservation.
type network struct {
	mu      sync.Mutex
	servers []*server // by port, from oracle.PortMin
}

func (n *network) add(s *server) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s.port = uint16(oracle.PortMin + len(n.servers))
	n.servers = append(n.servers, s)
}

func (n *network) dial(addr netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.servers[(addr.Port()-oracle.PortMin)%oracle.BusOffset]
	select {
	case <-s.done:
		return nil, syscall.ECONNREFUSED
	default:
		return &conn{server: s, bus: addr == s.BusAddr()}, nil
	}
}

// driver starts the servers of one build.
type driver struct {
	network *network
	build   *Build
	trigger string
	// script, if not nil, returns that of a new server.
	script func() Script
}

func (*driver) Identity() oracle.Identity {
	return oracle.Identity{Product: "redis", Version: references.DefaultVersion, How: oracle.Process}
}

func (*driver) Capabilities() oracle.Capabilities {
	return oracle.CapFresh | oracle.CapMany | oracle.CapConf
}

func (*driver) Close() error { return nil }

func (d *driver) Start(_ context.Context, spec oracle.NodeSpec) (oracle.Node, error) {
	s := &server{driver: d, name: spec.Name, done: make(chan struct{})}
	s.changed.L = &s.mu
	if d.script != nil {
		s.script = d.script()
	}
	d.network.add(s)
	return s, nil
}

// server is a master that owns every slot and has no keys.
type server struct {
	driver *driver
	name   string
	port   uint16
	done   chan struct{}
	script Script

	mu      sync.Mutex
	changed sync.Cond
	ended   bool
	hangs   bool
	crash   error
}

// change locks the server. done unlocks it, and wakes the readers of its connections.
func (s *server) change() (done func()) {
	s.mu.Lock()
	return func() {
		s.changed.Broadcast()
		s.mu.Unlock()
	}
}

const nodeID = "0123456789abcdef0123456789abcdef01234567"

func bulk(text string) string { return string(resp.AppendBulkString(nil, text)) }

// Script returns one server's reply to a command with its arguments, without the last line break. If it is empty, the server gives its usual one.
type Script func(line string) string

// These are what a script returns for a server that gives no reply. Crash is followed by the name of a function, and Hang silences the server for good.
const (
	Silence = "silence"
	Crash   = "crash "
	Hang    = "hang"
)

// File is followed by a name, and asks a script for the text of that file in the server's directory. If the text is empty, there is no such file.
const File = "file "

// Bulk returns a string as a script does.
func Bulk(text string) string { return strings.TrimSuffix(bulk(text), "\r\n") }

// replies satisfy a set-up and the invariants. Any other command gets +OK.
var replies = map[string]string{
	"PING":             "+PONG\r\n",
	"DBSIZE":           ":0\r\n",
	"KEYS *":           "*0\r\n",
	"ROLE":             "*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n",
	"INFO replication": bulk("role:master\r\n"),
	"CLUSTER INFO":     bulk("cluster_state:ok\r\n"),
	"CLUSTER MYID":     bulk(nodeID),
}

// answer returns the reply to a command, which is empty after a crash. s.mu is held.
func (s *server) answer(command resp.Value) string {
	words := make([]string, len(command.Elems))
	for i, e := range command.Elems {
		words[i] = string(e.Str)
	}
	line := strings.Join(words, " ")
	if line == s.driver.trigger {
		s.race()
	}
	var scripted string
	if s.script != nil && !s.hangs {
		scripted = s.script(line)
	}
	if function, crashes := strings.CutPrefix(scripted, Crash); crashes {
		s.end(&oracle.ExitError{Node: s.name, Status: "signal: aborted", Cause: "assertion in " + function, Crashed: true})
	}
	switch s.hangs = s.hangs || scripted == Hang; {
	case s.ended, s.hangs, scripted == Silence:
		return ""
	case scripted != "":
		return scripted + "\r\n"
	case line == "CLUSTER NODES":
		return bulk(fmt.Sprintf("%s :%d@%d myself,master - 0 0 0 connected 0-16383\n", nodeID, s.port, s.BusAddr().Port()))
	}
	return cmp.Or(replies[line], "+OK\r\n")
}

// race crashes the server at the rate of its build. s.mu is held.
func (s *server) race() {
	if s.driver.build.Fails() {
		s.end(&oracle.ExitError{Node: s.name, Status: "signal: segmentation fault", Crashed: true})
	}
}

// end takes nil for a server that is stopped. s.mu is held.
func (s *server) end(crash error) {
	if !s.ended {
		s.ended, s.crash = true, crash
		close(s.done)
	}
}

func (s *server) Stop() error {
	defer s.change()()
	s.end(nil)
	return nil
}

func (s *server) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.crash
}

func (s *server) ReadFile(name string) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.script != nil {
		if text := s.script(File + name); text != "" {
			return []byte(text), nil
		}
	}
	return nil, fs.ErrNotExist
}

// host is not that of real servers, so that a dial which bypasses the network reaches none of another test.
var host = netip.MustParseAddr("127.0.1.1")

func (s *server) Addr() netip.AddrPort    { return netip.AddrPortFrom(host, s.port) }
func (s *server) BusAddr() netip.AddrPort { return netip.AddrPortFrom(host, s.port+oracle.BusOffset) }

func (s *server) Name() string                 { return s.name }
func (s *server) Done() <-chan struct{}        { return s.done }
func (s *server) Kill() error                  { return s.Stop() }
func (*server) Conf() string                   { return "" }
func (*server) Log() string                    { return "" }
func (*server) WriteFile(string, []byte) error { return errors.ErrUnsupported }
func (*server) Restart(context.Context) error  { return errors.ErrUnsupported }
func (*server) Pause() error                   { return errors.ErrUnsupported }
func (*server) AllowExit(bool)                 {}
func (*server) Resume() error                  { return errors.ErrUnsupported }
