//go:build slow

package migrationtest

import (
	"context"
	"flag"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/slotdiff/slotdiff/harness/peer/client"
	"github.com/slotdiff/slotdiff/internal/longtest"
	"github.com/slotdiff/slotdiff/oracle"
	"github.com/slotdiff/slotdiff/oracle/oracletest"
	"github.com/slotdiff/slotdiff/slot"
	"github.com/slotdiff/slotdiff/wire/resp"
)

var kills = flag.Int("kills", 3, "how many masters TestKills kills; 100 take about ten minutes")

// No write that a replica has confirmed is lost when its master is killed, with Redis and slotnode in either role. Writers send 5,000 writes a second.
func TestKills(t *testing.T) {
	longtest.Skip(t)
	ours, redis := oracletest.Bundled(t), oracletest.Redis(t)
	var shards []*shard
	for i, drivers := range [][2]oracle.Driver{{ours, redis}, {redis, ours}, {ours, ours}} {
		s := &shard{from: i * slot.Count / 3, to: (i+1)*slot.Count/3 - 1}
		for j, d := range drivers {
			s.nodes[j] = start(t, d, fmt.Sprintf("s%d%c", i, 'a'+j), [2]string{"cluster-node-timeout", "2000"}, [2]string{"repl-diskless-sync-delay", "0"})
		}
		shards = append(shards, s)
	}
	for i, s := range shards {
		s.nodes[0].ask("CLUSTER", "ADDSLOTSRANGE", strconv.Itoa(s.from), strconv.Itoa(s.to))
		s.nodes[0].ask("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
	}
	var rest []*server
	for _, s := range shards {
		rest = append(rest, s.nodes[:]...)
	}
	join(t, rest[0], rest[1:]...)
	for _, s := range shards {
		s.nodes[1].ask("CLUSTER", "REPLICATE", s.nodes[0].id)
	}
	for _, s := range shards {
		s.nodes[1].until("INFO replication", "master_link_status:up")
	}

	var stop atomic.Bool
	var wg sync.WaitGroup
	var writers []*confirmed
	total := &throttle{began: time.Now(), turns: time.Tick(batchSize * time.Second / writeRate)}
	for i := range 4 * len(shards) {
		w := &confirmed{t: t, shard: shards[i%len(shards)], total: total}
		w.name(i)
		writers = append(writers, w)
		wg.Go(func() {
			for !stop.Load() {
				w.batch()
			}
		})
	}
	for n := range *kills {
		shards[n%len(shards)].kill(t)
	}
	stop.Store(true)
	wg.Wait()
	took, writes, replicated := time.Since(total.began), total.writes.Load(), 0
	for _, w := range writers {
		for end, n := time.Now().Add(waitLimit), w.writes; w.writes == n && time.Now().Before(end); { // each write reads the one before it
			w.batch()
		}
		replicated += w.replicated
	}
	t.Logf("%d kills in %v; %.0f writes a second, %d of them replicated", *kills, took.Round(time.Second), float64(writes)/took.Seconds(), replicated)
	if replicated == 0 {
		t.Error("no write was replicated")
	}
}

// shard is a master and its replica.
type shard struct {
	nodes    [2]*server
	master   int // which of them it is
	from, to int // slots
}

// kill kills the master, waits until the other has taken over, and starts the dead one again.
func (s *shard) kill(t *testing.T) {
	t.Helper()
	old, next := s.nodes[s.master], s.nodes[1-s.master]
	next.until("INFO replication", "master_link_status:up")
	began := time.Now()
	if err := old.Kill(); err != nil {
		t.Fatal(err)
	}
	next.until("ROLE", "master")
	t.Logf("%s took over from %s after %v", next.Name(), old.Name(), time.Since(began).Round(time.Millisecond))
	if err := old.Restart(context.Background()); err != nil {
		t.Fatal(err)
	}
	old.connect()
	old.until("ROLE", "slave", "connected")
	s.master = 1 - s.master
}

// confirmed is a client that writes numbers to keys of its own, and knows which of them a replica has.
type confirmed struct {
	t     *testing.T
	shard *shard
	keys  [batchSize]string
	total *throttle

	c          *client.Conn
	at         int // the node of the shard that it asks
	number     int
	has        [batchSize]int // by key: a number that its replica has
	writes     int
	replicated int
}

const batchSize = 50

// throttle is shared by all writers. Each batch takes a turn, which limits them to writeRate in all.
type throttle struct {
	turns  <-chan time.Time
	began  time.Time
	writes atomic.Int64
}

// batch writes to every key once and waits for a replica. The reply to a write is the number before, which may not be less than one
// that was replicated.
func (w *confirmed) batch() {
	<-w.total.turns
	if w.c == nil {
		w.at++
		var err error
		if w.c, err = dial(w.shard.nodes[w.at%2].Addr()); err != nil {
			w.c = nil
			return
		}
	}
	w.number++
	var b []byte
	for i := range batchSize {
		b = resp.AppendCommandStrings(b, "SET", w.keys[i], strconv.Itoa(w.number), "GET")
	}
	b = resp.AppendCommandStrings(b, "WAIT", "1", "30")
	if err := w.c.Write(b); err != nil {
		w.hangUp()
		return
	}
	for i := range batchSize {
		v, err := w.c.Read(waitLimit)
		if err != nil || v.IsError() {
			w.hangUp()
			return
		}
		had, _ := strconv.Atoi(string(v.Str))
		if had < w.has[i] {
			w.t.Errorf("%s: %s is %d, but %d was replicated", w.shard.nodes[w.at%2].Name(), w.keys[i], had, w.has[i])
			w.has[i] = 0 // once
		}
		w.writes++
	}
	w.total.writes.Add(batchSize)
	if v, err := w.c.Read(waitLimit); err != nil || v.Int < 1 {
		return
	}
	for i := range batchSize {
		w.has[i] = w.number
	}
	w.replicated += batchSize
}

// name chooses the keys, in slots of the shard.
func (w *confirmed) name(writer int) {
	for i, n := 0, 0; i < batchSize; n++ {
		key := fmt.Sprintf("%d:%d", writer, n)
		if of := int(slot.Of([]byte(key))); w.shard.from <= of && of <= w.shard.to {
			w.keys[i] = key
			i++
		}
	}
}

func (w *confirmed) hangUp() {
	w.c.Close()
	w.c = nil
}
