package server

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
)

// intake takes a master's snapshot in: into a file that is loaded when it is whole, or straight to the loader (repl-diskless-load). Either
// way it becomes a keyspace beside the present one, which serves until then.
type intake struct {
	file *os.File // nil: there is none
	pipe *pipe    // nil: there is a file
}

// takeSnapshot takes the next part. Mirrors replication.c:readSyncBulkPayload.
func (s *server) takeSnapshot(part []byte, whole bool) (err error) {
	m := s.master
	if m == nil || len(part) == 0 && !whole {
		return nil
	}
	if m.in == nil {
		if m.in, err = s.newIntake(m); err != nil {
			return err
		}
	}
	if p := m.in.pipe; p != nil {
		if p.give(part, whole); whole {
			m.in = nil
		}
		return nil
	}
	if _, err := m.in.file.Write(part); err != nil || !whole {
		return err
	}
	file, path := m.in.file, s.dumpFile()
	m.in = nil
	if s.saving != nil {
		s.stopSaving() // its file would be older
		s.engine.SaveGivenUp()
	}
	remove := s.cfg.Bool("rdb-del-sync-files") && s.cfg.Text("save") == "" && s.data == nil
	s.loadBeside(m, file, func() error {
		err := errors.Join(file.Chmod(0o644), file.Sync(), os.Rename(file.Name(), path), syncDir(filepath.Dir(path)))
		if err == nil {
			_, err = file.Seek(0, io.SeekStart)
		}
		return err
	}, func() error {
		if remove {
			s.log.notice("Removing the RDB file obtained from the master. This replica has persistence disabled")
			return errors.Join(file.Close(), os.Remove(path))
		}
		return file.Close()
	})
	return nil
}

func (s *server) newIntake(m *masterLink) (*intake, error) {
	if !s.engine.LoadsFromSocket() {
		f, err := os.CreateTemp(s.dir, fmt.Sprintf("temp-%d-*.rdb", pid))
		return &intake{file: f}, err
	}
	p := newPipe(func() { s.send(masterRoom{m}) })
	nothing := func() error { return nil }
	s.loadBeside(m, p, nothing, func() error {
		_, err := io.Copy(io.Discard, p) // its end is that of the snapshot
		return err
	})
	return &intake{pipe: p}, nil
}

// loadBeside loads a snapshot in the background, between what comes before and after.
func (s *server) loadBeside(m *masterLink, from io.Reader, before, after func() error) {
	limits, verify := *s.engine.DB.Limits, s.engine.VerifiesFiles()
	var pace pacer
	s.spawn(func() {
		start := time.Now()
		ev := masterLoaded{m: m, db: store.New()}
		*ev.db.Limits = limits
		if ev.err = before(); ev.err == nil {
			ev.head, ev.err = rdb.Read(from, verify, func(k rdb.Key) error {
				select {
				case <-m.ended:
					return errGivenUp
				default:
				}
				if us := s.loadDelay.Load(); us > 0 {
					pace.wait(s.clock.wall(us), m.ended)
				}
				if k.Value != nil {
					ev.db.Put(k.Name, k.Value, k.Expire)
				}
				return nil
			})
		}
		if ev.err = errors.Join(ev.err, after()); ev.err == nil {
			s.log.notice("Done loading RDB, keys loaded: %d, keys expired: 0.", ev.db.Len())
			s.log.notice("MASTER <-> REPLICA sync: %d keys loaded in %.3f seconds", ev.db.Len(), time.Since(start).Seconds())
		}
		s.send(ev)
	})
}

// full reports whether no more should come for now.
func (in *intake) full() bool { return in != nil && in.pipe != nil && in.pipe.full() }

// end gives up a snapshot that is not whole.
func (in *intake) end() {
	switch {
	case in == nil:
	case in.pipe != nil:
		in.pipe.end()
	default:
		in.file.Close()
		os.Remove(in.file.Name())
	}
}

// pipe brings bytes to a goroutine without ever blocking who gives them.
type pipe struct {
	drained func() // is called when a full pipe has room again

	mu    sync.Mutex
	more  sync.Cond
	bytes []byte
	held  bool // full has said that it is
	whole bool
	gone  bool
}

// pipeRoom is how much may wait in a pipe, in bytes.
const pipeRoom = 4 << 20

var errCut = errors.New("the connection ended within the snapshot")

func newPipe(drained func()) *pipe {
	p := &pipe{drained: drained}
	p.more.L = &p.mu
	return p
}

func (p *pipe) give(b []byte, whole bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes, p.whole = append(p.bytes, b...), whole
	p.more.Signal()
}

func (p *pipe) full() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held = len(p.bytes) > pipeRoom && !p.gone
	return p.held
}

func (p *pipe) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gone = true
	p.more.Signal()
}

// Read is the goroutine's.
func (p *pipe) Read(b []byte) (int, error) {
	p.mu.Lock()
	for len(p.bytes) == 0 && !p.whole && !p.gone {
		p.more.Wait()
	}
	n := copy(b, p.bytes)
	p.bytes = p.bytes[n:]
	drained := p.held && len(p.bytes) <= pipeRoom/2
	p.held = p.held && !drained
	gone := p.gone
	p.mu.Unlock()
	if drained {
		p.drained()
	}
	switch {
	case gone:
		return 0, errCut
	case n == 0 && len(b) > 0:
		return 0, io.EOF
	}
	return n, nil
}
