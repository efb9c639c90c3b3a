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

// snapshot is the keyspace on its way out, in RDB. The owner makes it and gives out the keys, a few thousand at a time; another
// goroutine writes them, so that clients wait for neither.
type snapshot struct {
	keys *store.Snapshot
	head rdb.Head
	w    *rdb.Writer
	more chan []slotKeys // answers wantKeys; empty: that was all
	left int             // keys that are not in it: they are about to go with their slots
	size int64           // bytes written

	written atomic.Int64 // keys so far
	pacer   pacer
	delay   time.Duration   // after each key: rdb-key-save-delay
	wanted  context.Context // ends the delays; nil if there are none
	cancel  func()

	mu   sync.Mutex
	gone bool // given up
}

// slotKeys are the keys of one slot.
type slotKeys struct {
	slot uint16
	keys []*store.Object
}

// wantKeys asks the owner for the next keys of a snapshot.
type wantKeys struct{ sn *snapshot }

// keysAtOnce is about how many keys the owner gives out at a time.
const keysAtOnce = 2000

func (s *server) newSnapshot(head rdb.Head, to io.Writer) *snapshot {
	sn := &snapshot{head: head, w: rdb.NewWriter(to), more: make(chan []slotKeys, 1)}
	sn.keys, sn.left = s.engine.Snapshot()
	s.engine.SaveSettings(sn.w)
	s.slowDown(sn, s.cfg.Int("rdb-key-save-delay"))
	return sn
}

// slowDown makes a snapshot wait us microseconds after each key, until it is given up.
func (s *server) slowDown(sn *snapshot, us int64) {
	if us > 0 {
		sn.delay = s.clock.wall(us)
		sn.wanted, sn.cancel = context.WithCancel(s.ctx)
	}
}

// wroteKey counts a key, and applies rdb-key-save-delay, with which tests keep a snapshot going.
func (sn *snapshot) wroteKey() {
	sn.written.Add(1)
	if sn.delay > 0 {
		sn.pacer.wait(sn.delay, sn.wanted.Done())
	}
}

// take gives out the next keys. That there are none says that all before are written: only then may values change in place again.
func (sn *snapshot) take() []slotKeys {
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
	if !sn.unlessGone(func() { sn.more <- sn.take() }) {
		sn.keys.Close()
		close(sn.more)
	}
}

// unlessGone does something if the snapshot is not given up, and not before that is done.
func (sn *snapshot) unlessGone(do func()) bool {
	sn.mu.Lock()
	defer sn.mu.Unlock()
	if !sn.gone {
		do()
	}
	return !sn.gone
}

// giveUp ends a snapshot that nobody wants any more. Its keys stay as they are until the goroutine that writes them asks for more, or
// says that it has ended.
func (sn *snapshot) giveUp() {
	sn.mu.Lock()
	sn.gone = true
	sn.mu.Unlock()
	if sn.cancel != nil {
		sn.cancel()
	}
}

var errGivenUp = errors.New("given up")

// ask gets the next keys from the owner, in another goroutine.
func (s *server) ask(sn *snapshot) ([]slotKeys, error) {
	if !s.send(wantKeys{sn}) {
		return nil, errGivenUp
	}
	select {
	case keys, ok := <-sn.more:
		if !ok {
			return nil, errGivenUp
		}
		return keys, nil
	case <-s.stopped:
		return nil, errGivenUp
	}
}

// write writes all; next says what comes.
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
