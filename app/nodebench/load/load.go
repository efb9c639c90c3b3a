package load

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"syscall"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sys/unix"

	"github.com/slotdiff/slotdiff/harness/peer/client"
)

// Load describes a workload.
type Load struct {
	Command  Command
	Clients  int
	Pipeline int // commands that a client sends before it waits for their replies
	Time     time.Duration
}

// Speed is a server's performance under a load.
type Speed struct {
	Rate float64       `json:"rate"` // commands per second
	P50  time.Duration `json:"p50_ns"`
	P99  time.Duration `json:"p99_ns"`
	CPU  time.Duration `json:"cpu_ns"` // the server's CPU time per command
}

// timeout is how long a server may stay silent.
const timeout = time.Minute

// batches is the number of distinct pipelines. They are built in advance, so that sending is cheap.
const batches = 256

// sender is one connection.
type sender struct {
	fd    int
	rest  []byte // the part of the pipeline that is not written yet
	sent  time.Time
	lines int // reply lines still expected
}

// Run puts a server under load.
func Run(ctx context.Context, addr netip.AddrPort, l Load) (s Speed, err error) {
	c, err := client.Dial(ctx, addr, timeout)
	if err != nil {
		return s, err
	}
	defer c.Close()
	before, err := cpuTime(c)
	if err != nil {
		return s, err
	}
	s, done, err := l.run(ctx, addr)
	if err != nil {
		return s, err
	}
	after, err := cpuTime(c)
	s.CPU = (after - before) / time.Duration(max(done, 1))
	return s, err
}

// run also returns how many commands were answered.
func (l *Load) run(ctx context.Context, addr netip.AddrPort) (_ Speed, done int, _ error) {
	r := rand.New(rand.NewPCG(1, 1)) // the same keys for every server
	work := make([][]byte, batches)
	for i := range work {
		work[i] = l.Command.batch(l.Pipeline, r.Uint64)
	}
	senders := make([]sender, l.Clients)
	polled := make([]unix.PollFd, l.Clients)
	open := 0
	defer func() {
		for i := range open {
			_ = unix.Close(senders[i].fd) // the measurement is over
		}
	}()
	for i := range senders {
		fd, err := dial(ctx, addr)
		if err != nil {
			return Speed{}, 0, err
		}
		senders[i].fd = fd
		open++
		polled[i] = unix.PollFd{Fd: int32(fd), Events: unix.POLLIN}
	}
	hist := hdrhistogram.New(1, int64(timeout), 3)
	buf := make([]byte, 64<<10)
	next := 0
	begin := time.Now()
	now := begin
	for i := range senders {
		if err := senders[i].send(work[i%batches], now, l); err != nil {
			return Speed{}, 0, err
		}
	}
	for now.Sub(begin) < l.Time || done == 0 { // a rate needs at least one reply
		if err := wait(ctx, polled); err != nil {
			return Speed{}, 0, err
		}
		now = time.Now()
		for i := range polled {
			ready := polled[i].Revents
			if ready == 0 {
				continue
			}
			s := &senders[i]
			if ready&unix.POLLOUT != 0 {
				if err := s.write(); err != nil {
					return Speed{}, 0, err
				}
			}
			if ready&^unix.POLLOUT != 0 {
				if err := s.read(buf, l.Command.first); err != nil {
					return Speed{}, 0, err
				}
			}
			if s.lines == 0 {
				if err := hist.RecordValue(int64(now.Sub(s.sent))); err != nil {
					return Speed{}, 0, err
				}
				done += l.Pipeline
				next++
				if err := s.send(work[next%batches], now, l); err != nil {
					return Speed{}, 0, err
				}
			}
			polled[i].Events = unix.POLLIN
			if len(s.rest) > 0 {
				polled[i].Events |= unix.POLLOUT
			}
		}
	}
	return Speed{
		Rate: float64(done) / now.Sub(begin).Seconds(),
		P50:  time.Duration(hist.ValueAtQuantile(50)), P99: time.Duration(hist.ValueAtQuantile(99)),
	}, done, nil
}

// dial connects without the runtime's poller, which would be woken by every reply.
func dial(ctx context.Context, addr netip.AddrPort) (fd int, err error) {
	nc, err := client.Open(ctx, addr, timeout)
	if err != nil {
		return 0, err
	}
	raw, err := nc.(syscall.Conn).SyscallConn()
	if err == nil {
		failed := raw.Control(func(of uintptr) { fd, err = unix.Dup(int(of)) })
		err = errors.Join(err, failed)
	}
	return fd, errors.Join(err, nc.Close())
}

func wait(ctx context.Context, polled []unix.PollFd) error {
	for {
		n, err := unix.Poll(polled, int(timeout.Milliseconds()))
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return fmt.Errorf("poll: %w", err)
		case n == 0:
			return fmt.Errorf("no reply for %s", timeout)
		default:
			return nil
		}
	}
}

func (s *sender) send(b []byte, now time.Time, l *Load) error {
	s.rest, s.sent, s.lines = b, now, l.Pipeline*l.Command.lines
	return s.write()
}

func (s *sender) write() error {
	n, err := unix.Write(s.fd, s.rest)
	switch {
	case errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR):
		return nil
	case err != nil:
		return fmt.Errorf("write: %w", err)
	}
	s.rest = s.rest[n:]
	return nil
}

// read consumes the available replies. A reply may arrive in pieces, but an error always starts its line.
func (s *sender) read(buf []byte, first byte) error {
	n, err := unix.Read(s.fd, buf)
	switch {
	case errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR):
		return nil
	case err != nil:
		return fmt.Errorf("read: %w", err)
	case n == 0:
		return client.ErrClosed
	}
	got := buf[:n]
	if got[0] == '-' && first != '-' {
		return fmt.Errorf("the server returned an error: %s", bytes.TrimSpace(got[:min(n, 200)]))
	}
	s.lines -= bytes.Count(got, []byte{'\n'})
	if s.lines < 0 {
		return fmt.Errorf("the server sent more replies than commands: %q", got[:min(n, 200)])
	}
	return nil
}
