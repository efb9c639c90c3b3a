package server

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/slotdiff/slotdiff/node/rdb"
	"github.com/slotdiff/slotdiff/node/store"
)

// snapshot is a point-in-time copy of the keyspace that is being written out. The event loop hands out the keys a few thousand at a time
// and another goroutine writes them, so clients wait for neither.
type snapshot struct {
	keys    *store.Snapshot
	head    rdb.Head
	w       *rdb.Writer
	more    chan []slotKeys // the replies to requestKeys; an empty batch is the end
	skipped int             // keys left out because their slots are about to be trimmed
	size    int64           // bytes written

	written  atomic.Int64 // keys so far
	throttle throttle
	delay    time.Duration   // after each key: rdb-key-save-delay
	ctx      context.Context // canceled to end the delays; nil if there are none
	cancel   func()

	mu      sync.Mutex
	aborted bool
}

// slotKeys are the keys of one slot.
type slotKeys struct {
	slot uint16
	keys []*store.Object
}

// keysAtOnce is the approximate number of keys in a batch.
const keysAtOnce = 2000

func (s *server) newSnapshot(head rdb.Head, to io.Writer) *snapshot {
	sn := &snapshot{head: head, w: rdb.NewWriter(to), more: make(chan []slotKeys, 1)}
	sn.keys, sn.skipped = s.engine.Snapshot()
	s.engine.SaveSettings(sn.w)
	s.slowDown(sn, s.cfg.Int("rdb-key-save-delay"))
	return sn
}

// slowDown makes a snapshot wait us microseconds after each key, until it is aborted.
func (s *server) slowDown(sn *snapshot, us int64) {
	if us > 0 {
		sn.delay = s.clock.realDuration(us)
		sn.ctx, sn.cancel = context.WithCancel(s.ctx)
	}
}

// wroteKey counts a key, and applies rdb-key-save-delay, with which tests keep a snapshot going.
func (sn *snapshot) wroteKey() {
	sn.written.Add(1)
	if sn.delay > 0 {
		sn.throttle.wait(sn.delay, sn.ctx.Done())
	}
}

// nextBatch returns the next keys. An empty batch means that all earlier ones have been written; only then may values be modified in place
// again.
func (sn *snapshot) nextBatch() []slotKeys {
	var out []slotKeys
	for n := 0; n < keysAtOnce; {
		of, keys := sn.keys.Next()
		if keys == nil {
			if len(out) == 0 {
				sn.keys.Close()
			}
			break
		}
		out = append(out, slotKeys{of, keys})
		n += len(keys)
	}
	return out
}

func (s *server) handleWantKeys(sn *snapshot) {
	if !sn.unlessAborted(func() { sn.more <- sn.nextBatch() }) {
		sn.keys.Close()
		close(sn.more)
	}
}

// unlessAborted calls do unless the snapshot has been aborted, and reports whether it did. An abort waits until do returns.
func (sn *snapshot) unlessAborted(do func()) bool {
	sn.mu.Lock()
	defer sn.mu.Unlock()
	if !sn.aborted {
		do()
	}
	return !sn.aborted
}

// abort cancels a snapshot. Its keys stay frozen until the writer goroutine asks for another batch or reports that it has ended.
func (sn *snapshot) abort() {
	sn.mu.Lock()
	sn.aborted = true
	sn.mu.Unlock()
	if sn.cancel != nil {
		sn.cancel()
	}
}

var errAborted = errors.New("aborted")

// requestKeys gets the next batch from the event loop. It must be called from another goroutine.
func (s *server) requestKeys(sn *snapshot) ([]slotKeys, error) {
	if !s.send(func() { s.handleWantKeys(sn) }) {
		return nil, errAborted
	}
	select {
	case keys, ok := <-sn.more:
		if !ok {
			return nil, errAborted
		}
		return keys, nil
	case <-s.stopped:
		return nil, errAborted
	}
}

// write writes the snapshot in RDB format, getting each batch from next.
func (sn *snapshot) write(next func() ([]slotKeys, error)) (size int64, err error) {
	sn.w.Start(sn.head, sn.keys.Keys, sn.keys.Expires)
	for {
		batch, err := next()
		if err != nil {
			return 0, err
		}
		if len(batch) == 0 {
			return sn.w.End()
		}
		for _, sk := range batch {
			expires := 0
			for _, o := range sk.keys {
				if o.Expire() != 0 {
					expires++
				}
			}
			sn.w.Slot(sk.slot, len(sk.keys), expires)
			for _, o := range sk.keys {
				sn.w.Key(o.Key(), o, o.Expire())
				sn.wroteKey()
			}
		}
	}
}
