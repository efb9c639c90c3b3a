package clock

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// missHeartbeats makes the meter find a standstill of d. The test then lets d pass on the clock of testing/synctest, so each timer that fires meanwhile
// finds the process as it is after a pause.
func missHeartbeats(d time.Duration) {
	standstills.mu.Lock()
	standstills.lastBeat = time.Now().Add(-d - heartbeat)
	standstills.mu.Unlock()
	standstills.read()
}

// pipe is a socket in memory.
type pipe struct {
	net.Conn
	onlyTCP
}

type onlyTCP struct{ socket }

func (pipe) SyscallConn() (syscall.RawConn, error) { return nil, errors.ErrUnsupported }

func newPipe() (ours, theirs net.Conn) {
	ours, theirs = net.Pipe()
	return Conn(pipe{Conn: ours}), theirs
}

// A server that never answers is given up at the limit, to which a standstill adds only its own length.
func TestLimitsLeaveOutAStandstill(t *testing.T) {
	const limit, before = 10 * time.Second, 4 * time.Second
	waits := map[string]func(t *testing.T){
		"Timer": func(*testing.T) {
			passed, stop := In(limit).Timer()
			defer stop()
			<-passed
		},
		"WithTimeout": func(t *testing.T) {
			ctx, cancel := WithTimeout(t.Context(), limit)
			defer cancel()
			<-ctx.Done()
			if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
				t.Errorf("the context ends with %v", ctx.Err())
			}
		},
		"read": func(t *testing.T) {
			c, _ := newPipe()
			_ = c.SetDeadline(time.Now().Add(limit))
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the read ends with %v", err)
			}
		},
		"write": func(t *testing.T) {
			c, peer := newPipe()
			go func() { _, _ = io.ReadFull(peer, make([]byte, 2)) }()
			_ = c.SetDeadline(time.Now().Add(limit))
			if n, err := c.Write([]byte("PING")); n != 2 || !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the write ends after %d bytes with %v", n, err)
			}
		},
	}
	for name, wait := range waits {
		for _, pause := range []time.Duration{0, 22 * time.Second} {
			synctest.Test(t, func(t *testing.T) {
				defer WatchStandstills()()
				watch, end := Start(), In(limit)
				began, took := time.Now(), make(chan time.Duration)
				go func() {
					wait(t)
					took <- time.Since(began)
				}()
				<-time.After(before)
				synctest.Wait()
				missHeartbeats(pause)
				<-time.After(pause)
				if watch.Elapsed() != before || end.Left() != limit-before {
					t.Errorf("after a standstill of %v, %v have elapsed and %v are left", pause, watch.Elapsed(), end.Left())
				}
				if got := <-took; got != limit+pause {
					t.Errorf("%s with a standstill of %v: waited %v, want %v", name, pause, got, limit+pause)
				}
			})
		}
	}
}

func TestOnlyALongGapOfAWatchedProcessIsAStandstill(t *testing.T) {
	for _, row := range []struct {
		watchers  int
		gap, want time.Duration
	}{
		{1, minStandstill - 1, 0},
		{1, time.Minute, time.Minute - heartbeat},
		{0, time.Minute, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			var m standstillMeter
			m.addWatchers(row.watchers)
			<-time.After(row.gap)
			m.read()
			if _, stood := m.read(); stood != row.want {
				t.Errorf("%+v: stood still for %v", row, stood)
			}
		})
	}
}

func TestCanceledTimeoutKeepsItsCause(t *testing.T) {
	why := errors.New("out of files")
	parent, stop := context.WithCancelCause(t.Context())
	ctx, cancel := WithTimeout(parent, Forever)
	defer cancel()
	stop(why)
	if !errors.Is(ctx.Err(), context.Canceled) || !errors.Is(context.Cause(ctx), why) {
		t.Errorf("the context ends with %v, because of %v", ctx.Err(), context.Cause(ctx))
	}
}
