package server

import (
	"bufio"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/slotdiff/slotdiff/node/command"
	"github.com/slotdiff/slotdiff/wire/resp"
)

// targets are the connections that MIGRATE keeps for the next time, by address. Mirrors cluster.c:migrateGetSocket.
type targets map[string]*target

type target struct {
	nc   net.Conn
	r    *bufio.Reader
	db   int64 // that is selected, -1: unknown
	used int64 // when, ms
}

// Limits of the connections that are kept (MIGRATE_SOCKET_CACHE_*).
const (
	maxTargets  = 64
	keepTargets = 10_000 // ms
)

// close ends the connections that nothing used for a while, or all.
func (t targets) close(now int64, all bool) {
	for addr, p := range t {
		if all || now-p.used > keepTargets {
			p.nc.Close()
			delete(t, addr)
		}
	}
}

// closeOne makes room for another connection. Like Redis, it picks one at random.
func (t targets) closeOne() {
	for addr, p := range t {
		p.nc.Close()
		delete(t, addr)
		return
	}
}

// Transfer implements command.Host. What nothing has answered yet is tried once more on a new connection, unless its time is over:
// a kept one is often closed at the other end. Mirrors the second half of cluster.c:migrateCommand.
func (h *host) Transfer(t *command.Transfer) (replies []string, err error) {
	s := (*server)(h)
	addr := net.JoinHostPort(t.Host, t.Port)
	for range 2 {
		var late bool
		replies, late, err = s.transfer(addr, t)
		if err == nil {
			return replies, nil
		}
		if p := s.targets[addr]; p != nil {
			p.nc.Close()
			delete(s.targets, addr)
		}
		if late || len(replies) > 0 || errors.Is(err, command.ErrTransferConnect) {
			break
		}
	}
	return replies, err
}

func (s *server) transfer(addr string, t *command.Transfer) (replies []string, late bool, err error) {
	wait := s.clock.wall(t.Timeout * 1000)
	p := s.targets[addr]
	if p == nil {
		nc, err := (&net.Dialer{Timeout: wait, KeepAlive: -1}).DialContext(s.ctx, "tcp", addr)
		if errors.Is(err, syscall.ECONNREFUSED) {
			return nil, false, command.ErrTransferWrite // Redis notices when it writes
		}
		if err != nil {
			return nil, false, command.ErrTransferConnect
		}
		if len(s.targets) >= maxTargets {
			s.targets.closeOne()
		}
		p = &target{nc: nc, r: bufio.NewReader(nc), db: -1}
		s.targets[addr] = p
	}
	p.used = s.now
	head, before := t.Auth, 0
	if head != nil {
		before++
	}
	if p.db != t.DB {
		before++
		head = append(slices.Clip(head), resp.AppendCommandStrings(nil, "SELECT", itoa(int(t.DB)))...)
	}
	for _, b := range [][]byte{head, t.Commands} {
		for len(b) > 0 {
			n := min(len(b), 64<<10)
			p.nc.SetWriteDeadline(time.Now().Add(wait))
			if _, err := p.nc.Write(b[:n]); err != nil {
				return nil, errors.Is(err, os.ErrDeadlineExceeded), command.ErrTransferWrite
			}
			b = b[n:]
		}
	}
	refusal := ""
	for i := range before + t.Replies {
		p.nc.SetReadDeadline(time.Now().Add(wait))
		line, err := p.r.ReadString('\n')
		if err != nil {
			return replies, errors.Is(err, os.ErrDeadlineExceeded), command.ErrTransferRead
		}
		line = strings.TrimRight(line, "\r\n")
		if line == "" {
			return replies, true, command.ErrTransferRead // no reply of a server
		}
		switch {
		case i >= before && refusal != "":
			replies = append(replies, refusal) // as Redis has it: what was done without the right to is not believed
		case i >= before:
			replies = append(replies, line)
		case line[0] == '-' && refusal == "":
			refusal = line
		}
	}
	p.db = t.DB
	for _, r := range replies {
		if r[0] == '-' {
			p.db = -1
		}
	}
	return replies, false, nil
}
