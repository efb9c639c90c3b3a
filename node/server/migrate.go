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

// migrateSockets caches the connections of MIGRATE, by address. Mirrors cluster.c:migrateGetSocket.
type migrateSockets map[string]*migrateSocket

type migrateSocket struct {
	nc   net.Conn
	r    *bufio.Reader
	db   int64 // the selected database, or -1 if unknown
	used int64 // when it was last used, in ms
}

// Limits of the cache (MIGRATE_SOCKET_CACHE_*).
const (
	maxMigrateSockets = 64
	migrateSocketTTL  = 10_000 // ms
)

// close closes the connections that have been idle too long, or all of them.
func (t migrateSockets) close(now int64, all bool) {
	for addr, p := range t {
		if all || now-p.used > migrateSocketTTL {
			t.drop(addr)
		}
	}
}

// drop closes the connection to an address, if there is one.
func (t migrateSockets) drop(addr string) {
	if p := t[addr]; p != nil {
		p.nc.Close()
		delete(t, addr)
	}
}

// closeOne makes room for another connection. Like Redis, it picks one at random.
func (t migrateSockets) closeOne() {
	for addr := range t {
		t.drop(addr)
		return
	}
}

// Transfer implements command.Host. If it fails before any reply and has not timed out, it retries once on a new connection, because the
// peer has often closed a cached one. Mirrors the second half of cluster.c:migrateCommand.
func (h *host) Transfer(t *command.Transfer) (replies []string, err error) {
	s := (*server)(h)
	addr := net.JoinHostPort(t.Host, t.Port)
	for range 2 {
		var timedOut bool
		replies, timedOut, err = s.transfer(addr, t)
		if err == nil {
			return replies, nil
		}
		s.migrateSockets.drop(addr)
		if timedOut || len(replies) > 0 || errors.Is(err, command.ErrTransferConnect) {
			break
		}
	}
	return replies, err
}

func (s *server) transfer(addr string, t *command.Transfer) (replies []string, timedOut bool, err error) {
	wait := s.clock.realDuration(t.Timeout * 1000)
	p := s.migrateSockets[addr]
	if p == nil {
		nc, err := (&net.Dialer{Timeout: wait, KeepAlive: -1}).DialContext(s.ctx, "tcp", addr)
		if errors.Is(err, syscall.ECONNREFUSED) {
			return nil, false, command.ErrTransferWrite // Redis notices when it writes
		}
		if err != nil {
			return nil, false, command.ErrTransferConnect
		}
		if len(s.migrateSockets) >= maxMigrateSockets {
			s.migrateSockets.closeOne()
		}
		p = &migrateSocket{nc: nc, r: bufio.NewReader(nc), db: -1}
		s.migrateSockets[addr] = p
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
		for part := range slices.Chunk(b, 64<<10) {
			p.nc.SetWriteDeadline(time.Now().Add(wait))
			if _, err := p.nc.Write(part); err != nil {
				return nil, errors.Is(err, os.ErrDeadlineExceeded), command.ErrTransferWrite
			}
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
			return replies, true, command.ErrTransferRead // not a valid reply
		}
		switch {
		case i >= before && refusal != "":
			replies = append(replies, refusal) // as in Redis, a failed AUTH or SELECT overrides the later replies
		case i >= before:
			replies = append(replies, line)
		case line[0] == '-' && refusal == "":
			refusal = line
		}
	}
	p.db = t.DB
	if slices.ContainsFunc(replies, func(r string) bool { return r[0] == '-' }) {
		p.db = -1
	}
	return replies, false, nil
}
