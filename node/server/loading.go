package server

import (
	"errors"
	"io"
	"os"
)

// commandsAtOnce is how many AOF commands are loaded between two rounds of serving clients.
const commandsAtOnce = 1024

var errLoadingEnded = errors.New("shut down while loading")

// answerWhileLoading serves clients during startup; most commands get -LOADING. Bus events are postponed, because a packet may delete keys.
// Mirrors rdb.c:rdbLoadProgressCallback.
func (s *server) answerWhileLoading() error {
	if s.loaded.Load() { // DEBUG LOADAOF
		return nil
	}
	s.setNow()
	s.engine.SetLoadProgress(s.progress())
	for n := len(s.events); n > 0; n-- {
		switch ev := (<-s.events).(type) {
		case clientData, accepted, clientClosed:
			s.handle(ev)
		default:
			s.postponed = append(s.postponed, ev)
		}
	}
	s.attendSockets()
	s.flushDirty()
	if s.engine.ShuttingDown() {
		return errLoadingEnded
	}
	return nil
}

// delayLoad applies key-load-delay, which tests use to keep a node loading.
func (s *server) delayLoad() {
	if us := s.cfg.Int("key-load-delay"); us > 0 {
		s.loadThrottle.wait(s.clock.realDuration(us), s.ctx.Done())
	}
}

// fileProgress returns a function that reports how much of f has been read.
func fileProgress(f *os.File) func() (read, total int64) {
	return func() (read, total int64) {
		if info, err := f.Stat(); err == nil {
			total = info.Size()
		}
		read, _ = f.Seek(0, io.SeekCurrent) // 0 if it fails
		return read, total
	}
}

// meter counts the bytes read from a file that is being loaded.
type meter struct {
	io.Reader
	every, read int64
}

func (m *meter) Read(b []byte) (int, error) {
	n, err := m.Reader.Read(b[:min(int64(len(b)), m.every)])
	m.read += int64(n)
	return n, err
}

// due reports whether m.every bytes have been read since it last returned true.
func (m *meter) due() bool {
	if m.read < m.every {
		return false
	}
	m.read = 0
	return true
}
