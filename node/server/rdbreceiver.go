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

// rdbReceiver receives a master's snapshot, either into a file that is loaded when complete or straight into the loader
// (repl-diskless-load). In both cases the snapshot is loaded into a second keyspace, and the current one stays until it is replaced.
type rdbReceiver struct {
	file *os.File // nil for a diskless load
	pipe *pipe    // nil unless the load is diskless
}

// receiveRDB stores the next part of the snapshot. Mirrors replication.c:readSyncBulkPayload.
func (s *server) receiveRDB(part []byte, complete bool) (err error) {
	m := s.master
	if m == nil || len(part) == 0 && !complete {
		return nil
	}
	if m.receiver == nil {
		if m.receiver, err = s.newRDBReceiver(m); err != nil {
			return err
		}
	}
	if p := m.receiver.pipe; p != nil {
		if p.write(part, complete); complete {
			m.receiver = nil
		}
		return nil
	}
	if _, err := m.receiver.file.Write(part); err != nil || !complete {
		return err
	}
	file, path := m.receiver.file, s.dumpFile()
	m.receiver = nil
	if s.saving != nil {
		s.stopSaving() // it would overwrite the file with older data
		s.engine.SaveCanceled()
	}
	remove := s.cfg.Bool("rdb-del-sync-files") && s.cfg.Text("save") == "" && s.aof == nil
	s.loadInBackground(m, file, func() error {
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

func (s *server) newRDBReceiver(m *masterLink) (*rdbReceiver, error) {
	if !s.engine.LoadsFromSocket() {
		f, err := os.CreateTemp(s.dir, fmt.Sprintf("temp-%d-*.rdb", pid))
		return &rdbReceiver{file: f}, err
	}
	p := newPipe(func() { s.send(func() { s.handleMasterDrained(m) }) })
	nothing := func() error { return nil }
	s.loadInBackground(m, p, nothing, func() error {
		_, err := io.Copy(io.Discard, p) // the pipe ends where the snapshot ends
		return err
	})
	return &rdbReceiver{pipe: p}, nil
}

// loadInBackground calls before, loads a snapshot into a new keyspace, and calls after, all in another goroutine.
func (s *server) loadInBackground(m *masterLink, from io.Reader, before, after func() error) {
	limits, verify := *s.engine.DB.Limits, s.engine.VerifiesFiles()
	var delay throttle
	metered, long := &meter{Reader: from, every: s.cfg.Int("loading-process-events-interval-bytes")}, false
	s.engine.SetLongSync(false)
	s.spawn(func() {
		start := time.Now()
		db := store.New()
		*db.Limits = limits
		var head rdb.Head
		err := before()
		if err == nil {
			head, err = rdb.Read(metered, verify, func(k rdb.Key) error {
				select {
				case <-m.ended:
					return errAborted
				default:
				}
				if !long && metered.due() {
					long = true
					s.send(func() {
						if s.master == m {
							s.engine.SetLongSync(true)
						}
					})
				}
				if us := s.loadDelay.Load(); us > 0 {
					delay.wait(s.clock.realDuration(us), m.ended)
				}
				if k.Value != nil {
					db.Put(k.Name, k.Value, k.Expire)
				}
				return nil
			})
		}
		if err = errors.Join(err, after()); err == nil {
			s.log.notice("Done loading RDB, keys loaded: %d, keys expired: 0.", db.Len())
			s.log.notice("MASTER <-> REPLICA sync: %d keys loaded in %.3f seconds", db.Len(), time.Since(start).Seconds())
		}
		s.send(func() { s.handleMasterLoaded(m, db, head, err) })
	})
}

// full reports whether reading from the master should pause.
func (in *rdbReceiver) full() bool { return in != nil && in.pipe != nil && in.pipe.full() }

// end discards an incomplete snapshot.
func (in *rdbReceiver) end() {
	switch {
	case in == nil:
	case in.pipe != nil:
		in.pipe.abort()
	default:
		in.file.Close()
		os.Remove(in.file.Name())
	}
}

// pipe passes bytes to a goroutine without ever blocking the writer. The writer applies back pressure by checking full.
type pipe struct {
	drained func() // called when a full pipe has room again

	mu       sync.Mutex
	more     sync.Cond
	bytes    []byte
	wasFull  bool // full has returned true, and drained has not been called since
	complete bool
	aborted  bool
}

// pipeCapacity is the number of buffered bytes above which a pipe is full.
const pipeCapacity = 4 << 20

var errSnapshotTruncated = errors.New("the connection closed before the snapshot was complete")

func newPipe(drained func()) *pipe {
	p := &pipe{drained: drained}
	p.more.L = &p.mu
	return p
}

func (p *pipe) write(b []byte, complete bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bytes, p.complete = append(p.bytes, b...), complete
	p.more.Signal()
}

func (p *pipe) full() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wasFull = len(p.bytes) > pipeCapacity && !p.aborted
	return p.wasFull
}

func (p *pipe) abort() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.aborted = true
	p.more.Signal()
}

// Read blocks until there is data, or the pipe is complete or aborted.
func (p *pipe) Read(b []byte) (int, error) {
	p.mu.Lock()
	for len(p.bytes) == 0 && !p.complete && !p.aborted {
		p.more.Wait()
	}
	n := copy(b, p.bytes)
	p.bytes = p.bytes[n:]
	drained := p.wasFull && len(p.bytes) <= pipeCapacity/2
	p.wasFull = p.wasFull && !drained
	gone := p.aborted
	p.mu.Unlock()
	if drained {
		p.drained()
	}
	switch {
	case gone:
		return 0, errSnapshotTruncated
	case n == 0 && len(b) > 0:
		return 0, io.EOF
	}
	return n, nil
}
